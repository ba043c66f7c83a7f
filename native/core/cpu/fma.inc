// Included by the x86 levels of f32 inside their anonymous namespace.

// The form that leaves the sum in its register. Given the choice of three, gcc moves the sums of a
// tile from register to register, or to memory, once its loop is unrolled.
inline Vector fma(Vector x, Vector y, Vector sum) {
  asm("vfmadd231ps %2, %1, %0" : "+v"(sum) : "v"(x), "v"(y));
  return sum;
}

// After the last multiply-add of x or y: else gcc moves the sum into the register that became free.
inline void keepApart(Vector x, Vector y, Vector sum) { asm("" : : "v"(x), "v"(y), "v"(sum)); }
