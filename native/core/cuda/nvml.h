// NVIDIA's management library, which comes with the driver and is found at run time.
#pragma once

#include <cstdint>
#include <string>

#include "cuda/api.h"
#include "cuda/gauge.h"

namespace ganglion::cuda {

struct Utilization {
  uint32_t kernelsPercent;
  uint32_t memoryPercent;
};

struct Nvml {
  using Card = struct CardObject*;

  Status (*initialize)();
  Status (*getCard)(const char* busId, Card*);
  Status (*getUtilization)(Card, Utilization*);
};

// The share of time in which kernels of any process ran on the card, over the driver's last period
// of 1/6 s to 1 s. Nothing without the library, which is looked for in `folder` first, or for a
// card that is split (MIG).
Usage nvmlUsage(const std::string& folder, const std::string& busId);

}  // namespace ganglion::cuda
