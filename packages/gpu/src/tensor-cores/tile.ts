/** Threads of a block that uses `TILE`: four warps. */
export const TILE_THREADS = 128;

/** CUDA C++ for the way of bf16 from global memory, through shared memory, into fragments. */
export const TILE: string = `
// Rows begin at multiples of 16 bytes, and columns are a multiple of 8.
struct Matrix {
  const bf16* first;
  u32 rows, columns, stride;
};

enum Operand { kLeft, kRight };

// A tile in shared memory. The 16-byte chunks of each row are swizzled, so that the eight rows
// which ldmatrix reads at once lie in different banks.
template <u32 kRows, u32 kColumns>
struct Tile {
  static constexpr u32 kChunks = kColumns / 8, kRowBytes = 2 * kColumns, kBytes = kRows * kRowBytes;

  DEVICE u32 offsetOf(u32 row, u32 chunk) {
    return 16 * (row * kChunks + (chunk ^ (kChunks == 4 ? row / 2 % 4 : row % 8)));
  }

  // The whole block starts copying the tile at (top, left); beyond the matrix it has zeros.
  DEVICE void copy(u32 tile, const Matrix& from, u32 top, u32 left) {
    const u32 chunk = threadIdx.x % kChunks, column = left + 8 * chunk;
    #pragma unroll
    for (u32 pass = 0; pass < kRows; pass += ${TILE_THREADS} / kChunks) {
      const u32 row = pass + threadIdx.x / kChunks;
      const bool isInside = top + row < from.rows && column < from.columns;
      const u32 at = isInside ? (top + row) * from.stride + column : 0;
      copyAsync(tile + pass * kRowBytes + offsetOf(row - pass, chunk), from.first + at, isInside);
    }
  }

  // A warp loads 16 lines (rows of a left operand, columns of a right one) by 16 of k: one left
  // fragment of mma, or two right ones. In a K-major tile, k runs along the rows.
  template <Operand kOperand, bool kIsKMajor>
  DEVICE void load(u32 (&fragment)[4], u32 tile, u32 line, u32 k) {
    const u32 top = kIsKMajor ? line : k, left = kIsKMajor ? k : line;
    const u32 matrix = threadIdx.x / 8 % 4;
    const bool goesDownFirst = (kOperand == kLeft) == kIsKMajor;
    const u32 own = offsetOf(threadIdx.x % 8 + 8 * (goesDownFirst ? matrix % 2 : matrix / 2),
                             goesDownFirst ? matrix / 2 : matrix % 2);
    // Right for multiples of 16, and unrolled loops then need a register for each left alone.
    const u32 row = tile + top * kRowBytes + (own ^ 2 * left);
    if (kIsKMajor) loadMatrices(fragment, row);
    else loadMatricesTransposed(fragment, row);
  }
};
`;
