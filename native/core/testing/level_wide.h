// The test levels of level_wide.cc and level_pairs.cc.
#pragma once

#include "cpu/kernels.h"

namespace ganglion::cpu {

extern const KernelTable kWideKernels;
extern const Bf16KernelTable kPairKernels;

}  // namespace ganglion::cpu
