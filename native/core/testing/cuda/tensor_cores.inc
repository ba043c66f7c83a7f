// The part of driver.cc that kernels for tensor cores need. CUDA alone has it.
#ifndef FAKE_HIP

FUNCTION(cuFuncSetAttribute, )(const Entry* function, int attribute, int value) {
  if (attribute != 8) misused("function attribute " + std::to_string(attribute) + " is set");
  // The least that any device from sm_80 on gives a block is 99 KiB.
  const int most = architectureOf(current->device) == 90 ? kMaxSharedBytes : 99 * 1024;
  if (value > most) return kInvalidValue;
  function->block->sharedBytes = value;
  return 0;
}

FUNCTION(cuTensorMapEncodeTiled, )
(TensorMap* map, int type, uint32_t rank, const char* first, const uint64_t* sizes,
 const uint64_t* strideBytes, const uint32_t* box, const uint32_t* steps, int interleave,
 int swizzle, int, int fill) {
  const bool isEmulated = type == 9 && rank == 2 && steps[0] == 1 && steps[1] == 1 &&
                          interleave == 0 && swizzle == 3 && box[0] == 64 && fill == 0;
  if (!isEmulated) misused("a tensor map is not of a bf16 matrix with the 128-byte swizzle");
  const bool isAligned = reinterpret_cast<uintptr_t>(map) % 64 == 0 &&
                         reinterpret_cast<uintptr_t>(first) % 16 == 0 && *strideBytes % 16 == 0;
  if (!isAligned || sizes[0] == 0 || sizes[1] == 0) misused("a tensor map is unaligned or empty");
  *map = {first, sizes[1], sizes[0], *strideBytes, box[1], box[0]};
  return 0;
}

#endif
