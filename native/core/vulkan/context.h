// One device of Vulkan with a queue of its own. Batches take turns, so that the host prepares some
// while the device runs others.
#pragma once

#include <memory>
#include <string>

#include "device/context.h"
#include "vulkan/batch.h"
#include "vulkan/binary.h"
#include "vulkan/timeline.h"

namespace ganglion::vulkan {

inline constexpr size_t kBatches = 8;

class Context final : public device::Context {
 public:
  Context(const Api& api, const Hardware& hardware);
  ~Context() override;

  std::unique_ptr<device::Memory> allocate(uint64_t sizeBytes) override;
  std::unique_ptr<device::Memory> importMemory(void* bytes, uint64_t sizeBytes) override;
  void write(device::Memory& to, uint64_t offset, const void* bytes, uint64_t size) override;
  void read(device::Memory& from, uint64_t offset, void* into, uint64_t size) override;
  std::unique_ptr<device::Kernel> build(const std::string& code, const std::string& name,
                                        const device::Shape& shape) override;
  std::string binaryOf(const device::Kernel& kernel) override;
  std::unique_ptr<device::Kernel> restore(const std::string& binary, const std::string& name,
                                          const device::Shape& shape) override;
  void launch(const device::Launch* launches, size_t count) override;
  void synchronize() override;

 private:
  std::unique_ptr<device::Kernel> kernelOf(const Binary& binary, const std::string& name,
                                           const device::Shape& shape) const;
  Batch& begin();
  void submit(Batch& batch);
  void release();

  const LogicalDevice device_;
  const Layout layout_;
  Timeline timeline_;
  // The first at once, so that a full device can be read; others when those before them are busy.
  std::unique_ptr<Batch> batches_[kBatches];
};

}  // namespace ganglion::vulkan
