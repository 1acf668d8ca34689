// Progress is measured on disk, which works for every tool and needs no parsing of its output.
#include "local/runtimes/tool_runner.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "protocol/lora/worker_text.h"

namespace dynamod::local {

namespace {

constexpr Duration kToolLimit = std::chrono::hours(12);  // 9 GB at 2 Mbit/s
constexpr Duration kMeasurePeriod = std::chrono::seconds(1);
constexpr int kIdlePerWalk = 5;  // a runtime has 60,000 files; counting them must not slow the tool
constexpr std::size_t kCauseBytesMax = 1200;

// The last whole lines of `errors`: tools print the cause last.
std::string cause_in(std::string_view errors) {
  if (errors.size() > kCauseBytesMax) {
    const std::size_t line = errors.find('\n', errors.size() - kCauseBytesMax);
    if (line < errors.size() - 1) errors.remove_prefix(line + 1);
  }
  return lora::worker_text(errors, "", kCauseBytesMax);
}

// Measures a directory periodically, from its construction until it is destroyed.
class DirectoryGauge {
 public:
  DirectoryGauge(const ToolRunner::Services& services, Download download)
      : state_(std::make_shared<State>(services, std::move(download))) {
    schedule(state_, kMeasurePeriod);
  }

  DirectoryGauge(const DirectoryGauge&) = delete;
  DirectoryGauge& operator=(const DirectoryGauge&) = delete;

  ~DirectoryGauge() {
    state_->stopped = true;
    state_->services.clock.cancel(state_->timer);
  }

 private:
  struct State {
    ToolRunner::Services services;
    Download download;
    Clock::TimerId timer = 0;
    std::uint64_t size_bytes = 0;
    bool stopped = false;
  };

  static void schedule(const std::shared_ptr<State>& state, Duration delay) {
    Clock& clock = state->services.clock;
    state->timer = clock.at(clock.now() + delay, [state] { measure(state); });
  }

  static void measure(const std::shared_ptr<State>& state) {
    // A walk ends early if the tool renames a directory under it, so only growth counts.
    auto walk = [state] {
      const std::uint64_t found = state->services.folders.size_bytes(state->download.directory);
      state->size_bytes = std::max(state->size_bytes, found);
    };
    auto report = [state, started = state->services.clock.now()] {
      if (state->stopped) return;
      const std::uint64_t unfinished_max = state->download.size_bytes / 100 * 99;
      state->services.observer.progress(state->download,
                                        std::min(state->size_bytes, unfinished_max));
      const Duration spent = state->services.clock.now() - started;
      schedule(state, std::max(kMeasurePeriod, spent * kIdlePerWalk));
    };
    state->services.offload.run(std::move(walk), std::move(report));
  }

  std::shared_ptr<State> state_;
};

}  // namespace

Async<> ToolRunner::run(std::vector<std::string> arguments) {
  const std::string program = arguments.front().substr(arguments.front().rfind('/') + 1);
  Command command{
      .arguments = std::move(arguments), .environment = services_.env.all(), .limit = kToolLimit};
  CO_TRY(const Exited exited, co_await services_.processes.run(std::move(command)));
  if (exited.code == 0) co_return Result<>();
  co_return fail(Error::Kind::kUnavailable,
                 fmt::format("{} failed with status {}: {}", program, exited.code,
                             cause_in(exited.errors.empty() ? exited.output : exited.errors)));
}

Async<> ToolRunner::download(std::vector<std::string> arguments, Download download) {
  services_.observer.progress(download, 0);
  const DirectoryGauge gauge(services_, download);
  CO_CHECK(co_await run(std::move(arguments)));
  services_.observer.progress(download, download.size_bytes);
  co_return Result<>();
}

}  // namespace dynamod::local
