// Each lane takes the next URI when it has done with one.
#include "cli/cache_add.h"

#include <algorithm>

#include <fmt/format.h>
#include <malloc.h>
#include <sched.h>

#include "cli/adapter_world.h"
#include "cli/process_doors.h"

namespace dynamod::cli {

namespace {

constexpr std::size_t kLanes = 16;  // large files are fetched in several streams each
constexpr std::size_t kDigitsShown = 12;
// libcurl takes and frees a buffer for each request: room for those of all lanes.
constexpr int kSpareHeapBytes = 16 << 20;
constexpr int kOwnMappingBytes = 2 << 20;  // more than any buffer of a download

struct Work {
  adapter::Store store;
  const std::vector<std::string>& uris;
  std::size_t next = 0;
  std::size_t failed = 0;
};

Async<> run_lane(Work* work) {
  while (work->next < work->uris.size()) {
    const std::string uri = work->uris[work->next++];
    const auto watch = std::make_shared<adapter::Watch>();
    const Result<adapter::Fetched> fetched = co_await work->store.fetch(uri, watch);
    const std::string place = lora::redact_uri(uri);
    if (!fetched) {
      ++work->failed;
      fmt::print(stderr, "{}: {}\n", place, fetched.error().message);
      continue;
    }
    const adapter::CachedAdapter& one = fetched->adapter;
    fmt::print("{}  {:>10}  {}\n", one.digest.substr(0, kDigitsShown), size_text(one.bytes), place);
  }
  co_return Result<>();
}

Async<> add_all(AdapterDoors* doors, const CacheCommandFlags* flags) {
  Work work{.store = adapter::Store(doors->services(), make_sources(*doors),
                                    {.cache = {.root = cache_root(flags->cache, doors->env),
                                               .bytes_max = flags->cache.size_bytes}}),
            .uris = flags->uris};
  CO_CHECK(work.store.open());
  TaskGroup lanes(doors->executor);
  for (std::size_t i = 0; i < std::min(kLanes, work.uris.size()); ++i) {
    lanes.spawn("add", run_lane(&work));
  }
  co_await lanes.wait_idle();
  co_await work.store.stop();
  if (work.failed == 0) co_return Result<>();
  co_return fail(Error::Kind::kUnavailable,
                 fmt::format("{} of {} adapters could not be had", work.failed, work.uris.size()));
}

// Thousands of short jobs, and nobody waits for any one of them. A thread that is woken lets the
// running one go on, and freed memory stays for the next request. Threads inherit it; a policy that
// the user has chosen (chrt) stays.
void prefer_throughput() {
  const sched_param priority{};
  if (::sched_getscheduler(0) == SCHED_OTHER) (void)::sched_setscheduler(0, SCHED_BATCH, &priority);
  (void)::mallopt(M_TRIM_THRESHOLD, kSpareHeapBytes);
  (void)::mallopt(M_MMAP_THRESHOLD, kOwnMappingBytes);
}

}  // namespace

Result<> run_cache_add(const CacheCommandFlags& flags, const Env& env) {
  prefer_throughput();
  ProcessDoors process(LogLevel::kWarning);
  AdapterDoors doors(process.executor, env);
  return run_to_end(process, add_all(&doors, &flags));
}

}  // namespace dynamod::cli
