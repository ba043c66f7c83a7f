#include "vulkan/kernel.h"

#include <cstring>
#include <vector>

namespace ganglion::vulkan {
namespace {

constexpr uint32_t kMagic = 0x07230203;
constexpr size_t kHeaderWords = 5;
constexpr uint32_t kEntryPoint = 15;
constexpr uint32_t kCapability = 2 << 16 | 17;
constexpr uint32_t kGroupNonUniformShuffle = 65;
constexpr uint32_t kExecutionMode = 16;
constexpr uint32_t kLocalSize = 17;

Owned<DescriptorSetLayout> setLayoutOf(const LogicalDevice& device) {
  const DescriptorSetLayoutBinding binding{
      .type = kDescriptorUniformBufferDynamic, .count = 1, .stages = kStageCompute};
  const DescriptorSetLayoutCreateInfo info{.count = 1, .bindings = &binding};
  return device.make("vkCreateDescriptorSetLayout", device.api.createDescriptorSetLayout,
                     device.api.destroyDescriptorSetLayout, info);
}

Owned<PipelineLayout> pipelineLayoutOf(const LogicalDevice& device, DescriptorSetLayout set) {
  const PipelineLayoutCreateInfo info{.setLayoutCount = 1, .setLayouts = &set};
  return device.make("vkCreatePipelineLayout", device.api.createPipelineLayout,
                     device.api.destroyPipelineLayout, info);
}

// The words of an instruction begin with their number and its code.
bool isEntry(const uint32_t* at, uint32_t count, const std::string& name) {
  const size_t room = (count - 3) * sizeof(uint32_t);
  return name.size() < room && std::memcmp(at + 3, name.c_str(), name.size() + 1) == 0;
}

// Work-items of a workgroup: a module that counts them by itself may have them all along x.
uint64_t itemsOf(const uint32_t* workgroup) {
  return uint64_t{workgroup[0]} * workgroup[1] * workgroup[2];
}

// Null where the module has no such function.
const uint32_t* workgroupOf(const std::vector<uint32_t>& words, const std::string& name) {
  if (words.size() < kHeaderWords || words[0] != kMagic) return nullptr;
  uint32_t function = 0;
  const uint32_t* workgroup = nullptr;
  for (size_t at = kHeaderWords; at < words.size();) {
    const uint32_t count = words[at] >> 16;
    const uint32_t code = words[at] & 0xffff;
    if (count == 0 || count > words.size() - at) return nullptr;
    if (code == kEntryPoint && count > 3 && isEntry(&words[at], count, name)) {
      function = words[at + 2];
    }
    if (code == kExecutionMode && count == 6 && words[at + 1] == function &&
        words[at + 2] == kLocalSize) {
      workgroup = &words[at + 3];
    }
    at += count;
  }
  return workgroup;
}

void checkAxes(const Hardware& hardware, const std::string& name, const uint32_t* workgroup) {
  for (int axis = 0; axis < 3; axis++) {
    const uint32_t most = hardware.maxWorkgroup[axis];
    if (workgroup[axis] <= most) continue;
    throw device::Failure(device::Reason::codeRefused,
                          hardware.info.name + ": " + name + " runs in workgroups of at most " +
                              std::to_string(most) + " work-items along " + "xyz"[axis]);
  }
}

// Of a module that has a workgroup; it begins with its capabilities.
bool shuffles(const std::vector<uint32_t>& words) {
  for (size_t at = kHeaderWords; words[at] == kCapability; at += 2) {
    if (words[at + 1] == kGroupNonUniformShuffle) return true;
  }
  return false;
}

}  // namespace

Layout::Layout(const LogicalDevice& device)
    : set(setLayoutOf(device)), pipeline(pipelineLayoutOf(device, set)) {}

Owned<Pipeline> pipelineOf(const LogicalDevice& device, PipelineCache cache, const Layout& layout,
                           const std::string& code, const std::string& name,
                           const device::Shape& shape) {
  std::vector<uint32_t> words(code.size() / sizeof(uint32_t));
  std::memcpy(words.data(), code.data(), words.size() * sizeof(uint32_t));
  const uint32_t* const workgroup = workgroupOf(words, name);
  if (workgroup == nullptr || itemsOf(workgroup) != itemsOf(shape.workgroup)) {
    throw device::Failure(device::Reason::codeRefused,
                          device.hardware.info.name + ": no SPIR-V that has a function " + name +
                              " of this workgroup");
  }
  checkAxes(device.hardware, name, workgroup);
  const Api& api = device.api;
  const ShaderModuleCreateInfo source{.sizeBytes = words.size() * sizeof(uint32_t),
                                      .code = words.data()};
  const Owned<ShaderModule> module =
      device.make("vkCreateShaderModule", api.createShaderModule, api.destroyShaderModule, source);
  const bool isFull = device.hardware.hasFullSubgroups && shuffles(words);
  const ComputePipelineCreateInfo info{
      .stage = {.flags = isFull ? kFullSubgroups : 0,
                .stage = kStageCompute,
                .module = module,
                .name = name.c_str()},
      .layout = layout.pipeline,
  };
  Pipeline pipeline = nullptr;
  device.check("vkCreateComputePipelines",
               api.createComputePipelines(device.id, cache, 1, &info, nullptr, &pipeline));
  return Owned<Pipeline>(device.id, api.destroyPipeline, pipeline);
}

}  // namespace ganglion::vulkan
