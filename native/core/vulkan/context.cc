#include "vulkan/context.h"

#include <algorithm>
#include <cstring>

namespace ganglion::vulkan {
namespace {

const Memory& memoryOf(const device::Memory& memory) { return static_cast<const Memory&>(memory); }

std::unique_ptr<Batch> batchIfRoom(const LogicalDevice& device, const Layout& layout) {
  try {
    return std::make_unique<Batch>(device, layout);
  } catch (const device::Failure& failure) {
    if (failure.reason != device::Reason::outOfMemory) throw;
    return nullptr;
  }
}

}  // namespace

Context::Context(const Api& api, const Hardware& hardware)
    : device_(api, hardware), layout_(device_), timeline_(device_) {
  batches_[0] = std::make_unique<Batch>(device_, layout_);
}

Context::~Context() { device_.api.deviceWaitIdle(device_.id); }

std::unique_ptr<device::Memory> Context::allocate(uint64_t sizeBytes) {
  release();
  try {
    return std::make_unique<Memory>(sizeBytes, device_.storage(sizeBytes));
  } catch (const device::Failure& failure) {
    if (failure.reason != device::Reason::outOfMemory) throw;
  }
  // What was freed may still be in use.
  synchronize();
  return std::make_unique<Memory>(sizeBytes, device_.storage(sizeBytes));
}

std::unique_ptr<device::Memory> Context::importMemory(void* bytes, uint64_t sizeBytes) {
  return std::make_unique<Memory>(sizeBytes, device_.importedStorage(bytes, sizeBytes), bytes);
}

Batch& Context::begin() {
  const uint64_t ended = timeline_.ended();
  Batch* oldest = batches_[0].get();
  for (std::unique_ptr<Batch>& batch : batches_) {
    if (batch == nullptr) batch = batchIfRoom(device_, layout_);
    if (batch == nullptr) break;
    if (batch->number < oldest->number) oldest = batch.get();
    if (oldest->number <= ended) break;
  }
  timeline_.wait(oldest->number);
  oldest->begin();
  return *oldest;
}

void Context::submit(Batch& batch) { batch.number = timeline_.submit(batch.end()); }

void Context::release() {
  const uint64_t ended = timeline_.ended();
  for (const std::unique_ptr<Batch>& batch : batches_) {
    if (batch != nullptr && batch->number <= ended) batch->release();
  }
}

void Context::write(device::Memory& to, uint64_t offset, const void* bytes, uint64_t size) {
  const uint8_t* const from = static_cast<const uint8_t*>(bytes);
  for (uint64_t at = 0; at < size; at += kHostBytes) {
    Batch& batch = begin();
    batch.copyIn(memoryOf(to), offset + at, from + at, std::min(size - at, kHostBytes));
    submit(batch);
  }
}

void Context::read(device::Memory& from, uint64_t offset, void* into, uint64_t size) {
  uint8_t* const to = static_cast<uint8_t*>(into);
  for (uint64_t at = 0; at < size; at += kHostBytes) {
    const uint64_t part = std::min(size - at, kHostBytes);
    Batch& batch = begin();
    batch.copyOut(memoryOf(from), offset + at, part);
    submit(batch);
    timeline_.wait(batch.number);
    std::memcpy(to + at, batch.bytes(), part);
  }
}

std::unique_ptr<device::Kernel> Context::build(const std::string& code, const std::string& name,
                                               const device::Shape& shape) {
  return kernelOf({code, {}}, name, shape);
}

std::unique_ptr<device::Kernel> Context::restore(const std::string& binary,
                                                 const std::string& name,
                                                 const device::Shape& shape) {
  return kernelOf(binaryIn(device_, binary), name, shape);
}

std::unique_ptr<device::Kernel> Context::kernelOf(const Binary& binary, const std::string& name,
                                                  const device::Shape& shape) const {
  const Api& api = device_.api;
  const PipelineCacheCreateInfo info{.sizeBytes = binary.cache.size(),
                                     .data = binary.cache.data()};
  Owned<PipelineCache> cache = device_.make("vkCreatePipelineCache", api.createPipelineCache,
                                            api.destroyPipelineCache, info);
  Owned<Pipeline> pipeline = pipelineOf(device_, cache, layout_, binary.code, name, shape);
  return std::make_unique<Kernel>(shape, binary.code, std::move(cache), std::move(pipeline));
}

std::string Context::binaryOf(const device::Kernel& kernel) {
  return vulkan::binaryOf(device_, static_cast<const Kernel&>(kernel));
}

void Context::launch(const device::Launch* launches, size_t count) {
  Batch* batch = &begin();
  for (size_t i = 0; i < count; i++) {
    if (!batch->hasRoom()) {
      submit(*batch);
      batch = &begin();
    }
    batch->add(launches[i]);
  }
  submit(*batch);
}

void Context::synchronize() {
  timeline_.wait(timeline_.last());
  release();
}

}  // namespace ganglion::vulkan
