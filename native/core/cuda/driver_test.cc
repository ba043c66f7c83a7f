// The driver on fakes of the libraries of CUDA and HIP, for what sanitizers find: that each way to
// fail gives back what there was, and that memory lives as long as launches use it (CONTEXT-2).
#include "cuda/driver.h"

#include <cstdlib>

#include "testing/check.h"

using namespace ganglion::cuda;
using namespace ganglion::testing;
using ganglion::device::Device;
using ganglion::device::Failure;

namespace {

constexpr char kScale[] = R"(extern "C" __global__ void scale(
    unsigned int* data, const unsigned int first, const unsigned int factor) {
  data[first + threadIdx.x] *= factor;
})";

// Whether four numbers become five times as many, and the device takes all back.
bool scales(const Platform& platform, const std::string& folder) {
  const std::unique_ptr<Device> device = open(platform, folder, 0);
  const uint32_t kernel = device->build(kScale, "scale", {{4, 1, 1}, 1, 1});
  const uint32_t data = device->allocate(16);
  const uint32_t numbers[] = {1, 2, 3, 4};
  device->write(data, 0, numbers, sizeof numbers);
  const uint32_t words[] = {kernel, 1, 1, 1, data, 0, 5};
  device->run(words, std::size(words));
  uint32_t found[4];
  device->read(data, 0, found, sizeof found);
  // Nobody waits for this one.
  device->replay(device->capture(words, std::size(words)));
  // Nor for this copy, whose target ends first.
  const std::unique_ptr<Device> peer = open(platform, folder, 1);
  peer->enablePeer(*device);
  peer->copyFromPeer(*device, {data, 0}, {peer->allocate(16), 0}, 16);
  device->free(data);
  device->release(kernel);
  device->allocate(16);
  return found[0] == 5 && found[1] == 10 && found[2] == 15 && found[3] == 20;
}

bool fails(const Platform& platform, const std::string& folder, const std::string& call) {
  setenv("GANGLION_FAKE_CUDA", (call + "=2").c_str(), 1);
  bool hasFailed = false;
  try {
    scales(platform, folder);
  } catch (const Failure&) {
    hasFailed = true;
  }
  unsetenv("GANGLION_FAKE_CUDA");
  return hasFailed;
}

}  // namespace

int main() {
  const std::string folders[] = {FAKES "cuda", FAKES "rocm"};
  const Platform* const platforms[] = {&kCuda, &kRocm};
  for (int i = 0; i < 2; i++) {
    const Platform& platform = *platforms[i];
    CHECK(devices(platform, folders[i]).size() == 2);
    CHECK(scales(platform, folders[i]));
    for (const char* call : {"initialize", "open", "createStream", "createEvent", "createEvent@2",
                             "allocateHost", "allocateHost@2", "compile", "load", "getFunction",
                             "allocate", "copyToDevice", "recordEvent", "launch", "launch@2",
                             "waitForEvent", "copyToHost", "beginCapture", "endCapture",
                             "instantiateGraph", "launchGraph", "enablePeer", "copyFromPeer",
                             "streamWaitForEvent"}) {
      CHECK(fails(platform, folders[i], call));
    }
    CHECK(scales(platform, folders[i]));
  }
  return report();
}
