// For levels that have no such hints to their caches, or on which those were not measured.

constexpr bool kFetchesPacked = false;

inline void storeStreaming(float* to, Vector x) { store(to, x); }
inline void endStreaming() {}
inline void prefetchBefore(Vector&, const float*) {}
inline void keepApart(Vector, Vector, Vector) {}
