// When a probe is asked, and how many answers make a verdict.
#include "local/node/pod_probes.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace dynamod::node {

namespace {

constexpr Duration kSoonFirst = std::chrono::milliseconds(50);
constexpr Duration kQuietStart = std::chrono::minutes(4);
constexpr Duration kSoonMax = std::chrono::seconds(1);
constexpr Duration kStartedPeriod = std::chrono::milliseconds(100);

}  // namespace

void PodProbes::start(std::size_t container, const ContainerSpec& spec, const ProbeTarget& target,
                      SteadyTime started_at) {
  for (const ProbeKind kind : {ProbeKind::kStartup, ProbeKind::kLiveness, ProbeKind::kReadiness}) {
    const auto& probe = spec.probe(kind);
    if (!probe || (kind == ProbeKind::kStartup && callbacks_.started(container))) continue;
    tasks_.spawn(fmt::format("{} probe of {}", to_string(kind), spec.name),
                 run(container, kind, *probe, target, started_at));
  }
}

Async<> PodProbes::run(std::size_t container, ProbeKind kind, Probe probe, ProbeTarget target,
                       SteadyTime started_at) {
  SteadyTime due = started_at + probe.initial_delay;
  co_await clock_.sleep_until(due);
  // Until it has succeeded once it is also asked in between, so that a program which takes a moment
  // to listen does not wait for a long period. There only a success counts.
  bool succeeded = kind == ProbeKind::kLiveness;
  Duration soon = kSoonFirst;
  bool has_passed = false;
  int successes = 0;
  int failures = 0;
  while (callbacks_.running(container, target.run_id)) {
    if (kind != ProbeKind::kStartup && !callbacks_.started(container)) {
      // Looked at more often than it is asked, for the same reason.
      co_await clock_.sleep_for(kStartedPeriod);
      continue;
    }
    const SteadyTime now = clock_.now();
    const bool between = now < due;
    const ProbeAnswer answer = co_await prober_.ask(probe.handler, target, probe.timeout);
    if (!callbacks_.running(container, target.run_id)) break;
    succeeded = succeeded || answer.success;
    if (!between) due = now + probe.period;
    if (!between || answer.success) {
      successes = answer.success ? successes + 1 : 0;
      failures = answer.success ? 0 : failures + 1;
      has_passed = has_passed || answer.success;
      // Every program needs time to listen, and that deserves no warning.
      const bool is_starting = !has_passed && now - started_at < kQuietStart &&
                               (kind == ProbeKind::kReadiness || failures < probe.failures);
      if (!answer.success && !is_starting) callbacks_.failed(container, kind, answer.output);
      if (successes == probe.successes || failures == probe.failures) {
        callbacks_.decided({container, target.run_id, kind, answer.success});
        // A container that must go is not asked again; neither is one that has started.
        if (kind == ProbeKind::kStartup || (kind == ProbeKind::kLiveness && !answer.success)) break;
      }
    }
    co_await clock_.sleep_until(succeeded ? due : std::min(due, clock_.now() + soon));
    soon = std::min(2 * soon, kSoonMax);
  }
  co_return Result<>{};
}

}  // namespace dynamod::node
