// A setting of glibc's allocator for the commands that make or serve many requests.
#pragma once

#include <malloc.h>

namespace dynamod::cli {

// A request frees many small blocks and then allocates a large coroutine frame, which makes glibc
// merge all its fast bins each time. The thread cache still serves small blocks. Call this before
// any thread starts.
inline void disable_fast_bins() {
  mallopt(M_MXFAST, 0);
}

}  // namespace dynamod::cli
