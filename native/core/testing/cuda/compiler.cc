// A fake of NVRTC, or with FAKE_HIP of hipRTC: the host's compiler compiles kernels for the host.
#include <dlfcn.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "code.h"
#include "settings.h"

#ifdef FAKE_HIP
#define FUNCTION(cuda, hip) extern "C" __attribute__((visibility("default"))) int hiprtc##hip
#else
#define FUNCTION(cuda, hip) extern "C" __attribute__((visibility("default"))) int nvrtc##cuda
#endif

namespace {

constexpr int kInvalidOption = 5;
constexpr int kCompilation = 6;
constexpr int kBuiltins = 7;

// Of NVRTC.
constexpr int kArchitectures[] = {80, 90, 100};

struct Program {
  std::string text;
  std::string log;
  std::string code;
};

std::string contentOf(const std::filesystem::path& path) {
  std::ifstream stream(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(stream), {}};
}

// Says where the kernel is that the driver is to find.
std::string entryOf(const std::string& text) {
  const std::string head = "__global__ void ", bounds = "__launch_bounds__(";
  size_t at = text.find(head);
  if (at == std::string::npos) return "";
  at += head.size();
  std::string items = "0";
  if (text.compare(at, bounds.size(), bounds) == 0) {
    const size_t end = text.find(')', at);
    items = text.substr(at + bounds.size(), end - at - bounds.size());
    at = end + 2;
  }
  const std::string name = text.substr(at, text.find('(', at) - at), call = "Call<" + name + ">";
  const std::string hasBarrier = text.find("__syncthreads") == std::string::npos ? "false" : "true";
  return "\nextern \"C\" const fake::Entry kernelEntry = {\"" + name + "\", " + call + "::run, " +
         call + "::count, " + call + "::bytes, " + items + ", " + hasBarrier +
         ", &threadIdx, &blockIdx, &fake::block};\n";
}

// Without the options that forbid it, products and sums are joined here too (by what gcc counts as
// expensive).
bool keepsRounding(const std::vector<std::string>& options) {
  const auto has = [&](const char* option) {
    return std::find(options.begin(), options.end(), option) != options.end();
  };
#ifdef FAKE_HIP
  return has("-ffp-contract=off") && has("-fno-fast-math") &&
         has("-fno-gpu-flush-denormals-to-zero") &&
         has("-fhip-fp32-correctly-rounded-divide-sqrt");
#else
  return has("--fmad=false") && has("--ftz=false") && has("--prec-div=true") &&
         has("--prec-sqrt=true");
#endif
}

std::string architectureOf(const std::vector<std::string>& options) {
#ifdef FAKE_HIP
  const std::string start = "--offload-arch=";
#else
  const std::string start = "--gpu-architecture=";
#endif
  for (const std::string& option : options) {
    if (option.rfind(start, 0) == 0) return option.substr(start.size());
  }
  return "";
}

bool isKnown(const std::string& architecture) {
#ifdef FAKE_HIP
  // As HIP 5.2 does.
  if (architecture.rfind("gfx90a", 0) != 0) std::abort();
  return true;
#else
  if (architecture == "sm_90a") return fake::setting("nvrtc", 12) >= 12;
  return std::any_of(std::begin(kArchitectures), std::end(kArchitectures), [&](int known) {
    return architecture == "sm_" + std::to_string(known) ||
           architecture == "compute_" + std::to_string(known);
  });
#endif
}

// One symbol of a name in each object, so that objects of one process stay apart. What they call,
// the process has loaded: to link it would take a third of the time.
constexpr char kCompiler[] =
    "LC_ALL=C g++ -x c++ -std=c++20 -O1 -fexpensive-optimizations -march=native -fno-math-errno "
    "-w -shared -fPIC -fno-gnu-unique -nostdlib "
    "-include '" FAKE_FOLDER "/prelude.h' -ffp-contract=";

// What the process has compiled, by architecture and text: threads load the same kernels.
std::map<std::string, std::string> compiled;
std::mutex compiledMutex;

int compile(Program& program, const std::vector<std::string>& options) {
  const std::string architecture = architectureOf(options);
  if (!isKnown(architecture)) return kInvalidOption;
  // NVRTC 11 knows no `constexpr` unless it is told the language.
  const bool isModern = fake::setting("nvrtc", 12) >= 12 ||
                        std::count(options.begin(), options.end(), "--std=c++17") > 0;
  if (!isModern && program.text.find("constexpr") != std::string::npos) return kCompilation;
  const std::string key = architecture + program.text;
  {
    const std::lock_guard<std::mutex> lock(compiledMutex);
    program.code = compiled[key];
  }
  if (!program.code.empty()) return 0;
  std::string folder = (std::filesystem::temp_directory_path() / "fake-XXXXXX").string();
  if (mkdtemp(folder.data()) == nullptr) return kCompilation;
  std::ofstream(folder + "/kernel.cu") << program.text << entryOf(program.text);
  const bool hasPtx = program.text.find("PTX_IS_EMULATED") != std::string::npos;
  const std::string command = "cd '" + folder + "' && " + kCompiler +
                              (keepsRounding(options) ? "off" : "fast") +
                              (hasPtx ? " -include '" FAKE_FOLDER "/ptx.h'" : "") +
                              (architecture == "sm_90a" ? " -DFAKE_HOPPER" : "") +
                              " kernel.cu -o kernel.so 2> log";
  const int status = std::system(command.c_str());
  program.log = contentOf(folder + "/log");
  const std::string object = contentOf(folder + "/kernel.so");
  std::filesystem::remove_all(folder);
  if (status != 0) return kCompilation;
  fake::Code code{};
  std::memcpy(code.magic, fake::kMagic, sizeof code.magic);
  architecture.copy(code.architecture, sizeof code.architecture - 1);
  code.sizeBytes = object.size();
  program.code = std::string(reinterpret_cast<const char*>(&code), sizeof code) + object;
  const std::lock_guard<std::mutex> lock(compiledMutex);
  compiled[key] = program.code;
  return 0;
}

int sizeOf(const std::string& text, size_t* size) {
  *size = text.size() + 1;
  return 0;
}

int give(const std::string& text, char* into) {
  std::memcpy(into, text.c_str(), text.size() + 1);
  return 0;
}

}  // namespace

