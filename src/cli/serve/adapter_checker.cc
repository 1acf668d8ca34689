// A store that the caller's loop reaches through fetch() and resolve().
#include "cli/serve/adapter_checker.h"

#include <utility>

#include "adapter/verify/needed_rank.h"
#include "cli/adapters/adapter_world.h"
#include "cli/framework/flags.h"
#include "ui/check_report.h"

namespace dynamod::cli {

namespace {

constexpr unsigned kCheckerFreePercent = 5;  // a trainer may share the disk

Result<> first_problem(const std::vector<adapter::Problem>& problems) {
  if (problems.empty()) return {};
  return fail(Error::Kind::kInvalid, report_line(problems.front().message));
}

CheckedAdapter with_warnings(CheckedAdapter checked, const lora::AdapterSummary& summary) {
  std::erase_if(checked.notes, [&](const std::string& note) { return summary.has_warning(note); });
  for (const lora::AnswerWarning& warning : summary.warnings)
    checked.warnings.push_back(warning.message);
  return checked;
}

}  // namespace

struct AdapterChecker::Parts {
  Parts(Executor executor, const Env& env, adapter::StoreOptions options)
      : doors(std::move(executor), env),
        store(doors.services(), make_sources(doors), std::move(options)) {}

  AdapterDoors doors;
  adapter::Store store;
};

AdapterChecker::AdapterChecker(const Env& env, std::string cache_dir, adapter::Expected expected)
    : env_(env), cache_dir_(std::move(cache_dir)), expected_(std::move(expected)) {}

AdapterChecker::~AdapterChecker() = default;

Async<> AdapterChecker::start() {
  if (!parts_) CO_CHECK(co_await thread_.run(open()));
  co_return Result<>();
}

Async<std::vector<std::string>> AdapterChecker::sample(std::string uri) {
  CO_CHECK(co_await start());
  co_return co_await parts_->store.sample(std::move(uri));
}

Async<CheckedAdapter> AdapterChecker::check(std::string uri, CheckDepth depth) {
  CO_CHECK(co_await start());
  if (depth == CheckDepth::kHeader) {
    CO_TRY(const adapter::Resolved resolved, co_await parts_->store.resolve(uri));
    CO_CHECK(first_problem(resolved.problems));
    // An archive, or a server without ranges, shows its header only with the whole file.
    if (resolved.rank != 0)
      co_return with_warnings(
          {.rank = resolved.rank, .notes = resolved.notes, .targets = resolved.targets},
          resolved.summary);
  }
  CO_TRY(adapter::Fetched fetched,
         co_await parts_->store.fetch(std::move(uri), std::make_shared<adapter::Watch>()));
  CO_CHECK(co_await thread_.run(release(fetched.adapter.digest)));
  CO_CHECK(first_problem(fetched.report.problems));
  co_return with_warnings({adapter::needed_rank(fetched.report), "sha256:" + fetched.adapter.digest,
                           std::move(fetched.report.notes), std::move(fetched.report.targets)},
                          fetched.report.summary());
}

Task<> AdapterChecker::stop() {
  (void)co_await thread_.run(close());
}

Async<> AdapterChecker::open() {
  adapter::CacheOptions cache{
      .root = cache_dir_, .keep_free_percent = kCheckerFreePercent, .is_swept = true};
  if (const std::string size = env_.get("DYNAMOD_CACHE_SIZE"); !size.empty()) {
    Result<std::uint64_t> bytes = parse_size(size);
    if (!bytes) co_return std::unexpected(std::move(bytes).error().within("DYNAMOD_CACHE_SIZE"));
    cache.bytes_max = *bytes;
  }
  parts_ = std::make_unique<Parts>(
      thread_.executor(), env_,
      adapter::StoreOptions{.cache = std::move(cache), .expected = expected_});
  Result<> opened = parts_->store.open();
  if (!opened) parts_.reset();
  co_return opened;
}

Async<> AdapterChecker::release(std::string digest) {
  co_return parts_->store.cache().release(digest);
}

Async<> AdapterChecker::close() {
  if (parts_) co_await parts_->store.stop();
  parts_.reset();
  co_return Result<>();
}

}  // namespace dynamod::cli
