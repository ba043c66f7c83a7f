// A fake of NCCL for ranks on one thread. It is as late as the real one may be: what it is given
// reaches its stream at the second look at its state, and moves when the peer's has too. Nobody is
// told of a rank that has left. Its sums go round a ring.
#include <algorithm>
#include <cstring>
#include <list>
#include <utility>
#include <vector>

#include "stream.h"

#define FUNCTION extern "C" __attribute__((visibility("default")))

using namespace fake;

namespace {

constexpr int kInProgress = 7;

enum class Kind { send, receive, sum };

struct Task {
  Kind kind;
  float* at;
  size_t count;
  int peer;
};

struct Group {
  std::vector<struct Comm*> ranks;
  size_t joined = 0;
};

}  // namespace

struct UniqueId {
  uint64_t words[16];
};

struct Config {
  size_t size;
  unsigned magic, version;
  int blocking;
};

namespace {

struct Comm {
  Group& group;
  const int rank;
  std::list<Task> given = {}, running = {};
  Stream* stream = nullptr;
  int looksLeft = 2;
};

std::map<uint64_t, Group> groups;
bool isGrouping = false;

Task* runningTask(Comm* comm, Kind kind, int peer) {
  if (comm == nullptr) return nullptr;
  for (Task& task : comm->running) {
    if (task.kind == kind && task.peer == peer && task.count != 0) return &task;
  }
  return nullptr;
}

void receive(Comm& comm, Task& task) {
  Task* const sent = runningTask(comm.group.ranks.at(task.peer), Kind::send, comm.rank);
  if (sent == nullptr) return;
  if (sent->count != task.count) misused("a send and its receive differ in length");
  const Context& target = *comm.stream->context;
  const int source = comm.group.ranks[task.peer]->stream->context->device;
  if (source != target.device && !target.poolGuests.contains(source)) {
    misused("a rank writes into a pool that it has no access to");
  }
  std::memcpy(task.at, sent->at, 4 * task.count);
  sent->count = task.count = 0;
}

void sum(const Group& group) {
  std::vector<Task*> tasks;
  for (Comm* comm : group.ranks) tasks.push_back(runningTask(comm, Kind::sum, 0));
  if (std::count(tasks.begin(), tasks.end(), nullptr) != 0) return;
  for (size_t i = 0; i < tasks[0]->count; i++) {
    float total = 0;
    for (const Task* task : tasks) total += task->at[i];
    for (const Task* task : tasks) task->at[i] = total;
  }
  for (Task* task : tasks) task->count = 0;
}

bool isBusy(Comm& comm) {
  for (Task& task : comm.running) {
    if (task.kind == Kind::receive) receive(comm, task);
    if (task.kind == Kind::sum) sum(comm.group);
  }
  comm.running.remove_if([](const Task& task) { return task.count == 0; });
  return !comm.running.empty();
}

int give(void* handle, Stream* stream, const Task& task) {
  Comm& comm = *static_cast<Comm*>(handle);
  if (!stream->context->isPrimary) misused("NCCL is given a stream of another context");
  if (!isGrouping && task.kind != Kind::sum) misused("sends outside a group may wait for ever");
  if (const int result = statusOf("ncclGive")) return result;
  comm.given.push_back(task);
  comm.looksLeft = 2;
  comm.stream = stream;
  stream->isBusy = [&comm] { return isBusy(comm); };
  return isGrouping ? 0 : kInProgress;
}

}  // namespace

FUNCTION const char* ncclGetErrorString(int) { return "a failure on request"; }

FUNCTION int ncclGetUniqueId(UniqueId* id) {
  id->words[15] = groups.size();
  groups[id->words[15]];
  return statusOf("ncclId");
}

FUNCTION int ncclCommInitRankConfig(void** comm, int ranks, UniqueId id, int rank, Config* config) {
  if (config->magic != 0xcafebeef || config->blocking != 0) misused("a communicator that blocks");
  if (const int result = statusOf("ncclJoin")) return result;
  Group& group = groups.at(id.words[15]);
  group.ranks.resize(ranks);
  group.joined++;
  *comm = group.ranks[rank] = new Comm{group, rank};
  return kInProgress;
}

FUNCTION int ncclCommGetAsyncError(void* handle, int* state) {
  Comm& comm = *static_cast<Comm*>(handle);
  comm.looksLeft = std::max(0, comm.looksLeft - 1);
  const bool isReady = comm.looksLeft == 0 && comm.group.joined == comm.group.ranks.size();
  if (isReady) comm.running.splice(comm.running.end(), comm.given);
  *state = isReady ? statusOf("ncclState") : kInProgress;
  return 0;
}

FUNCTION int ncclCommAbort(void* handle) {
  Comm* const comm = static_cast<Comm*>(handle);
  if (comm->stream != nullptr) comm->stream->isBusy = nullptr;
  comm->group.ranks[comm->rank] = nullptr;
  delete comm;
  return 0;
}

FUNCTION int ncclGroupStart() {
  if (std::exchange(isGrouping, true)) misused("a group of NCCL was not ended");
  return 0;
}

FUNCTION int ncclGroupEnd() {
  isGrouping = false;
  return kInProgress;
}

FUNCTION int ncclSend(float* at, size_t count, int type, int peer, void* comm, Stream* stream) {
  if (type != 3) misused("a send of other elements than words");
  return give(comm, stream, {Kind::send, at, count, peer});
}

FUNCTION int ncclRecv(float* at, size_t count, int type, int peer, void* comm, Stream* stream) {
  if (type != 3) misused("a receive of other elements than words");
  return give(comm, stream, {Kind::receive, at, count, peer});
}

FUNCTION int ncclAllReduce(float* from, float* to, size_t count, int type, int operation,
                           void* comm, Stream* stream) {
  if (from != to || type != 7 || operation != 0) misused("no sum of f32 in place");
  return give(comm, stream, {Kind::sum, to, count, 0});
}
