#include "cuda/context.h"

#include "cuda/graph.h"
#include "cuda/tensor_map.h"

namespace ganglion::cuda {
namespace {

// Work-items of a workgroup along z, on every device of NVIDIA. Along x and y all may lie.
constexpr uint32_t kMaxCudaDepth = 64;

struct Memory final : device::Memory {
  Memory(const Stream& of, Address at, uint64_t bytes, bool isOfPool)
      : device::Memory(bytes), stream(of), address(at), inOrder(isOfPool) {}
  // Either waits for what uses it: `free` at once, `freeInOrder` on the device.
  ~Memory() override {
    stream.enter();
    if (inOrder) stream.api.freeInOrder(address, stream.id);
    else stream.api.free(address);
  }

  const Stream& stream;
  const Address address;
  const bool inOrder;
};

struct Kernel final : device::Kernel {
  Kernel(const Stream& of, ModuleId loaded, std::string compiled, const device::Shape& shape)
      : device::Kernel(shape), stream(of), module(loaded), code(std::move(compiled)) {}
  // Nothing says that launches keep their module.
  ~Kernel() override {
    stream.enter();
    stream.api.waitForStream(stream.id);
    stream.api.unloadModule(module);
  }

  const Stream& stream;
  const ModuleId module;
  const std::string code;
  FunctionId function = nullptr;
};

bool hasPool(const Api& api, const Platform& platform, DeviceId device) {
  int32_t offered = 0;
  api.getAttribute(&offered, platform.attributes.memoryPools, device);
  return offered != 0;
}

}  // namespace

Address addressOf(const device::Memory& memory) {
  return static_cast<const Memory&>(memory).address;
}

Context::Context(const Api& api, DeviceId device, Toolkit toolkit)
    : toolkit_(std::move(toolkit)),
      stream_(api, device, toolkit_.target.device),
      hasPool_(hasPool(api, toolkit_.platform, device)) {}

std::unique_ptr<device::Memory> Context::allocate(uint64_t sizeBytes) {
  stream_.enter();
  Address address = 0;
  const Api& api = stream_.api;
  stream_.check("allocating", hasPool_ ? api.allocateInOrder(&address, sizeBytes, stream_.id)
                                       : api.allocate(&address, sizeBytes));
  return std::make_unique<Memory>(stream_, address, sizeBytes, hasPool_);
}

void Context::write(device::Memory& to, uint64_t offset, const void* bytes, uint64_t size) {
  stream_.enter();
  stream_.write(addressOf(to) + offset, bytes, size);
}

void Context::read(device::Memory& from, uint64_t offset, void* into, uint64_t size) {
  stream_.enter();
  stream_.read(addressOf(from) + offset, into, size);
}

std::unique_ptr<device::Kernel> Context::build(const std::string& code, const std::string& name,
                                               const device::Shape& shape) {
  stream_.enter();
  const auto& [platform, folder, target] = toolkit_;
  return load(compile(platform, folder, target, code), name, shape);
}

// What binaries begin with: they keep the architecture and rounding that they were built for.
std::string Context::recipe() const {
  std::string text = toolkit_.target.architecture;
  for (const std::string& option : toolkit_.platform.options) text += " " + option;
  return text + '\0';
}

std::string Context::binaryOf(const device::Kernel& kernel) {
  return recipe() + static_cast<const Kernel&>(kernel).code;
}

std::unique_ptr<device::Kernel> Context::restore(const std::string& binary,
                                                 const std::string& name,
                                                 const device::Shape& shape) {
  stream_.enter();
  const std::string start = recipe();
  if (binary.size() <= start.size() || binary.compare(0, start.size(), start) != 0) {
    throw device::Failure(device::Reason::codeRefused,
                          stream_.name + ": " + name + " is no binary, or was built otherwise");
  }
  return load(binary.substr(start.size()), name, shape);
}

std::unique_ptr<device::Kernel> Context::load(std::string code, const std::string& name,
                                              const device::Shape& shape) {
  const Api& api = stream_.api;
  if (shape.tensorMaps > shape.buffers || shape.tensorMaps > shape.uniforms / 2) {
    throw device::Failure(device::Reason::outOfRange,
                          name + " lacks a buffer or two uniforms for a tensor map");
  }
  if ((shape.sharedBytes > 0 && !api.setFunctionAttribute) ||
      (shape.tensorMaps > 0 && !api.encodeTensorMap)) {
    throw device::Failure(device::Reason::codeRefused,
                          stream_.name + ": " + name + " needs a driver of CUDA 12 or later");
  }
  if (toolkit_.platform.isCuda && shape.workgroup[2] > kMaxCudaDepth) {
    throw device::Failure(device::Reason::codeRefused,
                          stream_.name + ": " + name + " runs in workgroups of at most " +
                              std::to_string(kMaxCudaDepth) + " work-items along z");
  }
  ModuleId module = nullptr;
  stream_.check("loading a kernel", api.loadModule(&module, code.data()));
  auto kernel = std::make_unique<Kernel>(stream_, module, std::move(code), shape);
  stream_.check(("finding " + name).c_str(),
                api.getFunction(&kernel->function, module, name.c_str()));
  int32_t items = 0;
  api.getFunctionAttribute(&items, kMaxThreadsPerBlock, kernel->function);
  const uint32_t* const size = shape.workgroup;
  if (static_cast<uint64_t>(size[0]) * size[1] * size[2] > static_cast<uint64_t>(items)) {
    throw device::Failure(device::Reason::codeRefused,
                          stream_.name + ": " + name + " runs in workgroups of at most " +
                              std::to_string(items) + " work-items");
  }
  if (shape.sharedBytes > 0) {
    const Status status = api.setFunctionAttribute(kernel->function, kMaxDynamicSharedBytes,
                                                   static_cast<int32_t>(shape.sharedBytes));
    if (status == kInvalidValue) {
      throw device::Failure(device::Reason::codeRefused,
                            stream_.name + ": a workgroup cannot have " +
                                std::to_string(shape.sharedBytes) + " bytes of shared memory");
    }
    stream_.check("reserving shared memory", status);
  }
  return kernel;
}

void Context::launch(const device::Launch* launches, size_t count) {
  stream_.enter();
  for (size_t i = 0; i < count; i++) {
    const device::Launch& launch = launches[i];
    const Kernel& kernel = static_cast<const Kernel&>(*launch.kernel);
    const device::Shape& shape = kernel.shape;
    parameters_.clear();
    // The driver copies them, and writes none.
    const auto give = [&](const auto& value) {
      parameters_.push_back(const_cast<void*>(static_cast<const void*>(&value)));
    };
    for (uint32_t part = 0; part < shape.buffers; part++) {
      give(static_cast<const Memory&>(*launch.parts[part].memory).address);
      give(launch.parts[part].first);
    }
    for (uint32_t word = 0; word < shape.uniforms; word++) give(launch.uniforms[word]);
    tensorMaps_.resize(shape.tensorMaps);
    for (uint32_t map = 0; map < shape.tensorMaps; map++) {
      const auto& part = launch.parts[map];
      tensorMaps_[map] = tensorMapOf(stream_, addressOf(*part.memory) + uint64_t{4} * part.first,
                                     launch.uniforms[2 * map], launch.uniforms[2 * map + 1]);
      give(tensorMaps_[map]);
    }
    const uint32_t* const groups = launch.groups;
    const uint32_t* const items = shape.workgroup;
    stream_.check("launching a kernel",
                  stream_.api.launch(kernel.function, groups[0], groups[1], groups[2], items[0],
                                     items[1], items[2], shape.sharedBytes, stream_.id,
                                     parameters_.data(), nullptr));
  }
}

std::unique_ptr<device::Graph> Context::capture(const device::Launch* launches, size_t count) {
  return std::make_unique<Graph>(stream_, [&] { launch(launches, count); });
}

void Context::synchronize() {
  stream_.enter();
  stream_.synchronize();
}

nccl::Host Context::ncclHost() const {
  if (!toolkit_.platform.isCuda || !hasPool_) {
    throw device::Failure(device::Reason::notSupported, stream_.name + ": " + device::kNoGroups);
  }
  return {stream_.api, stream_.device, stream_.name, toolkit_.folder, addressOf};
}

std::string Context::createGroup() { return nccl::createGroup(ncclHost()); }

std::unique_ptr<device::Channel> Context::connect(const device::Membership& membership) {
  return nccl::connect(ncclHost(), membership);
}

}  // namespace ganglion::cuda
