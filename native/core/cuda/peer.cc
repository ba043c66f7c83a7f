// The part of a Context that reads the memory of another device.
#include "cuda/context.h"

namespace ganglion::cuda {

using device::Failure;
using device::Reason;

const Context& Context::peerOf(const device::Context& other) const {
  const auto* const peer = dynamic_cast<const Context*>(&other);
  if (peer != nullptr && peer->stream_.api.launch == stream_.api.launch) return *peer;
  throw Failure(Reason::notSupported,
                stream_.name + ": its peer is a device of another driver: copy through the host");
}

void Context::enablePeer(const device::Context& other) {
  const Context& peer = peerOf(other);
  const Stream& source = peer.stream_;
  const std::string doing = "enabling access to " + source.name;
  const std::string& ours = toolkit_.target.architecture;
  const std::string& theirs = peer.toolkit_.target.architecture;
  if (ours != theirs) {
    throw Failure(Reason::notSupported, stream_.name + ": " + doing + ": the devices are of two " +
                                            "kinds, " + ours + " and " + theirs +
                                            ": choose devices of one kind");
  }
  const Api& api = stream_.api;
  const auto check = [&](Status status) {
    if (status != kPeerAccessAlreadyEnabled) stream_.check(doing.c_str(), status);
  };
  stream_.enter();
  int32_t isLinked = 0;
  check(api.canAccessPeer(&isLinked, stream_.device, source.device));
  if (isLinked == 0) check(kPeerAccessUnsupported);
  check(toolkit_.platform.isCuda ? api.enablePeerContext(source.context, 0)
                                 : api.enablePeerDevice(source.device, 0));
  if (!peer.hasPool_) return;
  // Access to a peer does not extend to its pool.
  PoolId pool = nullptr;
  check(api.getPool(&pool, source.device));
  const PoolAccess access{kLocationDevice, stream_.device, kAccessReadWrite};
  check(api.setPoolAccess(pool, &access, 1));
}

void Context::copyFromPeer(const device::Context& peer, const device::PeerCopy& copy) {
  const Stream& source = peerOf(peer).stream_;
  const Stream& target = stream_;
  const Api& api = target.api;
  const Address from = addressOf(copy.source) + copy.sourceOffset;
  const Address to = addressOf(copy.target) + copy.targetOffset;
  target.waitFor(source);
  const Status status =
      toolkit_.platform.isCuda
          ? api.copyBetweenContexts(to, target.context, from, source.context, copy.size, target.id)
          : api.copyBetweenDevices(to, target.device, from, source.device, copy.size, target.id);
  target.check("copying from a peer", status);
  // Or it could change or free the bytes before they are read.
  source.waitFor(target);
}

}  // namespace ganglion::cuda
