// A fake of NVML. `busy1=40` is the figure of device 1, and `usageMs=200` how long a
// reading takes. Its cards are those of driver.cc.
#include <atomic>
#include <chrono>
#include <thread>

#include "settings.h"

#define FUNCTION extern "C" __attribute__((visibility("default"))) int

using namespace fake;

namespace {

constexpr int kUninitialized = 1;
constexpr int kNotFound = 6;

std::atomic<bool> isStarted{false};

}  // namespace

FUNCTION nvmlInit_v2() {
  const int status = statusOf("startManagement");
  if (status == 0) isStarted = true;
  return status;
}

FUNCTION nvmlDeviceGetHandleByPciBusId_v2(const char* busId, uintptr_t* card) {
  if (!isStarted) return kUninitialized;
  unsigned bus = 0;
  if (std::sscanf(busId, "0000:%x:00.0", &bus) != 1) return kNotFound;
  *card = bus - kFirstBus;
  return 0;
}

FUNCTION nvmlDeviceGetUtilizationRates(uintptr_t card, unsigned* percents) {
  const std::string number = std::to_string(card);
  const int status = statusOf("usage" + number);
  percents[0] = setting("busy" + number, 0);
  percents[1] = 77;  // of its memory
  const std::chrono::milliseconds delay(setting("usageMs", 0));
  if (delay.count() > 0) trace("hang");
  std::this_thread::sleep_for(delay);
  return status;
}
