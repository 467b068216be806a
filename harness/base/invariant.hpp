// Assertions that can be turned on in a release build, which is what the simulator links.
#pragma once

#include <cstdio>
#include <cstdlib>

namespace lockmark {

// Set this before any thread starts.
#ifdef NDEBUG
inline bool checks_invariants = false;
#else
inline bool checks_invariants = true;
#endif

inline void invariant(bool holds, const char* what) {
  if (!checks_invariants || holds) return;
  std::fprintf(stderr, "lockmark: broken invariant: %s\n", what);
  std::abort();
}

}  // namespace lockmark
