// The devices that CUDA or HIP finds on this machine.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cuda/platform.h"
#include "device/device.h"

namespace ganglion::cuda {

// None where a library is not there, or cannot be used; `open` says why. Libraries are looked for
// in `folder` first, if it is not "". A device needs a compiler, unless the caller `hasCode` that
// was compiled ahead of time.
std::vector<device::Info> devices(const Platform& platform, const std::string& folder,
                                  bool hasCode = false);

// Refuses an index without a device.
std::unique_ptr<device::Device> open(const Platform& platform, const std::string& folder,
                                     uint64_t index, bool hasCode = false);

}  // namespace ganglion::cuda
