#include "vulkan/hardware.h"

#include <algorithm>
#include <cstring>
#include <vector>

#include "device/device.h"

namespace ganglion::vulkan {
namespace {

constexpr uint32_t kMaxFamilies = 64;
// Elements of 4 bytes that SPIR-V can count: its indices have a sign.
constexpr uint64_t kMaxBufferBytes = uint64_t{4} << 31;

struct Properties {
  PhysicalDeviceProperties device;
  DriverProperties driver;
  FloatControlsProperties floats;
  Maintenance3Properties sizes;
  SubgroupProperties subgroups;
  ExternalMemoryHostProperties imports;
};

void ask(const Api& api, PhysicalDevice device, Properties& properties) {
  properties.device.header.next = &properties.driver;
  properties.driver.header.next = &properties.floats;
  properties.floats.header.next = &properties.sizes;
  properties.sizes.header.next = &properties.subgroups;
  properties.subgroups.header.next = &properties.imports;
  api.getPhysicalDeviceProperties2(device, &properties.device);
}

bool hasExtension(const Api& api, PhysicalDevice device, const char* name) {
  uint32_t count = 0;
  api.enumerateDeviceExtensionProperties(device, nullptr, &count, nullptr);
  std::vector<ExtensionProperties> found(count);
  api.enumerateDeviceExtensionProperties(device, nullptr, &count, found.data());
  return std::any_of(found.begin(), found.end(), [&](const ExtensionProperties& extension) {
    return std::strcmp(extension.name, name) == 0;
  });
}

// Others reach memory of the host over a bus, at each access.
bool sharesMemory(const Api& api, PhysicalDevice device, const Properties& properties) {
  const uint32_t type = properties.device.deviceType;
  return (type == kTypeIntegratedGpu || type == kTypeCpu) &&
         hasExtension(api, device, kExternalMemoryHost) &&
         properties.imports.minImportedHostPointerAlignment <= device::kPageBytes;
}

std::optional<uint32_t> familyOf(const Api& api, PhysicalDevice device) {
  QueueFamilyProperties families[kMaxFamilies];
  uint32_t count = kMaxFamilies;
  api.getPhysicalDeviceQueueFamilyProperties(device, &count, families);
  for (uint32_t family = 0; family < count; family++) {
    if ((families[family].queueFlags & kQueueCompute) != 0) return family;
  }
  return std::nullopt;
}

std::string versionText(uint32_t version) {
  return std::to_string(version >> 22 & 0x7f) + "." + std::to_string(version >> 12 & 0x3ff) + "." +
         std::to_string(version & 0xfff);
}

uint64_t localBytes(const MemoryProperties& memory) {
  uint64_t bytes = 0;
  for (uint32_t heap = 0; heap < memory.heapCount; heap++) {
    if ((memory.heaps[heap].flags & kMemoryDeviceLocal) != 0) bytes += memory.heaps[heap].size;
  }
  return bytes;
}

bool shuffles(const SubgroupProperties& subgroups) {
  return (subgroups.stages & kStageCompute) != 0 && (subgroups.operations & kSubgroupShuffle) != 0;
}

// Its features are named as the capabilities of SPIR-V.
device::Info infoOf(const Properties& properties, const Hardware& hardware) {
  const MemoryProperties& memory = hardware.memory;
  const Limits& limits = properties.device.limits;
  device::Info info;
  info.name = properties.device.deviceName;
  info.driver = "Vulkan " + versionText(properties.device.apiVersion) + ", " +
                properties.driver.driverName + " " + properties.driver.driverInfo;
  info.memoryBytes = localBytes(memory);
  info.bufferBytes = std::min({kMaxBufferBytes, info.memoryBytes,
                               properties.sizes.maxMemoryAllocationSize}) / 4 * 4;
  info.buffers = kMaxKernelBuffers;
  info.workgroupSize = limits.maxComputeWorkGroupInvocations;
  info.workgroupBytes = limits.maxComputeSharedMemorySize;
  // Where they may lack work-items, nobody can say which ones are together.
  if (hardware.hasFullSubgroups && shuffles(properties.subgroups)) {
    info.subgroupSize = properties.subgroups.size;
  }
  info.groups = *std::min_element(limits.maxComputeWorkGroupCount,
                                  limits.maxComputeWorkGroupCount + 3);
  if (properties.floats.denormPreserve[1] != 0) info.features.push_back("DenormPreserve");
  if (properties.floats.signedZeroInfNanPreserve[1] != 0) {
    info.features.emplace_back("SignedZeroInfNanPreserve");
  }
  if (properties.floats.roundingModeRte[1] != 0) info.features.push_back("RoundingModeRTE");
  if (hardware.hasFloat64) info.features.push_back("Float64");
  if (hardware.hasFloat16) info.features.push_back("Float16");
  return info;
}

}  // namespace

std::optional<Hardware> hardwareOf(const Api& api, PhysicalDevice device) {
  Properties properties{};
  ask(api, device, properties);
  if (properties.device.apiVersion < version(1, 2)) return std::nullopt;
  SubgroupSizeFeatures subgroups;
  BufferAddressFeatures addresses;
  if (properties.device.apiVersion >= version(1, 3)) addresses.header.next = &subgroups;
  Float16Features halves{.header = {.next = &addresses}};
  TimelineSemaphoreFeatures timelines{.header = {.next = &halves}};
  PhysicalDeviceFeatures features{.header = {.next = &timelines}};
  api.getPhysicalDeviceFeatures2(device, &features);
  const std::optional<uint32_t> family = familyOf(api, device);
  if (!family || timelines.timelineSemaphore == 0 || addresses.bufferDeviceAddress == 0) {
    return std::nullopt;
  }
  Hardware hardware{.id = device, .info = {}, .family = *family, .maxWorkgroup = {},
                    .uniformAlignment = properties.device.limits.minUniformBufferOffsetAlignment,
                    .cacheHeader = {.vendorId = properties.device.vendorId,
                                    .deviceId = properties.device.deviceId},
                    .memory = {}, .hasFloat64 = features.shaderFloat64 != 0,
                    .hasFloat16 = halves.shaderFloat16 != 0,
                    .hasFullSubgroups = subgroups.computeFullSubgroups != 0};
  api.getPhysicalDeviceMemoryProperties(device, &hardware.memory);
  hardware.info = infoOf(properties, hardware);
  hardware.info.sharesMemory = sharesMemory(api, device, properties);
  std::copy_n(properties.device.limits.maxComputeWorkGroupSize, 3, hardware.maxWorkgroup);
  std::copy_n(properties.device.pipelineCacheUuid, 16, hardware.cacheHeader.uuid);
  return hardware;
}

}  // namespace ganglion::vulkan
