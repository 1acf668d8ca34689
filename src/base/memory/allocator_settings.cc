// jemalloc reads these settings before main() runs. They keep the process close to the memory that
// it uses, because the gateway and the agent derive their budgets from the container's limit.
//
// - Blocks of 1 MiB and more, which are request bodies, go back to the system when they are freed.
//   Otherwise every thread could come to hold the whole budget for bodies.
// - Other free pages go back after about a second.
// - Huge pages would make a few bytes in use hold 2 MiB.
//
// There is no background thread, since only a process with one thread can enter a user namespace.
#include <cstddef>
#include <cstdlib>

#include <malloc.h>

extern "C" {
// NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables,misc-use-internal-linkage)
const char* malloc_conf = "oversize_threshold:1048576,dirty_decay_ms:1000,thp:never";

// conda-forge's jemalloc does not export this function. Its callers would get memory from the C
// library, and crash when they give it to jemalloc's free().
// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
void* aligned_alloc(std::size_t alignment, std::size_t size) noexcept {
  // Asio allocates each handler here, and only malloc() has a fast path.
  const bool is_natural = alignment <= alignof(std::max_align_t) && alignment <= size;
  return is_natural ? malloc(size) : memalign(alignment, size);
}
}
