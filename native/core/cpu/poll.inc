// When kernels ask whether they are to return at once (KERNELS-H1).

constexpr int64_t kPollWork = (kWidth < 8 ? kWidth : 8) << 17;
// What a vector counts as that may have to come from memory.
constexpr int64_t kFetchWork = 32;

// Counts multiply-adds, and asks after about a million of them; narrow levels sooner.
struct Polling {
  const Poll& poll;
  int64_t left = kPollWork;
  bool stopped = false;

  bool stopsAfter(int64_t work) {
    left -= work;
    if (left > 0 || stopped) return stopped;
    left = kPollWork;
    stopped = poll.stopped != nullptr && poll.stopped(poll.lanes, poll.lane);
    return stopped;
  }
};
