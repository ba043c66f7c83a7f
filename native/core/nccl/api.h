// The functions of NCCL that are used here, and those of the CUDA driver that only they need, found
// at run time. Numbers are those of nccl.h from 2.14, the first that does not block, to 2.32.
#pragma once

#include "cuda/api.h"

namespace ganglion::nccl {

using Result = int32_t;
using CommId = struct CommObject*;

inline constexpr Result kSuccess = 0;
inline constexpr Result kInProgress = 7;
inline constexpr int32_t kUint32 = 3;
inline constexpr int32_t kFloat32 = 7;
inline constexpr int32_t kSum = 0;

struct UniqueId {
  char bytes[128];
};

// As in 2.14. Later versions see that by `version`, and have defaults for their other fields.
struct Config {
  size_t size = sizeof(Config);
  uint32_t magic = 0xcafebeef;
  uint32_t version = 21403;
  int32_t blocking = 0;
};

struct Api {
  const char* (*getErrorString)(Result);
  Result (*getUniqueId)(UniqueId*);
  Result (*initialize)(CommId*, int32_t ranks, UniqueId, int32_t rank, Config*);
  Result (*getState)(CommId, Result* state);
  Result (*abort)(CommId);
  Result (*groupStart)();
  Result (*groupEnd)();
  Result (*send)(cuda::Address, size_t count, int32_t type, int32_t peer, CommId, cuda::StreamId);
  Result (*receive)(cuda::Address, size_t count, int32_t type, int32_t peer, CommId,
                    cuda::StreamId);
  Result (*allReduce)(cuda::Address from, cuda::Address to, size_t count, int32_t type,
                      int32_t operation, CommId, cuda::StreamId);

  cuda::Status (*retainPrimaryContext)(cuda::ContextId*, cuda::DeviceId);
  cuda::Status (*releasePrimaryContext)(cuda::DeviceId);
  cuda::Status (*queryStream)(cuda::StreamId);
};

// Nothing where there is no such library, or it lacks a function.
std::optional<Api> findApi(const std::string& folder);

}  // namespace ganglion::nccl
