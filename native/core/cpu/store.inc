// Included by the x86 levels inside their anonymous namespace.

// The intrinsics may write objects of any type, so after each of them compilers read the pointers
// and strides of a task again. This writes floats.
inline void store(float* to, Vector x) {
  typedef float Floats __attribute__((vector_size(sizeof(Vector)), aligned(alignof(float))));
  *reinterpret_cast<Floats*>(to) = x;
}
