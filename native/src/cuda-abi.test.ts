import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';

/**
 * The prototypes and numbers of core/cuda are written by hand, and so are the fakes, which could
 * share a mistake. Here a compiler compares them with the vendors' headers, where those are.
 */

const CORE = fileURLToPath(new URL('../core', import.meta.url));
const FLAGS = [
  '-x', 'c++', '-std=c++20', '-w', '-D__HIP_PLATFORM_AMD__', `-I${CORE}`,
  `-I${process.env['CUDA_PATH'] ?? '/usr/local/cuda'}/include`,
  `-I${process.env['ROCM_PATH'] ?? '/opt/rocm'}/include`,
];

const CONSTANTS: readonly (readonly [ours: string, cuda: string, hip: string])[] = [
  ['kSuccess', 'CUDA_SUCCESS', 'hipSuccess'],
  ['kNoDevice', 'CUDA_ERROR_NO_DEVICE', 'hipErrorNoDevice'],
  ['kInvalidDevice', 'CUDA_ERROR_INVALID_DEVICE', 'hipErrorInvalidDevice'],
  ['kPeerAccessUnsupported', 'CUDA_ERROR_PEER_ACCESS_UNSUPPORTED', 'hipErrorPeerAccessUnsupported'],
  ['kPeerAccessAlreadyEnabled',
    'CUDA_ERROR_PEER_ACCESS_ALREADY_ENABLED', 'hipErrorPeerAccessAlreadyEnabled'],
  ['kNonBlocking', 'CU_STREAM_NON_BLOCKING', 'hipStreamNonBlocking'],
  ['kDisableTiming', 'CU_EVENT_DISABLE_TIMING', 'hipEventDisableTiming'],
  ['kMaxThreadsPerBlock',
    'CU_FUNC_ATTRIBUTE_MAX_THREADS_PER_BLOCK', 'HIP_FUNC_ATTRIBUTE_MAX_THREADS_PER_BLOCK'],
  ['kCaptureThreadLocal', 'CU_STREAM_CAPTURE_MODE_THREAD_LOCAL', 'hipStreamCaptureModeThreadLocal'],
  ['kLocationDevice', 'CU_MEM_LOCATION_TYPE_DEVICE', 'hipMemLocationTypeDevice'],
  ['kAccessReadWrite', 'CU_MEM_ACCESS_FLAGS_PROT_READWRITE', 'hipMemAccessFlagsProtReadWrite'],
  ['offsetof(PoolAccess, device)',
    'offsetof(CUmemAccessDesc, location.id)', 'offsetof(hipMemAccessDesc, location.id)'],
  ['offsetof(PoolAccess, flags)',
    'offsetof(CUmemAccessDesc, flags)', 'offsetof(hipMemAccessDesc, flags)'],
  ...[
    ['workgroupSize', 'MAX_THREADS_PER_BLOCK', 'MaxThreadsPerBlock'],
    ['workgroupBytes', 'MAX_SHARED_MEMORY_PER_BLOCK', 'MaxSharedMemoryPerBlock'],
    ['memoryPools', 'MEMORY_POOLS_SUPPORTED', 'MemoryPoolsSupported'],
    ['majorVersion', 'COMPUTE_CAPABILITY_MAJOR', 'ComputeCapabilityMajor'],
    ['minorVersion', 'COMPUTE_CAPABILITY_MINOR', 'ComputeCapabilityMinor'],
  ].map(([ours, cuda, hip]) =>
    [`attributes.${ours}`, `CU_DEVICE_ATTRIBUTE_${cuda}`, `hipDeviceAttribute${hip}`] as const),
];

/** Of what CUDA alone has. */
const TENSOR_CORE_FACTS = [
  'kMaxDynamicSharedBytes == CU_FUNC_ATTRIBUTE_MAX_DYNAMIC_SHARED_SIZE_BYTES',
  'agree(decltype(Api::encodeTensorMap){}, decltype(&cuTensorMapEncodeTiled){})',
  'kMapOfBf16 == CU_TENSOR_MAP_DATA_TYPE_BFLOAT16',
  'kInterleaveNone == CU_TENSOR_MAP_INTERLEAVE_NONE',
  'kSwizzle128Bytes == CU_TENSOR_MAP_SWIZZLE_128B',
  'kPromoteTo128Bytes == CU_TENSOR_MAP_L2_PROMOTION_L2_128B',
  'kFillWithZeros == CU_TENSOR_MAP_FLOAT_OOB_FILL_NONE',
];

