#include "nccl/api.h"

#include "cuda/library.h"

namespace ganglion::nccl {

std::optional<Api> findApi(const std::string& folder) {
  cuda::Finder find{cuda::openLibrary(folder, {"libnccl.so.2"})};
  if (find.library == nullptr) return std::nullopt;
  Api api{};
  find(api.getErrorString, "ncclGetErrorString");
  find(api.getUniqueId, "ncclGetUniqueId");
  find(api.initialize, "ncclCommInitRankConfig");
  find(api.getState, "ncclCommGetAsyncError");
  find(api.abort, "ncclCommAbort");
  find(api.groupStart, "ncclGroupStart");
  find(api.groupEnd, "ncclGroupEnd");
  find(api.send, "ncclSend");
  find(api.receive, "ncclRecv");
  find(api.allReduce, "ncclAllReduce");

  find.library = cuda::openLibrary(folder, cuda::kCuda.drivers);
  find(api.retainPrimaryContext, "cuDevicePrimaryCtxRetain");
  find(api.releasePrimaryContext, "cuDevicePrimaryCtxRelease_v2");
  find(api.queryStream, "cuStreamQuery");
  return find.isComplete ? std::optional(api) : std::nullopt;
}

}  // namespace ganglion::nccl
