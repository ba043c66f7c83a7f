// The map that follows a product, such as an activation or its gradient, run on each band of the
// product's rows as soon as that is made, by the lane that made it.
//
// EPILOGUE-1: memory ends as if the map had run after the product. So of the product's output it
//   reads the element of the same index alone, and it writes nothing that the product reads.
#pragma once

#include "execute.h"

namespace ganglion::cpu {

// Whether operation `index` is a product, and in so many pieces has the next as its epilogue.
bool hasEpilogue(const DecodedProgram& program, size_t index, int64_t pieces);

// Of one lane. Its registers lie beside the packing buffers.
class Epilogue {
 public:
  Epilogue(Engine& engine, const Op& product, const Op& map, int lane);

  // For the product's task; valid while this lives.
  Finished finished();

 private:
  void run(const float* first, int64_t productRows, bool fetched);

  Engine& engine_;
  const Value& product_;
  const Op& map_;
  const int lane_;
  const int64_t betweenPolls_;  // elements
  int64_t sincePoll_ = 0;
  MapTask task_;
  const float* arrays_[kMaxMapValues];
};

}  // namespace ganglion::cpu
