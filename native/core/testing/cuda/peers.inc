// Part of driver.cc: copies between devices, of which `linked=0` says that they have no link.

namespace {

constexpr int kPeerAccessAlreadyEnabled = 704;

#ifdef FAKE_HIP
using Peer = int;
int deviceOf(Peer peer) { return peer; }
#else
using Peer = const Context*;
int deviceOf(Peer peer) { return peer->device; }
#endif

}  // namespace

FUNCTION(cuStreamWaitEvent, hipStreamWaitEvent)(Stream* stream, const Event* event, unsigned) {
  if (const int status = failure("streamWaitForEvent")) return status;
  add(stream, [recorded = *event] {
    if (const auto other = recorded.stream.lock()) waitFor(*other, recorded.number);
  });
  return 0;
}

FUNCTION(cuDeviceCanAccessPeer, hipDeviceCanAccessPeer)(int* can, int device, int peer) {
  *can = device != peer && setting("linked", 1) != 0;
  return 0;
}

FUNCTION(cuCtxEnablePeerAccess, hipDeviceEnablePeerAccess)(Peer peer, unsigned) {
  if (const int status = failure("enablePeer")) return status;
  return current->peers.insert(deviceOf(peer)).second ? 0 : kPeerAccessAlreadyEnabled;
}

// A pool is the number of its device, plus 1.
FUNCTION(cuDeviceGetDefaultMemPool, hipDeviceGetDefaultMemPool)(intptr_t* pool, int device) {
  if (setting("pools", 1) == 0) misused("a device without a pool is asked for it");
  *pool = device + 1;
  return 0;
}

FUNCTION(cuMemPoolSetAccess, hipMemPoolSetAccess)(intptr_t pool, const int* access, size_t count) {
  if (current->isPrimary && pool == current->device + 1) {
    current->poolGuests.insert(access[1]);
    return 0;
  }
  const int readWrite[] = {1, current->device, 3};
  if (count != 1 || !std::equal(access, access + 3, readWrite)) misused("other access to a pool");
  current->peerPools.insert(static_cast<int>(pool - 1));
  return 0;
}

FUNCTION(cuMemcpyPeerAsync, hipMemcpyPeerAsync)
(uint64_t to, Peer target, uint64_t from, Peer source, size_t size, Stream* stream) {
  if (const int status = failure("copyFromPeer")) return status;
  if (deviceOf(target) != current->device) misused("a copy to another device");
  // A driver would copy through the host, and nobody would know why it is slow.
  const std::set<int>& enabled = setting("pools", 1) == 0 ? current->peers : current->peerPools;
  if (enabled.count(deviceOf(source)) == 0) misused("a copy from a peer without access to it");
  checkRange(to, size);
#ifndef FAKE_HIP
  checkRange(from, size, source);
#endif
  add(stream, [=] {
    std::memcpy(reinterpret_cast<char*>(to), reinterpret_cast<const char*>(from), size);
  });
  return 0;
}
