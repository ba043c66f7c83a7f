// For levels that have no stores past the caches, or on which those were not measured.

inline void storeStreaming(float* to, Vector x) { store(to, x); }
inline void endStreaming() {}
