#include "cuda/api.h"

#include "cuda/library.h"

namespace ganglion::cuda {
namespace {

void findCuda(Api& api, Finder& find) {
  find(api.initialize, "cuInit");
  find(api.getVersion, "cuDriverGetVersion");
  find(api.getDeviceCount, "cuDeviceGetCount");
  find(api.getDevice, "cuDeviceGet");
  find(api.getName, "cuDeviceGetName");
  find(api.getBusId, "cuDeviceGetPCIBusId");
  find(api.getTotalMemory, "cuDeviceTotalMem_v2");
  find(api.getAttribute, "cuDeviceGetAttribute");
  find(api.createContext, "cuCtxCreate_v2");
  find(api.destroyContext, "cuCtxDestroy_v2");
  find(api.setContext, "cuCtxSetCurrent");
  find(api.createStream, "cuStreamCreate");
  find(api.destroyStream, "cuStreamDestroy_v2");
  find(api.waitForStream, "cuStreamSynchronize");
  find(api.createEvent, "cuEventCreate");
  find(api.destroyEvent, "cuEventDestroy_v2");
  find(api.recordEvent, "cuEventRecord");
  find(api.waitForEvent, "cuEventSynchronize");
  find(api.allocate, "cuMemAlloc_v2");
  find(api.free, "cuMemFree_v2");
  find(api.allocateInOrder, "cuMemAllocAsync");
  find(api.freeInOrder, "cuMemFreeAsync");
  find(api.allocateHost, "cuMemHostAlloc");
  find(api.freeHost, "cuMemFreeHost");
  find(api.copyToDevice, "cuMemcpyHtoDAsync_v2");
  find(api.copyToHost, "cuMemcpyDtoHAsync_v2");
  find(api.loadModule, "cuModuleLoadData");
  find(api.unloadModule, "cuModuleUnload");
  find(api.getFunction, "cuModuleGetFunction");
  find(api.getFunctionAttribute, "cuFuncGetAttribute");
  find(api.launch, "cuLaunchKernel");
  find(api.streamWaitForEvent, "cuStreamWaitEvent");
  find(api.canAccessPeer, "cuDeviceCanAccessPeer");
  find(api.getPool, "cuDeviceGetDefaultMemPool");
  find(api.setPoolAccess, "cuMemPoolSetAccess");
  find(api.enablePeerContext, "cuCtxEnablePeerAccess");
  find(api.copyBetweenContexts, "cuMemcpyPeerAsync");
  find(api.beginCapture, "cuStreamBeginCapture_v2");
  find(api.endCapture, "cuStreamEndCapture");
  find(api.destroyGraph, "cuGraphDestroy");
  find(api.instantiateGraph, "cuGraphInstantiateWithFlags");
  find(api.destroyExecutable, "cuGraphExecDestroy");
  find(api.launchGraph, "cuGraphLaunch");
  find(api.setFunctionAttribute, "cuFuncSetAttribute");
  find.optional(api.encodeTensorMap, "cuTensorMapEncodeTiled");
}

void findHip(Api& api, Finder& find) {
  find(api.initialize, "hipInit");
  find(api.getVersion, "hipDriverGetVersion");
  find(api.getDeviceCount, "hipGetDeviceCount");
  find(api.getDevice, "hipDeviceGet");
  find(api.getName, "hipDeviceGetName");
  find(api.getBusId, "hipDeviceGetPCIBusId");
  find(api.getTotalMemory, "hipDeviceTotalMem");
  find(api.getAttribute, "hipDeviceGetAttribute");
  find.optional(api.getProperties, "hipGetDevicePropertiesR0600");
  find.optional(api.getOldProperties, "hipGetDeviceProperties");
  find(api.createContext, "hipCtxCreate");
  find(api.destroyContext, "hipCtxDestroy");
  find(api.setContext, "hipCtxSetCurrent");
  find(api.createStream, "hipStreamCreateWithFlags");
  find(api.destroyStream, "hipStreamDestroy");
  find(api.waitForStream, "hipStreamSynchronize");
  find(api.createEvent, "hipEventCreateWithFlags");
  find(api.destroyEvent, "hipEventDestroy");
  find(api.recordEvent, "hipEventRecord");
  find(api.waitForEvent, "hipEventSynchronize");
  find(api.allocate, "hipMalloc");
  find(api.free, "hipFree");
  find(api.allocateInOrder, "hipMallocAsync");
  find(api.freeInOrder, "hipFreeAsync");
  find(api.allocateHost, "hipHostMalloc");
  find(api.freeHost, "hipHostFree");
  find(api.copyToDevice, "hipMemcpyHtoDAsync");
  find(api.copyToHost, "hipMemcpyDtoHAsync");
  find(api.loadModule, "hipModuleLoadData");
  find(api.unloadModule, "hipModuleUnload");
  find(api.getFunction, "hipModuleGetFunction");
  find(api.getFunctionAttribute, "hipFuncGetAttribute");
  find(api.launch, "hipModuleLaunchKernel");
  find(api.streamWaitForEvent, "hipStreamWaitEvent");
  find(api.canAccessPeer, "hipDeviceCanAccessPeer");
  find(api.getPool, "hipDeviceGetDefaultMemPool");
  find(api.setPoolAccess, "hipMemPoolSetAccess");
  find(api.enablePeerDevice, "hipDeviceEnablePeerAccess");
  find(api.copyBetweenDevices, "hipMemcpyPeerAsync");
  find(api.beginCapture, "hipStreamBeginCapture");
  find(api.endCapture, "hipStreamEndCapture");
  find(api.destroyGraph, "hipGraphDestroy");
  find(api.instantiateGraph, "hipGraphInstantiateWithFlags");
  find(api.destroyExecutable, "hipGraphExecDestroy");
  find(api.launchGraph, "hipGraphLaunch");
}

}  // namespace

std::optional<Api> findApi(const Platform& platform, const std::string& folder) {
  Finder find{openLibrary(folder, platform.drivers)};
  if (find.library == nullptr) return std::nullopt;
  Api api;
  (platform.isCuda ? findCuda : findHip)(api, find);
  api.isComplete = find.isComplete;
  const bool namesDevices =
      api.initialize && api.getVersion && api.getDeviceCount && api.getDevice && api.getName;
  return namesDevices ? std::optional(api) : std::nullopt;
}

}  // namespace ganglion::cuda
