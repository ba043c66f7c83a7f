#include "nccl/channel.h"

#include "cuda/status.h"
#include "nccl/api.h"

namespace ganglion::nccl {
namespace {

using device::Failure;
using device::Reason;
using device::Transfer;

constexpr cuda::Status kNotReady = 600;

Api requireApi(const Host& host) {
  if (const std::optional<Api> api = findApi(host.folder)) return *api;
  throw Failure(Reason::notSupported,
                host.name + ": no NCCL 2.14 or later can be loaded: install it with the libraries "
                            "that it needs, or name its folder in " + cuda::kCuda.folderVariable);
}

void check(const Host& host, const Api& api, const char* doing, Result result) {
  if (result == kSuccess || result == kInProgress) return;
  throw Failure(Reason::groupFailed, host.name + ": NCCL, " + doing + ": " +
                                         api.getErrorString(result) + " (" +
                                         std::to_string(result) + "): make another group");
}

class Channel final : public device::Channel {
 public:
  explicit Channel(const Host& host) : host_(host), api_(requireApi(host)) {
    checkDriver("opening the primary context", api_.retainPrimaryContext(&context_, host.device));
  }

  // An orderly end would wait for the other ranks.
  ~Channel() override {
    enter();
    if (comm_ != nullptr) api_.abort(comm_);
    if (stream_ != nullptr) {
      host_.driver.waitForStream(stream_);
      host_.driver.destroyStream(stream_);
    }
    api_.releasePrimaryContext(host_.device);
  }

  void join(const UniqueId& group, int32_t rank, int32_t ranks) {
    enter();
    checkDriver("making a stream", host_.driver.createStream(&stream_, cuda::kNonBlocking));
    sharePool();
    Config config;
    check(host_, api_, "joining", api_.initialize(&comm_, ranks, group, rank, &config));
  }

  void exchange(const std::vector<Transfer>& sends,
                const std::vector<Transfer>& receives) override {
    enter();
    check(host_, api_, "exchanging", api_.groupStart());
    std::vector<Result> results;
    for (const auto& [span, peer] : sends) {
      results.push_back(api_.send(addressOf(span), span.length, kUint32, peer, comm_, stream_));
    }
    for (const auto& [span, peer] : receives) {
      results.push_back(api_.receive(addressOf(span), span.length, kUint32, peer, comm_, stream_));
    }
    // Before any throws: an open group would swallow every later call of this thread.
    results.push_back(api_.groupEnd());
    for (const Result result : results) check(host_, api_, "exchanging", result);
  }

  void sum(const device::Span& span) override {
    enter();
    const cuda::Address at = addressOf(span);
    check(host_, api_, "adding",
          api_.allReduce(at, at, span.length, kFloat32, kSum, comm_, stream_));
  }

  bool poll() override {
    enter();
    Result state = kSuccess;
    check(host_, api_, "waiting", api_.getState(comm_, &state));
    check(host_, api_, "waiting", state);
    if (state == kInProgress) return false;
    const cuda::Status status = api_.queryStream(stream_);
    if (status == kNotReady) return false;
    checkDriver("waiting for a group", status);
    return true;
  }

 private:
  void enter() const { host_.driver.setContext(context_); }

  // Ranks of one process may write into each other's buffers. NCCL enables peer access for that,
  // which does not extend to a pool.
  void sharePool() const {
    const cuda::Api& driver = host_.driver;
    int32_t count = 0;
    cuda::PoolId pool = nullptr;
    checkDriver("counting devices", driver.getDeviceCount(&count));
    checkDriver("finding the pool", driver.getPool(&pool, host_.device));
    for (int32_t index = 0; index < count; index++) {
      cuda::DeviceId peer = 0;
      int32_t isLinked = 0;
      checkDriver("finding a peer", driver.getDevice(&peer, index));
      if (peer != host_.device) driver.canAccessPeer(&isLinked, peer, host_.device);
      const cuda::PoolAccess access{cuda::kLocationDevice, peer, cuda::kAccessReadWrite};
      if (isLinked != 0) checkDriver("sharing the pool", driver.setPoolAccess(pool, &access, 1));
    }
  }

  void checkDriver(const char* doing, cuda::Status status) const {
    if (status != cuda::kSuccess) throw cuda::failureOf(host_.name, doing, status);
  }

  cuda::Address addressOf(const device::Span& span) const {
    return host_.addressOf(*span.memory) + 4 * span.first;
  }

  const Host host_;
  const Api api_;
  cuda::ContextId context_ = nullptr;
  cuda::StreamId stream_ = nullptr;
  CommId comm_ = nullptr;
};

}  // namespace

std::string createGroup(const Host& host) {
  const Api api = requireApi(host);
  UniqueId id{};
  check(host, api, "making a group", api.getUniqueId(&id));
  return std::string(id.bytes, sizeof id.bytes);
}

std::unique_ptr<device::Channel> connect(const Host& host, const device::Membership& membership) {
  UniqueId id{};
  if (membership.group.size() != sizeof id.bytes) {
    throw Failure(Reason::groupFailed, host.name + ": this group was not made by NCCL");
  }
  membership.group.copy(id.bytes, sizeof id.bytes);
  auto channel = std::make_unique<Channel>(host);
  channel->join(id, membership.rank, membership.worldSize);
  return channel;
}

}  // namespace ganglion::nccl
