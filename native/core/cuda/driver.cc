#include "cuda/driver.h"

#include <algorithm>

#include "cuda/context.h"
#include "cuda/status.h"

namespace ganglion::cuda {
namespace {

constexpr int32_t kMaxDevices = 64;
// Kernels count elements of 4 bytes in a u32.
constexpr uint64_t kMaxBufferBytes = uint64_t{4} << 32;
// What every device takes along y and z.
constexpr uint32_t kMaxGroups = 65535;
// A kernel has 4,096 bytes of parameters: for each buffer a pointer, a u32, and as much again for
// uniforms.
constexpr uint32_t kMaxBuffers = 128;

// Of HIP: where its properties name the architecture, in 256 bytes.
constexpr size_t kPropertiesBytes = 4096;
constexpr size_t kArchitectureAt = 1160;
constexpr size_t kOldArchitectureAt = 396;

class Driver {
 public:
  Driver(const Platform& platform, const std::string& folder, bool hasCode)
      : platform_(platform), folder_(folder), api_(findApi(platform, folder)) {
    if (!api_) return;
    api_->getVersion(&version_);
    status_ = api_->initialize(0);
    if (status_ == kSuccess) status_ = api_->getDeviceCount(&count_);
    count_ = status_ == kSuccess ? std::min(count_, kMaxDevices) : 0;
    if (count_ > 0 && (!api_->isComplete || version_ < platform.oldestVersion)) {
      isTooOld_ = true;
      count_ = 0;
    }
    hasKernels_ = count_ > 0 && (hasCode || hasCompiler(platform, folder, version_));
  }

  // Those that can have kernels.
  int32_t count() const { return hasKernels_ ? count_ : 0; }

  device::Info infoOf(int32_t index) const {
    const DeviceId device = idOf(index);
    const auto& [workgroupSize, workgroupBytes, pools, major, minor] = platform_.attributes;
    device::Info info;
    size_t bytes = 0;
    api_->getTotalMemory(&bytes, device);
    info.name = nameOf(device);
    info.driver = versionOf(platform_, version_);
    info.busId = busIdOf(device);
    info.memoryBytes = bytes;
    info.bufferBytes = std::min<uint64_t>(bytes, kMaxBufferBytes) / 4 * 4;
    info.buffers = kMaxBuffers;
    info.workgroupSize = attributeOf(device, workgroupSize);
    info.workgroupBytes = attributeOf(device, workgroupBytes);
    info.groups = kMaxGroups;
    info.features = {architectureOf(index)};
    return info;
  }

  std::unique_ptr<device::Device> open(uint64_t index) const {
    if (isTooOld_) {
      throw device::Failure(device::Reason::notSupported,
                            nameOf(idOf(0)) + ", " + versionOf(platform_, version_) +
                                ": the driver is too old: install one for " +
                                versionOf(platform_, platform_.oldestVersion) + " or later");
    }
    // HIP 5.2 says "no such device" where it has none.
    if (status_ != kSuccess && status_ != kNoDevice && status_ != kInvalidDevice) {
      throw failureOf(versionOf(platform_, version_), "starting", status_);
    }
    if (index >= static_cast<uint64_t>(count_)) {
      throw device::Failure(device::Reason::outOfRange,
                            std::string(platform_.name) + " has no device " +
                                std::to_string(index) + ", it has " + std::to_string(count_));
    }
    device::Info info = infoOf(static_cast<int32_t>(index));
    if (!hasKernels_) {
      throw device::Failure(device::Reason::failed,
                            info.name + ", " + info.driver + ": there is no " + platform_.compiler +
                                " to compile kernels, or it is too old: install it, or name its "
                                "folder in " + platform_.folderVariable);
    }
    Target target{info.name + ", " + info.driver, info.features[0], version_};
    auto context = std::make_unique<Context>(*api_, idOf(static_cast<int32_t>(index)),
                                             Toolkit{platform_, folder_, std::move(target)});
    return std::make_unique<device::Device>(std::move(info), std::move(context));
  }

 private:
  DeviceId idOf(int32_t index) const {
    DeviceId device = 0;
    api_->getDevice(&device, index);
    return device;
  }

  std::string nameOf(DeviceId device) const {
    char name[256] = {};
    api_->getName(name, sizeof name - 1, device);
    return name;
  }

  std::string busIdOf(DeviceId device) const {
    char busId[32] = {};
    api_->getBusId(busId, sizeof busId - 1, device);
    return busId;
  }

  uint32_t attributeOf(DeviceId device, int32_t attribute) const {
    int32_t value = 0;
    api_->getAttribute(&value, attribute, device);
    return static_cast<uint32_t>(value);
  }

  std::string architectureOf(int32_t index) const {
    if (platform_.isCuda) {
      const DeviceId device = idOf(index);
      return "sm_" + std::to_string(10 * attributeOf(device, platform_.attributes.majorVersion) +
                                    attributeOf(device, platform_.attributes.minorVersion));
    }
    alignas(16) char properties[kPropertiesBytes] = {};
    const bool isNew = api_->getProperties != nullptr;
    const auto getProperties = isNew ? api_->getProperties : api_->getOldProperties;
    if (getProperties != nullptr) getProperties(properties, index);
    return properties + (isNew ? kArchitectureAt : kOldArchitectureAt);
  }

  const Platform& platform_;
  const std::string folder_;
  const std::optional<Api> api_;
  Status status_ = kNoDevice;
  int32_t version_ = 0;
  bool isTooOld_ = false;
  int32_t count_ = 0;
  bool hasKernels_ = false;
};

}  // namespace

std::vector<device::Info> devices(const Platform& platform, const std::string& folder,
                                  bool hasCode) {
  const Driver driver(platform, folder, hasCode);
  std::vector<device::Info> infos;
  for (int32_t index = 0; index < driver.count(); index++) infos.push_back(driver.infoOf(index));
  return infos;
}

std::unique_ptr<device::Device> open(const Platform& platform, const std::string& folder,
                                     uint64_t index, bool hasCode) {
  return Driver(platform, folder, hasCode).open(index);
}

}  // namespace ganglion::cuda
