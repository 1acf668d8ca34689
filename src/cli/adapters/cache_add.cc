// Each lane takes the next URI when it has done with one.
#include "cli/adapters/cache_add.h"

#include <algorithm>
#include <deque>
#include <iterator>

#include <fmt/format.h>

#include "base/system/process_doors.h"
#include "cli/adapters/adapter_world.h"
#include "ui/check_report.h"
#include "ui/console.h"

namespace dynamod::cli {

namespace {

constexpr std::size_t kLanes = 32;  // they share the streams of large files
constexpr std::size_t kDigitsShown = 12;

struct Work {
  adapter::Store store;
  std::deque<adapter::Candidate> candidates = {};  // that no lane has taken
  std::size_t added = 0;
  std::size_t failed = 0;

  void report(const std::string& uri, const std::string& problem) {
    ++failed;
    fmt::print(stderr, "{}: {}\n", report_line(lora::redact_uri(uri)), report_line(problem));
  }
};

// The cache serves any engine. The store has applied vLLM's rules, and SGLang takes other names.
bool sglang_serves(const adapter::CachedAdapter& cached) {
  adapter::Inspector inspector({.engine = {.loader = adapter::Loader::kSglang}});
  const auto report = inspector.inspect(cached.folder, "");
  return report && report->problems.empty();
}

Async<> run_lane(Work* work) {
  while (!work->candidates.empty()) {
    adapter::Candidate candidate = std::move(work->candidates.front());
    work->candidates.pop_front();
    const std::string uri = candidate.uri;
    const auto watch = std::make_shared<adapter::Watch>();
    const auto fetched = co_await work->store.fetch_candidate(std::move(candidate), watch);
    if (!fetched) {
      work->report(uri, fetched.error().message);
    } else if (!fetched->report.problems.empty() && !sglang_serves(fetched->adapter)) {
      work->report(uri, fetched->report.problems.front().message);
    } else {
      ++work->added;
      const adapter::CachedAdapter& one = fetched->adapter;
      fmt::print("{}  {:>10}  {}\n", one.digest.substr(0, kDigitsShown), size_text(one.bytes),
                 report_line(lora::redact_uri(uri)));
    }
  }
  co_return Result<>();
}

Async<> add_all(AdapterDoors* doors, const CacheCommandFlags* flags) {
  Work work{.store = adapter::Store(doors->services(), make_sources(*doors),
                                    {.cache = prepare_cache(flags->cache, doors->env)})};
  CO_CHECK(work.store.open());
  for (const std::string& pattern : flags->uris) {
    auto candidates = co_await work.store.expand(pattern);
    if (candidates) std::ranges::move(*candidates, std::back_inserter(work.candidates));
    if (!candidates) work.report(pattern, candidates.error().message);
  }
  TaskGroup lanes(doors->executor);
  for (std::size_t i = 0; i < kLanes; ++i) {
    lanes.spawn("add", run_lane(&work));
  }
  co_await lanes.wait_idle();
  co_await work.store.stop();
  if (work.failed == 0) co_return Result<>();
  co_return fail(Error::Kind::kUnavailable, fmt::format("{} of {} adapters could not be fetched",
                                                        work.failed, work.failed + work.added));
}

}  // namespace

Result<> run_cache_add(const CacheCommandFlags& flags, const Env& env) {
  ProcessDoors process(LogLevel::kWarning);
  process.stop.reset();  // a signal ends it the usual way: the cache is safe to kill
  AdapterDoors doors(process.executor, env);
  return run_to_end(process, add_all(&doors, &flags));
}

}  // namespace dynamod::cli
