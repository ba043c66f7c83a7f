/**
 * Every PTX instruction that kernels for tensor cores use, each behind a device function. Tests
 * replace these functions, and nothing else of a kernel, by native/core/testing/cuda/ptx.h.
 * Addresses of shared memory are u32, as PTX has them.
 */

/** For sm_80 and later. */
export const PTX = `
typedef unsigned short bf16;
typedef unsigned int u32;
typedef unsigned long long u64;
#define DEVICE static __device__ __forceinline__

#ifndef PTX_IS_EMULATED
DEVICE u32 sharedMemory() {
  extern __shared__ __align__(128) char bytes[];
  return (u32)__cvta_generic_to_shared(bytes);
}

// 16 bytes, or as many zeros.
DEVICE void copyAsync(u32 to, const void* from, bool isInside) {
  asm volatile("cp.async.cg.shared.global [%0], [%1], 16, %2;"
               :: "r"(to), "l"(__cvta_generic_to_global(from)), "r"(isInside ? 16 : 0) : "memory");
}
DEVICE void commitCopies() { asm volatile("cp.async.commit_group;" ::: "memory"); }
template <int kPending>
DEVICE void waitForCopies() { asm volatile("cp.async.wait_group %0;" :: "n"(kPending) : "memory"); }

DEVICE void loadMatrices(u32 (&to)[4], u32 row) {
  asm volatile("ldmatrix.sync.aligned.m8n8.x4.shared.b16 {%0, %1, %2, %3}, [%4];"
               : "=r"(to[0]), "=r"(to[1]), "=r"(to[2]), "=r"(to[3]) : "r"(row) : "memory");
}
DEVICE void loadMatricesTransposed(u32 (&to)[4], u32 row) {
  asm volatile("ldmatrix.sync.aligned.m8n8.x4.trans.shared.b16 {%0, %1, %2, %3}, [%4];"
               : "=r"(to[0]), "=r"(to[1]), "=r"(to[2]), "=r"(to[3]) : "r"(row) : "memory");
}

// sums(16,8) += a(16,16) b(16,8)
DEVICE void mma(float (&sums)[4], const u32 (&a)[4], u32 b0, u32 b1) {
  asm volatile("mma.sync.aligned.m16n8k16.row.col.f32.bf16.bf16.f32 "
               "{%0, %1, %2, %3}, {%4, %5, %6, %7}, {%8, %9}, {%0, %1, %2, %3};"
               : "+f"(sums[0]), "+f"(sums[1]), "+f"(sums[2]), "+f"(sums[3])
               : "r"(a[0]), "r"(a[1]), "r"(a[2]), "r"(a[3]), "r"(b0), "r"(b1));
}

DEVICE u32 packBf16(float low, float high) {
  u32 pair;
  asm("cvt.rn.bf16x2.f32 %0, %1, %2;" : "=r"(pair) : "f"(high), "f"(low));
  return pair;
}
DEVICE float fastExp2(float x) {
  asm("ex2.approx.ftz.f32 %0, %0;" : "+f"(x));
  return x;
}
DEVICE float fastLog2(float x) {
  asm("lg2.approx.ftz.f32 %0, %0;" : "+f"(x));
  return x;
}
DEVICE float shuffleXor(float x, u32 mask) { return __shfl_xor_sync(0xffffffff, x, mask); }
DEVICE void storePair(float* to, float x, float y) { *(float2*)to = make_float2(x, y); }
#endif
`;

const SUMS = [...Array(128).keys()];
const REGISTERS = SUMS.map((at) => `%${at}`).join(', ');
const OPERANDS = SUMS.map((at) => `"+f"(sums[${at >> 2}][${at & 3}])`).join(', ');

/** For sm_90a alone, after `PTX`. */
export const HOPPER_PTX: string = `
#ifndef PTX_IS_EMULATED
struct __align__(64) TensorMap { u64 opaque[16]; };

DEVICE void initBarrier(u32 barrier, u32 arrivals) {
  asm volatile("mbarrier.init.shared::cta.b64 [%0], %1;" :: "r"(barrier), "r"(arrivals) : "memory");
}
// Shows bulk copies the barriers that this thread has initialised.
DEVICE void fenceAsyncProxy() { asm volatile("fence.proxy.async.shared::cta;" ::: "memory"); }
DEVICE void arrive(u32 barrier) {
  asm volatile("mbarrier.arrive.shared::cta.b64 _, [%0];" :: "r"(barrier) : "memory");
}
DEVICE void arriveAndExpect(u32 barrier, u32 bytes) {
  asm volatile("mbarrier.arrive.expect_tx.shared::cta.b64 _, [%0], %1;"
               :: "r"(barrier), "r"(bytes) : "memory");
}
DEVICE void waitForPhase(u32 barrier, u32 parity) {
  u32 hasEnded;
  do {
    asm volatile("{ .reg .pred p; mbarrier.try_wait.parity.shared::cta.b64 p, [%1], %2; "
                 "selp.u32 %0, 1, 0, p; }" : "=r"(hasEnded) : "r"(barrier), "r"(parity) : "memory");
  } while (!hasEnded);
}

DEVICE void copyBox(u32 to, const TensorMap& map, u32 column, u32 row, u32 barrier) {
  asm volatile("cp.async.bulk.tensor.2d.shared::cluster.global.mbarrier::complete_tx::bytes "
               "[%0], [%1, {%2, %3}], [%4];"
               :: "r"(to), "l"(&map), "r"(column), "r"(row), "r"(barrier) : "memory");
}

// Fence and wait name the sums, so that the compiler moves no use of them across.
DEVICE void fenceWgmma(float (&sums)[32][4]) {
  asm volatile("wgmma.fence.sync.aligned;" : ${OPERANDS} :: "memory");
}
// sums(64,256) += a(64,16) b(16,256), of two matrix descriptors.
template <bool kIsAKMajor, bool kIsBKMajor>
DEVICE void wgmma(float (&sums)[32][4], u64 a, u64 b) {
  asm volatile("wgmma.mma_async.sync.aligned.m64n256k16.f32.bf16.bf16 "
               "{${REGISTERS}}, %128, %129, 1, 1, 1, %130, %131;"
               : ${OPERANDS}
               : "l"(a), "l"(b), "n"(kIsAKMajor ? 0 : 1), "n"(kIsBKMajor ? 0 : 1) : "memory");
}
DEVICE void commitWgmma() { asm volatile("wgmma.commit_group.sync.aligned;" ::: "memory"); }
template <int kPending>
DEVICE void waitForWgmma(float (&sums)[32][4]) {
  asm volatile("wgmma.wait_group.sync.aligned %128;" : ${OPERANDS} : "n"(kPending) : "memory");
}
#endif
`;
