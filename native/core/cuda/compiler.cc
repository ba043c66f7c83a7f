#include "cuda/compiler.h"

#include <algorithm>
#include <optional>

#include "cuda/library.h"
#include "device/failure.h"

namespace ganglion::cuda {
namespace {

using device::Failure;
using device::Reason;

using Status = int32_t;
using ProgramId = struct ProgramObject*;

constexpr size_t kMaxLogBytes = 1 << 16;

struct Api {
  Status (*createProgram)(ProgramId*, const char* text, const char* name, int32_t count,
                          const char* const* headers, const char* const* names);
  Status (*compileProgram)(ProgramId, int32_t count, const char* const* options);
  Status (*destroyProgram)(ProgramId*);
  Status (*getLogSize)(ProgramId, size_t*);
  Status (*getLog)(ProgramId, char*);
  Status (*getCodeSize)(ProgramId, size_t*);
  Status (*getCode)(ProgramId, char*);
  // Of NVRTC alone, as what follows.
  Status (*getPtxSize)(ProgramId, size_t*) = nullptr;
  Status (*getPtx)(ProgramId, char*) = nullptr;
  Status (*getArchitectureCount)(int32_t*) = nullptr;
  // Like 90, in ascending order.
  Status (*getArchitectures)(int32_t*) = nullptr;
  Status (*getVersion)(int32_t* major, int32_t* minor) = nullptr;
};

// hipRTC has no function that lists its architectures, and HIP 5.2 ends the process where it is
// given one that it does not know. So these alone go there, from the first HIP that has them on.
struct Architecture {
  const char* name;
  int32_t sinceVersion;
};

constexpr Architecture kHipArchitectures[] = {
    {"gfx900", 50'200'000},  {"gfx906", 50'200'000},  {"gfx908", 50'200'000},
    {"gfx90a", 50'200'000},  {"gfx1030", 50'200'000}, {"gfx1100", 50'500'000},
    {"gfx1101", 50'500'000}, {"gfx1102", 50'500'000}, {"gfx942", 60'000'000},
    {"gfx1200", 60'400'000}, {"gfx1201", 60'400'000}, {"gfx950", 70'000'000},
};

// NVRTC opens a second library by its name alone, which only finds it in the system's folders, or
// where it is open already.
void openBuiltins(const Api& api, const std::string& folder) {
  int32_t major = 0, minor = 0;
  api.getVersion(&major, &minor);
  const std::string name =
      "libnvrtc-builtins.so." + std::to_string(major) + "." + std::to_string(minor);
  openLibrary(folder, {name.c_str()});
}

// A driver loads no code of a later major version, so the compiler of its own comes first.
std::vector<const char*> compilersFor(const Platform& platform, int32_t driverVersion) {
  const std::string own = ".so." + std::to_string(driverVersion / platform.major);
  std::vector<const char*> names = platform.compilers;
  std::stable_partition(names.begin(), names.end(), [&](const std::string& name) {
    return name.find(own) != std::string::npos;
  });
  return names;
}

std::optional<Api> findCompiler(const Platform& platform, const std::string& folder,
                                int32_t driverVersion) {
  Finder find{openLibrary(folder, compilersFor(platform, driverVersion))};
  if (find.library == nullptr) return std::nullopt;
  Api api;
  const std::string prefix = platform.isCuda ? "nvrtc" : "hiprtc";
  const auto findAfterPrefix = [&](auto& function, const char* rest) {
    find(function, (prefix + rest).c_str());
  };
  findAfterPrefix(api.createProgram, "CreateProgram");
  findAfterPrefix(api.compileProgram, "CompileProgram");
  findAfterPrefix(api.destroyProgram, "DestroyProgram");
  findAfterPrefix(api.getLogSize, "GetProgramLogSize");
  findAfterPrefix(api.getLog, "GetProgramLog");
  findAfterPrefix(api.getCodeSize, platform.isCuda ? "GetCUBINSize" : "GetCodeSize");
  findAfterPrefix(api.getCode, platform.isCuda ? "GetCUBIN" : "GetCode");
  if (platform.isCuda) {
    findAfterPrefix(api.getPtxSize, "GetPTXSize");
    findAfterPrefix(api.getPtx, "GetPTX");
    findAfterPrefix(api.getArchitectureCount, "GetNumSupportedArchs");
    findAfterPrefix(api.getArchitectures, "GetSupportedArchs");
    findAfterPrefix(api.getVersion, "Version");
  }
  if (!find.isComplete) return std::nullopt;
  if (platform.isCuda) openBuiltins(api, folder);
  return api;
}

// Code for the device itself where NVRTC knows it, else PTX of the last architecture before it,
// which the driver compiles for newer ones.
std::string cudaArchitectureOf(const Api& api, const Target& target) {
  int32_t count = 0;
  api.getArchitectureCount(&count);
  std::vector<int32_t> known(count);
  api.getArchitectures(known.data());
  const int32_t wanted = std::stoi(target.architecture.substr(3));
  const auto after = std::upper_bound(known.begin(), known.end(), wanted);
  if (after == known.begin()) {
    throw Failure(Reason::codeRefused, target.device + ": NVRTC does not compile for " +
                                           target.architecture + " any more: install an older one");
  }
  const int32_t found = *(after - 1);
  int32_t major = 0, minor = 0;
  api.getVersion(&major, &minor);
  // Plain sm_90 has no wgmma, and is all that NVRTC 11.8 knows.
  if (found == 90 && wanted == 90 && major >= 12) return "sm_90a";
  return (found == wanted ? "sm_" : "compute_") + std::to_string(found);
}

std::string hipArchitectureOf(const Target& target) {
  const std::string name = target.architecture.substr(0, target.architecture.find(':'));
  for (const Architecture& known : kHipArchitectures) {
    if (known.name == name && target.driverVersion >= known.sinceVersion) {
      return target.architecture;
    }
  }
  throw Failure(Reason::codeRefused,
                target.device + ": its hipRTC is not known to compile for " + name +
                    ": install a newer ROCm");
}

// The compiler's own, which ends with it.
struct Program {
  Program(const Api& of, const std::string& text) : api(of) {
    api.createProgram(&id, text.c_str(), "kernel.cu", 0, nullptr, nullptr);
  }
  ~Program() {
    if (id != nullptr) api.destroyProgram(&id);
  }

