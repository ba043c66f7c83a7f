// The loop of a map over its out's indices: as many axes joined into a row of neighbouring elements
// as all inputs allow. packages/gpu/src/cpu/map-loop.ts does the same.
#pragma once

#include "decode.h"
#include "kernels.h"

namespace ganglion::cpu {

// Elements of a row of a map with functions of rows.
uint32_t mapRowLength(const DecodedProgram& program, const Op& op);

// What one element of a map costs, counted in additions.
int64_t mapEffort(const DecodedProgram& program, const Op& op);

// The whole of a map, with its steps.
MapTask mapTask(const DecodedProgram& program, const Op& op, float* scratch);

}  // namespace ganglion::cpu
