// Why a device did not do what it was asked for. Core throws it, the binding turns it into an error
// of JavaScript.
#pragma once

#include <stdexcept>
#include <string>

namespace ganglion::device {

enum class Reason {
  // Of the caller: nothing has happened.
  wrongType,
  outOfRange,
  closed,
  // Of the device.
  outOfMemory,
  codeRefused,
  notSupported,
  lost,
  failed,
  // Of a group of devices; this one goes on.
  groupFailed,
};

class Failure : public std::runtime_error {
 public:
  Failure(Reason why, const std::string& text) : std::runtime_error(text), reason(why) {}

  const Reason reason;
};

}  // namespace ganglion::device