/** The rows of core/cuda/status.cc, in order. */
const ERRORS = `INVALID_VALUE OUT_OF_MEMORY NOT_INITIALIZED DEINITIALIZED STUB_LIBRARY
  INSUFFICIENT_DRIVER
  CALL_REQUIRES_NEWER_DRIVER DEVICE_UNAVAILABLE NO_DEVICE INVALID_DEVICE INVALID_IMAGE
  INVALID_CONTEXT NO_BINARY_FOR_GPU ECC_UNCORRECTABLE PEER_ACCESS_UNSUPPORTED INVALID_PTX
  UNSUPPORTED_PTX_VERSION INVALID_SOURCE NOT_FOUND ILLEGAL_ADDRESS LAUNCH_OUT_OF_RESOURCES
  LAUNCH_TIMEOUT CONTEXT_IS_DESTROYED TOO_MANY_PEERS ILLEGAL_INSTRUCTION MISALIGNED_ADDRESS
  LAUNCH_FAILED NOT_SUPPORTED SYSTEM_DRIVER_MISMATCH UNKNOWN`.split(/\s+/);

const matchesIn = (file: string, pattern: RegExp): RegExpExecArray[] =>
  [...readFileSync(join(CORE, 'cuda', file), 'utf8').matchAll(pattern)];

/** Of each function that is looked for: its arguments, and that the header means that version. */
function functionFacts(prefix: string): string[] {
  const pattern = new RegExp(`find\\(api\\.(\\w+), "(${prefix}\\w+)"`, 'g');
  const found = matchesIn('api.cc', pattern);
  expect(found.length).toBeGreaterThan(40);
  return found.flatMap(([, member, symbol = '']) => {
    const ours = `decltype(Api::${member}){}`;
    // CUDA 13 means a fourth version by this name, which drivers before 12.5 have not.
    if (symbol === 'cuCtxCreate_v2') return [`agree(${ours}, PFN_cuCtxCreate_v3020{})`];
    const name = symbol.replace(/_v\d$/, '');
    return [`agree(${ours}, decltype(&${name}){})`, `SYMBOL_OF(${name}) == "${symbol}"`];
  });
}

function errorFacts(): string[] {
  const rows = matchesIn('status.cc', /^ {4}\{(\d+), "/gm);
  expect(rows).toHaveLength(ERRORS.length);
  // 35 is of HIP alone, and older headers have no 36.
  return rows.flatMap(([, status], row) =>
    (status === '35' || status === '36' ? [] : [`CUDA_ERROR_${ERRORS[row]} == ${status}`]));
}

/** Why facts about this header cannot be checked here, if they cannot. */
function absenceOf(header: string): string | undefined {
  const probe = spawnSync('g++', [...FLAGS, '-M', '-'], { input: `#include <${header}>` });
  return probe.status === 0 ? undefined : `no g++, or no ${header} under CUDA_PATH or ROCM_PATH`;
}

/** What the compiler says, and else a line for each fact that does not hold. */
function objectionsTo(header: string, platform: string, facts: readonly string[]): string {
  // As C, since the C++ part of HIP's header overloads functions.
  const input = `#include "testing/cuda/abi.h"
    #include "cuda/nvml.h"
    #include "cuda/platform.cc"
    #include "cuda/tensor_map.h"
    #undef __cplusplus
    #define _Bool bool
    #include <${header}>
    using namespace ganglion::cuda;
    int main() {
      const auto& attributes = ${platform}.attributes;
      ${facts.map((fact) => `if (!(${fact})) std::puts(${JSON.stringify(fact)});`).join('\n')}
    }`;
  const folder = mkdtempSync(join(tmpdir(), 'abi-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const program = join(folder, 'facts');
  const built = spawnSync('g++', [...FLAGS, '-', '-o', program], { input, encoding: 'utf8' });
  return built.stderr || execFileSync(program, { encoding: 'utf8' });
}

test.for([
  { header: 'cudaTypedefs.h', platform: 'kCuda', prefix: 'cu' },
  { header: 'hip/hip_runtime_api.h', platform: 'kRocm', prefix: 'hip' },
])('symbols, arguments and constants agree with $header', (vendor, { skip }) => {
  const absence = absenceOf(vendor.header);
  skip(absence !== undefined, absence);
  const isCuda = vendor.prefix === 'cu';
  expect(objectionsTo(vendor.header, vendor.platform, [
    ...functionFacts(vendor.prefix),
    ...CONSTANTS.map(([ours, cuda, hip]) => `${ours} == ${isCuda ? cuda : hip}`),
    ...(isCuda ? [...errorFacts(), ...TENSOR_CORE_FACTS] : []),
  ])).toBe('');
});

test('the functions of NVML agree with nvml.h', ({ skip }) => {
  const absence = absenceOf('nvml.h');
  skip(absence !== undefined, absence);
  const found = matchesIn('nvml.cc', /find\(nvml\.(\w+), "(\w+)"/g);
  expect(found).toHaveLength(3);
  expect(objectionsTo('nvml.h', 'kCuda', [
    ...found.map(([, member, name]) => `agree(decltype(Nvml::${member}){}, decltype(&${name}){})`),
    'offsetof(Utilization, kernelsPercent) == offsetof(nvmlUtilization_t, gpu)',
    'kSuccess == NVML_SUCCESS',
  ])).toBe('');
});
