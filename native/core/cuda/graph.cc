#include "cuda/graph.h"

namespace ganglion::cuda {

Graph::Graph(const Stream& stream, const std::function<void()>& launchAll) : stream_(stream) {
  const Api& api = stream.api;
  stream.enter();
  // In the global mode an allocation by any other worker would end the capture.
  stream.check("beginning a capture", api.beginCapture(stream.id, kCaptureThreadLocal));
  GraphId graph = nullptr;
  try {
    launchAll();
  } catch (...) {
    if (api.endCapture(stream.id, &graph) == kSuccess) api.destroyGraph(graph);
    throw;
  }
  stream.check("ending a capture", api.endCapture(stream.id, &graph));
  const Status status = api.instantiateGraph(&executable_, graph, 0);
  api.destroyGraph(graph);
  stream.check("instantiating a graph", status);
}

// HIP does not promise that a graph which is running outlives its handle.
Graph::~Graph() {
  stream_.enter();
  stream_.api.waitForStream(stream_.id);
  stream_.api.destroyExecutable(executable_);
}

void Graph::launch() {
  stream_.enter();
  stream_.check("launching a graph", stream_.api.launchGraph(executable_, stream_.id));
}

}  // namespace ganglion::cuda