  using GetSize = Status (*)(ProgramId, size_t*);
  using GetBytes = Status (*)(ProgramId, char*);

  std::string take(GetSize getSize, GetBytes getBytes) const {
    size_t size = 0;
    getSize(id, &size);
    std::string bytes(size, '\0');
    if (size > 0) getBytes(id, bytes.data());
    return bytes;
  }

  const Api& api;
  ProgramId id = nullptr;
};

}  // namespace

bool hasCompiler(const Platform& platform, const std::string& folder, int32_t driverVersion) {
  return findCompiler(platform, folder, driverVersion).has_value();
}

std::string compile(const Platform& platform, const std::string& folder, const Target& target,
                    const std::string& text) {
  const std::optional<Api> found = findCompiler(platform, folder, target.driverVersion);
  if (!found) {
    throw Failure(Reason::codeRefused,
                  target.device + ": the kernel was not compiled ahead of time for " +
                      target.architecture + ", and there is no " + platform.compiler +
                      ": add its training script with `npm run bundle -- --script FILE`, or name " +
                      "the compiler's folder in " + platform.folderVariable);
  }
  const Api& api = *found;
  const std::string architecture =
      platform.isCuda ? cudaArchitectureOf(api, target) : hipArchitectureOf(target);
  const std::string option =
      (platform.isCuda ? "--gpu-architecture=" : "--offload-arch=") + architecture;
  std::vector<const char*> options = {option.c_str()};
  if (platform.isCuda) options.push_back("--std=c++17");  // the default from NVRTC 12 on only
  for (const std::string& one : platform.options) options.push_back(one.c_str());
  const Program program(api, text);
  const Status status = program.id == nullptr
                            ? -1
                            : api.compileProgram(program.id, static_cast<int32_t>(options.size()),
                                                 options.data());
  if (status != 0) {
    std::string log = program.id == nullptr ? "" : program.take(api.getLogSize, api.getLog);
    log.resize(std::min(log.find('\0'), std::min(log.size(), kMaxLogBytes)));
    throw Failure(Reason::codeRefused, target.device + ": compiling for " + architecture +
                                           " failed (" + std::to_string(status) + ")\n" + log);
  }
  const bool isPtx = architecture.rfind("compute_", 0) == 0;
  return isPtx ? program.take(api.getPtxSize, api.getPtx)
               : program.take(api.getCodeSize, api.getCode);
}

}  // namespace ganglion::cuda
