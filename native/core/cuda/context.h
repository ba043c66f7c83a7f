// An open device of CUDA or HIP.
#pragma once

#include <string>
#include <vector>

#include "cuda/compiler.h"
#include "cuda/stream.h"
#include "device/context.h"
#include "nccl/channel.h"

namespace ganglion::cuda {

// Where kernels come from.
struct Toolkit {
  const Platform& platform;
  std::string folder;
  Target target;
};

// Of memory that a Context has allocated.
Address addressOf(const device::Memory& memory);

class Context final : public device::Context {
 public:
  Context(const Api& api, DeviceId device, Toolkit toolkit);

  std::unique_ptr<device::Memory> allocate(uint64_t sizeBytes) override;
  void write(device::Memory& to, uint64_t offset, const void* bytes, uint64_t size) override;
  void read(device::Memory& from, uint64_t offset, void* into, uint64_t size) override;
  std::unique_ptr<device::Kernel> build(const std::string& code, const std::string& name,
                                        const device::Shape& shape) override;
  std::string binaryOf(const device::Kernel& kernel) override;
  std::unique_ptr<device::Kernel> restore(const std::string& binary, const std::string& name,
                                          const device::Shape& shape) override;
  void launch(const device::Launch* launches, size_t count) override;
  std::unique_ptr<device::Graph> capture(const device::Launch* launches, size_t count) override;
  void enablePeer(const device::Context& peer) override;
  void copyFromPeer(const device::Context& peer, const device::PeerCopy& copy) override;
  void synchronize() override;
  std::string createGroup() override;
  std::unique_ptr<device::Channel> connect(const device::Membership& membership) override;

 private:
  const Context& peerOf(const device::Context& other) const;
  std::unique_ptr<device::Kernel> load(std::string code, const std::string& name,
                                       const device::Shape& shape);
  std::string recipe() const;
  nccl::Host ncclHost() const;

  const Toolkit toolkit_;
  Stream stream_;
  // Whether memory comes from the device's pool.
  const bool hasPool_;
  // Of the present launch; kept for its memory.
  std::vector<void*> parameters_;
  std::vector<TensorMap> tensorMaps_;
};

}  // namespace ganglion::cuda
