// Holds layouts.h to CuTe, the layouts by which NVIDIA's CUTLASS runs on GPUs.
#include <cstdio>
#include <cute/tensor.hpp>

#include "layouts.h"

namespace {

using namespace cute;

int compared = 0, different = 0;

void expectEqual(uint32_t ours, uint32_t theirs) {
  compared++;
  different += ours != theirs;
}

// CuTe maps (thread, element) to an index of a column-major matrix.
template <typename Theirs, typename Ours>
void checkFragment(Ours placeOf, uint32_t height) {
  for (int thread = 0; thread < size<0>(Theirs{}); thread++) {
    for (int i = 0; i < size<1>(Theirs{}); i++) {
      const auto [down, across] = placeOf(thread, i);
      expectEqual(down + height * across, Theirs{}(thread, i));
    }
  }
}

// Both layouts of a copy map (thread, bit) to one numbering of bits.
template <typename Instruction>
void checkLoad(bool isTransposed) {
  typename Copy_Traits<Instruction>::SrcLayout source;
  typename Copy_Traits<Instruction>::DstLayout target;
  for (int lane = 0; lane < 32; lane++) {
    for (int i = 0; i < 8; i++) {
      const int from = fake::loadedFrom(lane, i, isTransposed);
      expectEqual(source(from / 8, from % 8 * 16), target(lane, 16 * i));
    }
  }
}

// CuTe lays out a tile and describes each 16 of its k; the emulation must find every element.
template <GMMA::Major kMajor>
void checkDescriptors() {
  alignas(1024) static bfloat16_t memory[256 * 64];
  const auto layout = tile_to_shape(GMMA::Layout_SW128_Atom<bfloat16_t, kMajor>{},
                                    Shape<_256, _64>{}, Step<_2, _1>{});
  auto tile = make_tensor(make_smem_ptr(&memory[0]), layout);
  for (int step = 0; step < 4; step++) {
    auto part = local_tile(tile, Shape<_256, _16>{}, make_coord(0, step));
    GmmaDescriptor descriptor = GMMA::make_gmma_desc<kMajor>(part);
    // The host has no addresses of shared memory.
    descriptor.bitfield.start_address_ = 2 * (&part(0, 0) - memory) / 16;
    different += descriptor.desc_ >> 46 != 1 << 16;
    for (uint32_t at = 0; at < 256 * 16; at++) {
      const fake::OperandPlace place{at / 16, at % 16};
      expectEqual(fake::describedAddress(descriptor.desc_, kMajor == GMMA::Major::K, place),
                  2 * (&part(place.line, place.k) - memory));
    }
  }
}

}  // namespace

int main() {
  using Mma = MMA_Traits<SM80_16x8x16_F32BF16BF16F32_TN>;
  checkFragment<Mma::ALayout>(fake::leftPlace, 16);
  checkFragment<Mma::BLayout>(fake::rightPlace, 8);
  checkFragment<Mma::CLayout>(fake::sumPlace, 16);
  checkFragment<GMMA::CLayout_64x256>(fake::sumPlace, 64);
  checkLoad<SM75_U32x4_LDSM_N>(false);
  checkLoad<SM75_U16x8_LDSM_T>(true);
  checkDescriptors<GMMA::Major::K>();
  checkDescriptors<GMMA::Major::MN>();
  // As the kernels give them to wgmma.
  static_assert(int(GMMA::Major::K) == 0 && int(GMMA::Major::MN) == 1);
  std::fprintf(stderr, "%d of %d differ\n", different, compared);
  return different != 0;
}
