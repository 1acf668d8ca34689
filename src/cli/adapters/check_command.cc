// Fetches into the cache, with progress on a terminal.
#include "cli/adapters/check_command.h"

#include <charconv>
#include <cstdio>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "base/system/process_doors.h"
#include "cli/adapters/adapter_argument.h"
#include "cli/adapters/adapter_world.h"
#include "cli/flags.h"
#include "protocol/engines/engine_traits.h"
#include "ui/check_report.h"
#include "ui/console.h"

namespace dynamod::cli {

namespace {

constexpr Duration kProgressPeriod = std::chrono::milliseconds(500);

Async<> show_progress(Clock* clock, std::shared_ptr<adapter::Watch> watch) {
  for (;;) {
    co_await clock->sleep_for(kProgressPeriod);
    const auto progress = watch->progress.load();
    if (!progress || progress->total_bytes == 0) continue;
    const std::uint64_t done = progress->done_bytes;
    const std::uint64_t total = progress->total_bytes;
    fmt::print(stderr, "\r\x1b[K{} of {} ({} %)", size_text(done), size_text(total),
               done * 100 / total);
  }
}

Result<adapter::EngineLimits> checked_engine(const CheckFlags& flags) {
  adapter::EngineLimits engine{.rank_max = flags.rank_max};
  if (flags.engine == "sglang") engine.loader = adapter::Loader::kSglang;
  if (flags.engine_version.empty()) return engine;
  const std::string& text = flags.engine_version;
  const char* end = text.data() + text.size();
  std::pair<unsigned, unsigned> version;
  const auto first = std::from_chars(text.data() + (text.starts_with('v') ? 1 : 0), end, version.first);
  if (first.ec != std::errc{} || *first.ptr != '.' ||
      std::from_chars(first.ptr + 1, end, version.second).ec != std::errc{}) {
    return fail(Error::Kind::kInvalid, "--engine-version is no version: write it as 0.32 or 0.32.0");
  }
  const auto newer = engine.loader == adapter::Loader::kVllm ? std::pair(0U, 32U) : std::pair(1U, 0U);
  if (version >= newer) engine.release = adapter::EngineLimits::Release::kNewer;
  return engine;
}

Async<> check(AdapterDoors* doors, const CheckFlags* flags,
              std::optional<adapter::BaseModel> base) {
  CO_TRY(const adapter::EngineLimits engine, checked_engine(*flags));
  adapter::Store store(
      doors->services(), make_sources(*doors),
      {.cache = {.root = cache_root(flags->cache, doors->env),
                 .bytes_max = flags->cache.size_bytes},
       .expected = {.engine = engine, .base = std::move(base)}});
  CO_CHECK(store.open());
  TaskGroup progress(doors->executor);
  const auto watch = std::make_shared<adapter::Watch>();
  const bool is_terminal = ::isatty(STDERR_FILENO) != 0;
  if (is_terminal) progress.spawn("progress", show_progress(doors->clock.get(), watch));
  const Result<adapter::Fetched> fetched = co_await store.fetch(flags->uri, watch);
  co_await progress.stop();
  if (is_terminal) fmt::print(stderr, "\r\x1b[K");
  co_await store.stop();
  const bool is_json = flags->output == "json";
  if (!fetched) {
    if (is_json) fmt::print("{}\n", check_json(flags->uri, fetched.error()));
    co_return fail(fetched.error().kind, report_line(fetched.error().message));
  }
  if (is_json) fmt::print("{}\n", check_json(flags->uri, *fetched));
  if (!is_json) fmt::print("{}", check_table(flags->uri, *fetched));
  if (fetched->report.problems.empty()) co_return Result<>();
  co_return fail(Error::Kind::kInvalid, report_line(fetched->report.problems.front().message));
}

}  // namespace

void add_check_flags(CLI::App& command, CheckFlags& flags) {
  command
      .add_option("uri", flags.uri,
                  "a local path, s3://bucket/path, hf://org/model[@revision] or https://host/path")
      ->transform(uri_of_argument)
      ->required();
  add_flag(command, "base", flags.base_dir,
           "directory or config.json of the base model, to check the adapter's shapes against");
  add_flag(command, "engine", flags.engine,
           "the engine whose rules apply; dynamo and mock have those of vllm")
      ->check(CLI::IsMember(engines::engine_names()));
  add_flag(command, "engine-version", flags.engine_version,
           "version of vLLM or SGLang; default: 0.31 or 0.5");
  add_flag(command, "max-lora-rank", flags.rank_max, "the engine's rank limit; 0 is unknown");
  command.add_option("-o,--output", flags.output, "table or json")
      ->check(CLI::IsMember({"table", "json"}))
      ->capture_default_str()
      ->type_name("");
  add_cache_flags(command, flags.cache);
}

Result<> run_check(const CheckFlags& flags, const Env& env) {
  TRY(auto base, read_base(flags.base_dir));
  ProcessDoors process(LogLevel::kWarning);
  process.stop.reset();  // a signal ends it the usual way: the cache is safe to kill
  AdapterDoors doors(process.executor, env);
  return run_to_end(process, check(&doors, &flags, std::move(base)));
}

}  // namespace dynamod::cli
