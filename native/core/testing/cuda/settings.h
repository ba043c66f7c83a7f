// What tests tell the fakes: GANGLION_FAKE_CUDA holds words like `devices=0`, `architecture=120`,
// `allocate=2` for every call of that name to fail with status 2, and `launch@3=719` for the third.
// The names of such calls are appended to the file GANGLION_FAKE_CUDA_TRACE, one a line.
#pragma once

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <mutex>
#include <sstream>
#include <string>

namespace fake {

// The PCI bus of device 0; the others follow.
inline constexpr unsigned kFirstBus = 0xfa;

inline int32_t setting(const std::string& name, int32_t otherwise) {
  const char* const words = std::getenv("GANGLION_FAKE_CUDA");
  if (words == nullptr) return otherwise;
  std::istringstream stream(words);
  for (std::string word; stream >> word;) {
    const size_t equals = word.find('=');
    if (word.substr(0, equals) == name) return std::stoi(word.substr(equals + 1));
  }
  return otherwise;
}

inline void trace(const std::string& call) {
  const char* const path = std::getenv("GANGLION_FAKE_CUDA_TRACE");
  std::FILE* const file = path == nullptr ? nullptr : std::fopen(path, "a");
  if (file == nullptr) return;
  std::fprintf(file, "%s\n", call.c_str());
  std::fclose(file);
}

// The status that a call is made to fail with, or 0. Calls are counted in the whole process, from
// the first one that its words name on.
inline int32_t statusOf(const std::string& call) {
  static std::mutex mutex;
  static std::map<std::string, int32_t> calls;
  trace(call);
  const char* const words = std::getenv("GANGLION_FAKE_CUDA");
  if (words == nullptr || std::string(words).find(call + "@") == std::string::npos) {
    return setting(call, 0);
  }
  const std::lock_guard<std::mutex> lock(mutex);
  const int32_t count = ++calls[call + " " + words];
  return setting(call + "@" + std::to_string(count), 0);
}

}  // namespace fake
