// How busy a card is, for threads that must not wait: a driver that hangs is no rare thing.
//
// GAUGE-1: a reading has a thread of its own that nobody joins, so neither the end of the thread
//   that asked nor that of the process waits for it.
// GAUGE-2: a card has one reading under way at most. While it has, the card has no figure.
#pragma once

#include <optional>
#include <string>

namespace ganglion::cuda {

// A share of time from 0 to 1, or nothing where the system does not say.
using Usage = std::optional<double>;

// Reads a card by its PCI address, and may block.
using Sensor = Usage (*)(const std::string& folder, const std::string& busId);

// Linux's figure for a card of amdgpu, where `folder` has the devices of PCI.
Usage amdgpuUsage(const std::string& folder, const std::string& busId);

// What the reading found that the last call for this card has begun. Begins the next.
Usage lastUsage(Sensor sensor, const std::string& folder, const std::string& busId);

}  // namespace ganglion::cuda