FUNCTION(CreateProgram, CreateProgram)
(Program** program, const char* text, const char*, int, const char* const*, const char* const*) {
  *program = new Program{text, "", ""};
  return 0;
}

FUNCTION(DestroyProgram, DestroyProgram)(Program** program) {
  delete *program;
  *program = nullptr;
  return 0;
}

FUNCTION(CompileProgram, CompileProgram)
(Program* program, int count, const char* const* options) {
#ifndef FAKE_HIP
  if (dlopen("libnvrtc-builtins.so.12.4", RTLD_LAZY) == nullptr) return kBuiltins;
#endif
  const int status = fake::statusOf("compile");
  return status != 0 ? status : compile(*program, {options, options + count});
}

FUNCTION(GetProgramLogSize, GetProgramLogSize)(Program* program, size_t* size) {
  return sizeOf(program->log, size);
}

FUNCTION(GetProgramLog, GetProgramLog)(Program* program, char* log) {
  return give(program->log, log);
}

FUNCTION(GetCUBINSize, GetCodeSize)(Program* program, size_t* size) {
  return sizeOf(program->code, size);
}

FUNCTION(GetCUBIN, GetCode)(Program* program, char* code) { return give(program->code, code); }

#ifndef FAKE_HIP

FUNCTION(Version, )(int* major, int* minor) {
  *major = fake::setting("nvrtc", 12);
  *minor = 4;
  return 0;
}

FUNCTION(GetPTXSize, )(Program* program, size_t* size) { return sizeOf(program->code, size); }

FUNCTION(GetPTX, )(Program* program, char* code) { return give(program->code, code); }

FUNCTION(GetNumSupportedArchs, )(int* count) {
  *count = std::size(kArchitectures);
  return 0;
}

FUNCTION(GetSupportedArchs, )(int* architectures) {
  std::copy(std::begin(kArchitectures), std::end(kArchitectures), architectures);
  return 0;
}

#endif
