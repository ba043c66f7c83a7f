"""cuBLASLt's side of gemm/bf16-4096 and -8192, with nothing but Python's own library: the fastest
of the algorithms that its heuristic offers. Arguments: columns, products of a sample. Libraries are
looked for in GANGLION_CUDA_LIBRARIES, in the system's folders, and in NVIDIA's wheels."""
import ctypes
import glob
import json
import os
import struct
import sys
import time
from ctypes import byref, c_float, c_int, c_int64, c_size_t, c_uint64, c_void_p

CUDA_R_32F, CUDA_R_16BF = 0, 14
CUBLAS_COMPUTE_32F = 68
CUBLASLT_MATMUL_PREF_MAX_WORKSPACE_BYTES = 1
WORKSPACE_BYTES = 32 << 20  # what NVIDIA recommends for Hopper
ALGORITHMS = 8
# As child/bf16.ts and suites/gemm/verify.ts.
PERIOD, CHECKS, ERROR_LIMIT = 65521, 64, 1e-5


class HeuristicResult(ctypes.Structure):
    _fields_ = [("algo", c_uint64 * 8), ("workspaceSize", c_size_t), ("state", c_int),
                ("wavesCount", c_float), ("reserved", c_int * 4)]


def answer(fields):
    print(json.dumps(fields), flush=True)


def library(name):
    wheels = [folder for path in sys.path for folder in glob.glob(f"{path}/nvidia/*/lib")]
    for folder in [os.environ.get("GANGLION_CUDA_LIBRARIES", ""), "", *wheels]:
        try:
            return ctypes.CDLL(os.path.join(folder, name))
        except OSError:
            continue
    return None


def call(function, *arguments):
    status = function(*arguments)
    if status != 0:
        raise RuntimeError(f"{function.__name__} failed ({status})")


def created(function, *arguments, kind=c_void_p):
    """What a function writes to its first parameter."""
    result = kind()
    call(function, byref(result), *arguments)
    return result


def mix(seed, index):
    h = (index * 2654435761 + seed * 2246822519) % 2**32
    h = (h ^ h >> 15) * 2246822519 % 2**32
    h = (h ^ h >> 13) * 3266489917 % 2**32
    return h ^ h >> 16


class Product:
    """c = a b of row-major matrices, which to cuBLASLt is b a of column-major ones."""

    def __init__(self, cuda, lt, n):
        self.cuda, self.lt, self.n = cuda, lt, n
        self.periods = [[(mix(seed, i) >> 24) / 128 - 1 for i in range(PERIOD)] for seed in (1, 2)]
        self.a, self.b = map(self.upload, self.periods)
        self.c, self.workspace = self.allocate(4 * n * n), self.allocate(WORKSPACE_BYTES)
        self.handle = created(lt.cublasLtCreate)
        self.operation = created(lt.cublasLtMatmulDescCreate, CUBLAS_COMPUTE_32F, CUDA_R_32F)
        self.bf16, self.f32 = (
            created(lt.cublasLtMatrixLayoutCreate, kind, c_uint64(n), c_uint64(n), c_int64(n))
            for kind in (CUDA_R_16BF, CUDA_R_32F))

    def allocate(self, size):
        return created(self.cuda.cuMemAlloc_v2, c_size_t(size))

    def upload(self, period):
        size = 2 * self.n**2
        halves = b"".join(struct.pack("<f", value)[2:] for value in period)
        address = self.allocate(size)
        call(self.cuda.cuMemcpyHtoD_v2, address, halves * (size // len(halves) + 1), c_size_t(size))
        return address

    def algorithms(self):
        preference = created(self.lt.cublasLtMatmulPreferenceCreate)
        call(self.lt.cublasLtMatmulPreferenceSetAttribute, preference,
             CUBLASLT_MATMUL_PREF_MAX_WORKSPACE_BYTES, byref(c_uint64(WORKSPACE_BYTES)),
             c_size_t(8))
        results, count = (HeuristicResult * ALGORITHMS)(), c_int()
        call(self.lt.cublasLtMatmulAlgoGetHeuristic, self.handle, self.operation, self.bf16,
             self.bf16, self.f32, self.f32, preference, ALGORITHMS, results, byref(count))
        return [result.algo for result in results[:count.value] if result.state == 0]

    def run(self, algorithm, products):
        call(self.cuda.cuMemsetD8_v2, self.c, 0xFF, c_size_t(4 * self.n**2))
        call(self.cuda.cuCtxSynchronize)
        arguments = (self.handle, self.operation, byref(c_float(1)), self.b, self.bf16, self.a,
                     self.bf16, byref(c_float(0)), self.c, self.f32, self.c, self.f32, algorithm,
                     self.workspace, c_size_t(WORKSPACE_BYTES), None)
        start, cpu = time.perf_counter(), time.process_time()
        for _ in range(products):
            call(self.lt.cublasLtMatmul, *arguments)
        call(self.cuda.cuCtxSynchronize)
        return {"seconds": time.perf_counter() - start, "cpuSeconds": time.process_time() - cpu}

    def verdict(self):
        n, (a, b), total, errors = self.n, self.periods, 0, []
        for sample in range(CHECKS):
            row, column = mix(3, sample) % n, mix(4, sample) % n
            terms = [a[(row * n + k) % PERIOD] * b[(k * n + column) % PERIOD] for k in range(n)]
            address = c_void_p(self.c.value + 4 * (row * n + column))
            found = created(self.cuda.cuMemcpyDtoH_v2, address, c_size_t(4), kind=c_float).value
            errors.append(abs(found - sum(terms)) / sum(map(abs, terms)))
            total += found
        check = f"sum {total:.3f} error {max(errors):.1e}"
        right = all(error <= ERROR_LIMIT for error in errors)
        return {"check": check} if right else {"refused": f"wrong product: {check}"}


def serve(n, products):
    cuda = library("libcuda.so.1")
    if cuda is None or cuda.cuInit(0) != 0:
        return answer({"skipped": "an NVIDIA GPU with its driver"})
    newest = created(cuda.cuDriverGetVersion, kind=c_int).value // 1000
    found = (library(f"libcublasLt.so.{major}") for major in range(newest, 10, -1))
    lt = next(filter(None, found), None)
    if lt is None:
        return answer({"skipped": "the CUDA toolkit, or pip install torch, which brings cuBLASLt"})
    device = created(cuda.cuDeviceGet, 0, kind=c_int)
    call(cuda.cuCtxSetCurrent, created(cuda.cuDevicePrimaryCtxRetain, device))
    product = Product(cuda, lt, n)
    algorithms = product.algorithms()
    # Each runs twice: the first time loads its kernel.
    best = min(algorithms * 2, key=lambda one: product.run(one, products)["seconds"])
    lt.cublasLtGetVersion.restype = c_size_t
    note = f"cuBLASLt {lt.cublasLtGetVersion()}, the best of {len(algorithms)} algorithms"
    answer({"ready": True, "note": note})
    for _ in sys.stdin:
        answer({**product.run(best, products), "completed": products, **product.verdict()})


serve(*map(int, sys.argv[1:]))
