#include "cuda/nvml.h"

#include <map>
#include <mutex>

#include "cuda/library.h"

namespace ganglion::cuda {
namespace {

// Started once and never shut down: starting wakes every card of the machine.
const Nvml* start(const std::string& folder) {
  // Never destroyed, since a reading may be under way while the process exits.
  static auto& mutex = *new std::mutex;
  static auto& started = *new std::map<std::string, Nvml>;
  const std::lock_guard lock(mutex);
  if (const auto found = started.find(folder); found != started.end()) return &found->second;
  Finder find{openLibrary(folder, {"libnvidia-ml.so.1"})};
  if (find.library == nullptr) return nullptr;
  Nvml nvml;
  find(nvml.initialize, "nvmlInit_v2");
  find(nvml.getCard, "nvmlDeviceGetHandleByPciBusId_v2");
  find(nvml.getUtilization, "nvmlDeviceGetUtilizationRates");
  if (!find.isComplete || nvml.initialize() != kSuccess) return nullptr;
  return &(started[folder] = nvml);
}

}  // namespace

Usage nvmlUsage(const std::string& folder, const std::string& busId) {
  const Nvml* const nvml = start(folder);
  Nvml::Card card = nullptr;
  Utilization utilization{};
  const bool isRead = nvml != nullptr && nvml->getCard(busId.c_str(), &card) == kSuccess &&
                      nvml->getUtilization(card, &utilization) == kSuccess;
  return isRead ? Usage(utilization.kernelsPercent / 100.0) : std::nullopt;
}

}  // namespace ganglion::cuda
