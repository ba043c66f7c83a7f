#include "cuda/status.h"

namespace ganglion::cuda {
namespace {

using device::Reason;

struct Meaning {
  Status status;
  const char* cause;
  Reason reason = Reason::failed;
  const char* remedy = "";
};

constexpr char kUpdate[] = ": install a newer driver";
constexpr char kOlderCompiler[] =
    ": install a newer driver, or name the folder of an older compiler";
constexpr char kThroughHost[] = ": copy through the host, or choose devices that are linked";
constexpr char kSticky[] = ": open the device again, in a new process if that fails";

constexpr Meaning kMeanings[] = {
    {1, "an invalid value"},
    {2, "out of memory", Reason::outOfMemory,
     ": use a smaller batch or model, or end what else uses the device"},
    {3, "the driver is not initialized"},
    {4, "the driver is shutting down", Reason::lost},
    {34, "the library is a stub of the toolkit", Reason::failed,
     ": name the folder of the driver's own"},
    {35, "the driver is too old for its library", Reason::failed, kUpdate},
    {36, "the driver is too old for this call", Reason::failed, kUpdate},
    {46, "the device is in use by others, or unavailable", Reason::lost},
    {100, "no device"},
    {101, "no such device"},
    {200, "no code of a kernel", Reason::codeRefused},
    {201, "the context has ended", Reason::lost},
    {209, "no code for this device", Reason::codeRefused},
    {214, "a memory error that could not be corrected", Reason::lost, ": reset the device"},
    {217, "the devices have no access to each other", Reason::notSupported, kThroughHost},
    {218, "no valid PTX", Reason::codeRefused},
    {222, "the driver is older than the compiler", Reason::codeRefused, kOlderCompiler},
    {300, "no valid source", Reason::codeRefused},
    {500, "no such function", Reason::codeRefused},
    {700, "a kernel used memory that is not there", Reason::failed, kSticky},
    {701, "a kernel needs more registers or memory than the device has"},
    {702, "a kernel ran for longer than the system allows", Reason::failed, kSticky},
    {709, "the context has ended", Reason::lost},
    {711, "the device has as many peers as it can have", Reason::notSupported, kThroughHost},
    {715, "a kernel had an instruction that the device has not", Reason::failed, kSticky},
    {716, "a kernel used an address that is not aligned", Reason::failed, kSticky},
    {719, "a kernel failed", Reason::failed, kSticky},
    {801, "not supported"},
    {803, "the driver and its library are of two versions", Reason::failed, ": restart the system"},
    {999, "an unknown error"},
};

}  // namespace

device::Failure failureOf(const std::string& device, const std::string& doing, Status status) {
  Meaning meaning{status, "an error"};
  for (const Meaning& known : kMeanings) {
    if (known.status == status) meaning = known;
  }
  return device::Failure(meaning.reason, device + ": " + doing + ": " + meaning.cause + " (" +
                                             std::to_string(status) + ")" + meaning.remedy);
}

}  // namespace ganglion::cuda
