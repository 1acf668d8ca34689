// jemalloc is found at run time, so that this layer need not link to it.
#include "base/memory/allocator.h"

#include <cstddef>

// Null where jemalloc is not linked.
extern "C" [[gnu::weak]] int mallctl(const char* name, void* old_value, std::size_t* old_size,
                                     void* new_value, std::size_t new_size);

namespace dynamod {

void return_free_memory() {
  // The index 4096 stands for all arenas.
  if (mallctl != nullptr) mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);
}

}  // namespace dynamod
