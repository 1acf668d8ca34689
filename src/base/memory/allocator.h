// The memory allocator. The program uses jemalloc; unit tests and builds with a sanitizer do not.
#pragma once

namespace dynamod {

// Gives the pages that the allocator holds unused back to the system. jemalloc does that by itself
// only for threads that go on allocating.
void return_free_memory();

}  // namespace dynamod
