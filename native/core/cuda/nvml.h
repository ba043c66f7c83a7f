// NVIDIA's management library, which comes with the driver and is found at run time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cuda/api.h"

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

// The share of time, 0 to 1, in which kernels of any process ran on the card, over the driver's
// last period of 1/6 s to 1 s. Nothing without the library, or where it does not say, as for a card
// that is split (MIG). Any thread may call; it may block for as long as the driver does.
std::optional<double> usageOf(const std::string& folder, const std::string& busId);

}  // namespace ganglion::cuda
