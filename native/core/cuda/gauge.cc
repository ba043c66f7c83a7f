#include "cuda/gauge.h"

#include <cctype>
#include <fstream>
#include <map>
#include <mutex>
#include <thread>

namespace ganglion::cuda {
namespace {

struct Gauge {
  bool isReading = false;
  Usage last;
};

// Never destroyed, since a reading may end while the process exits.
std::mutex& mutex = *new std::mutex;
auto& gauges = *new std::map<std::pair<std::string, std::string>, Gauge>;

}  // namespace

Usage amdgpuUsage(const std::string& folder, const std::string& busId) {
  std::string name = busId;
  for (char& letter : name) letter = static_cast<char>(std::tolower(letter));
  int percent = 0;
  const bool isRead = !!(std::ifstream(folder + "/" + name + "/gpu_busy_percent") >> percent);
  return isRead && percent >= 0 && percent <= 100 ? Usage(percent / 100.0) : std::nullopt;
}

Usage lastUsage(Sensor sensor, const std::string& folder, const std::string& busId) {
  const std::lock_guard lock(mutex);
  Gauge& gauge = gauges[{folder, busId}];
  if (gauge.isReading) return std::nullopt;
  std::thread([sensor, folder, busId, &gauge] {
    const Usage found = sensor(folder, busId);
    const std::lock_guard ended(mutex);
    gauge = {.isReading = false, .last = found};
  }).detach();
  gauge.isReading = true;
  return gauge.last;
}

}  // namespace ganglion::cuda
