// Part of driver.cc: stream capture and graphs.

namespace {

struct Executable {
  Context* context;
  Graph commands;
  // The number of its last launch in the stream.
  uint64_t launched = 0;
};

}  // namespace

FUNCTION(cuStreamBeginCapture_v2, hipStreamBeginCapture)(Stream* stream, int mode) {
  if (const int status = failure("beginCapture")) return status;
  if (stream->context != current) misused("a stream of another context is captured");
  if (mode != 1) misused("a capture that is not local to its thread");
  capture = new Graph;
  return 0;
}

FUNCTION(cuStreamEndCapture, hipStreamEndCapture)(Stream*, Graph** graph) {
  if (capture == nullptr) misused("a capture ends that has not begun");
  std::unique_ptr<Graph> captured(capture);
  capture = *graph = nullptr;
  if (const int status = failure("endCapture")) return status;
  *graph = captured.release();
  current->objects++;
  return 0;
}

FUNCTION(cuGraphDestroy, hipGraphDestroy)(Graph* graph) {
  delete graph;
  current->objects--;
  return 0;
}

FUNCTION(cuGraphInstantiateWithFlags, hipGraphInstantiateWithFlags)
(void** executable, const Graph* graph, uint64_t) {
  if (const int status = failure("instantiateGraph")) return status;
  *executable = new Executable{current, *graph};
  current->objects++;
  return 0;
}

FUNCTION(cuGraphExecDestroy, hipGraphExecDestroy)(void* handle) {
  const std::unique_ptr<Executable> executable(static_cast<Executable*>(handle));
  const bool isRunning = current->status == 0 && current->stream->done < executable->launched;
  if (isRunning) misused("a graph ends before its launches");
  current->objects--;
  return 0;
}

FUNCTION(cuGraphLaunch, hipGraphLaunch)(void* handle, Stream* stream) {
  if (const int status = failure("launchGraph")) return status;
  auto* const executable = static_cast<Executable*>(handle);
  if (executable->context != current) misused("a graph of another context");
  add(stream, [executable] {
    for (const Command& command : executable->commands) command();
  });
  executable->launched = stream->added;
  return 0;
}
