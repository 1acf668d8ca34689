// Transparent huge pages for a large buffer that is about to be filled.
#pragma once

#include <cstddef>
#include <memory>

#include <sys/mman.h>

namespace dynamod::base {

// One page fault then maps 2 MiB instead of 4 KiB. Only whole huge pages inside the buffer are
// advised, so it takes no more memory than its size. The kernel may ignore the advice.
inline void prefer_huge_pages(void* buffer, std::size_t size_bytes) {
  constexpr std::size_t kHugePageBytes = std::size_t{2} << 20;
  if (std::align(kHugePageBytes, kHugePageBytes, buffer, size_bytes) == nullptr) return;
  (void)::madvise(buffer, size_bytes - (size_bytes % kHugePageBytes), MADV_HUGEPAGE);
}

}  // namespace dynamod::base
