// Launches that are captured from a stream once, and started again by one call of the driver.
//
// GRAPH-1: a capture begins and ends within the constructor, also where it fails. Nothing but
//   launches is captured, so a graph owns no memory of a pool (KERNELS-M2).
#pragma once

#include <functional>

#include "cuda/stream.h"
#include "device/context.h"

namespace ganglion::cuda {

class Graph final : public device::Graph {
 public:
  // Of the kernels that `launchAll` launches on the stream, which do not run.
  Graph(const Stream& stream, const std::function<void()>& launchAll);
  ~Graph() override;
  Graph(const Graph&) = delete;
  Graph& operator=(const Graph&) = delete;

  void launch() override;

 private:
  const Stream& stream_;
  ExecutableId executable_ = nullptr;
};

}  // namespace ganglion::cuda
