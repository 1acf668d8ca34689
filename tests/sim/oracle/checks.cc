// Each check leaves out the cases that a correct implementation could not avoid.
#include "sim/oracle/checks.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/seconds.h"
#include "gateway/attempts/attempts.h"
#include "gateway/options.h"
#include "protocol/placement/queue/fair_queue.h"
#include "sim/gateway/batch_routes.h"

namespace dynamod::sim {

namespace {

using namespace std::chrono_literals;

constexpr double kSlowdownMax = 1.1;
// For the first downloads and loads, and for news of a worker to reach the gateways.
constexpr Duration kStartAllowance = 5s;
// A gateway and an agent learn of a pod's deletion within this time.
constexpr Duration kNewsTime = 2s;
// A shorter stay at an agent may be a refusal.
constexpr Duration kStayMin = 3s;
// Besides one for each worker that comes or goes.
constexpr std::size_t kWorkerChangesMax = 3;
// A smaller or shorter backlog says little about how it is shared.
constexpr std::size_t kBacklogMin = 40;
constexpr Duration kBacklogTimeMin = 15s;
constexpr Duration kHeldBackMax = 12s;

// One request on both sides.
struct Traced {
  std::size_t number;
  const Ask& ask;
  const Verdict& bare;
  const Verdict& verdict;
  const RequestHistory& history;

  // Null if no engine has begun it.
  [[nodiscard]] const EngineRun* first_run() const {
    const auto run =
        std::ranges::find_if(history.runs, [](auto& one) { return one.begun.has_value(); });
    return run == history.runs.end() ? nullptr : &*run;
  }
};

std::vector<Traced> trace_all(const Comparison& comparison) {
  static const RequestHistory kNone;
  std::vector<Traced> all;
  for (std::size_t i = 0; i < comparison.workload.asks.size(); ++i) {
    const auto history = comparison.histories.find(request_id(i));
    all.emplace_back(i, comparison.workload.asks[i], comparison.bare.verdicts[i],
                     comparison.job.verdicts[i],
                     history == comparison.histories.end() ? kNone : history->second);
  }
  return all;
}

std::string story_of(const Comparison& comparison, const Traced& one) {
  const auto time = [&](SteadyTime at) { return to_seconds(at - comparison.job.begun); };
  std::string story = fmt::format(
      "{} ({}, {:.0f} s, {} kB{}) sent at {:.1f}", request_id(one.number),
      one.ask.adapter.empty() ? "base" : one.ask.adapter, to_seconds(one.ask.answer),
      one.ask.prompt_bytes / 1000, one.ask.is_streamed ? ", streamed" : "", time(one.verdict.sent));
  for (const AgentArrival& arrival : one.history.arrivals | std::views::take(10))
    story += fmt::format(", at {} {:.1f}", arrival.pod, time(arrival.at));
  for (const EngineRun& run : one.history.runs) {
    if (run.begun) story += fmt::format(", begun on {} {:.1f}", run.pod, time(*run.begun));
  }
  return story + fmt::format(", ended {:.1f}; its gateway had {} requests and {} MB open. {}",
                             time(one.verdict.ended), one.verdict.open_requests,
                             one.verdict.open_bytes / 1'000'000, one.verdict.detail);
}

// Whether its engine had it before the pod was deleted, and was killed with it.
bool outlasts_grace(const Comparison& comparison, const EngineRun& run) {
  const PodEnd& pod = comparison.pods.at(run.pod);
  return !run.is_complete && pod.deleted_at && pod.killed_at && run.ended >= *pod.killed_at &&
         run.arrived <= *pod.deleted_at + kNewsTime;
}

// Whether it ended while the fleet was at zero, or its only worker was being replaced.
bool has_lacked_worker(const Comparison& comparison, const Verdict& verdict) {
  int workers = comparison.workload.workers;
  for (const PlannedEvent& event : comparison.workload.events) {
    const SteadyTime at = comparison.job.begun + event.at;
    if (event.kind == PlannedEvent::Kind::kAddWorker && at + kNewsTime < verdict.ended) ++workers;
    if (event.kind == PlannedEvent::Kind::kDeleteWorker && at <= verdict.ended) --workers;
  }
  return workers <= 0;
}

// The stated limit that a failed request has met, or "".
std::string_view limit_met(const Comparison& comparison, const Traced& one) {
  const gateway::GatewayOptions limits;
  const Verdict& verdict = one.verdict;
  if (verdict.failure.contains("wrong")) return "";
  if (verdict.status == 429 || verdict.status == 503) {
    // One owner may hold seven eighths of the memory.
    if (verdict.open_bytes > limits.body_memory_bytes / 8 * 7) return "--body-memory";
    if (verdict.open_requests > placement::kQueuedRequestsMax) return "the queue's length";
    if (verdict.open_requests > gateway::kHeldRequestsMax && has_lacked_worker(comparison, verdict))
      return "the number of held requests";
  }
  const SteadyTime answered = verdict.first_output.value_or(verdict.ended);
  if (answered - verdict.sent >= limits.answer_limit) return "--answer-limit";
  if (verdict.gateway_deleted_at &&
      verdict.ended - *verdict.gateway_deleted_at >= limits.answer_limit)
    return "the gateway's grace period";
  const auto outlasts = [&](const EngineRun& run) { return outlasts_grace(comparison, run); };
  if (!comparison.workload.promises_all && std::ranges::any_of(one.history.runs, outlasts))
    return "the worker's grace period";
  return "";
}

// The checks of one request return the kind of their breach, or "".
std::string check_answer(const Comparison& comparison, const Traced& one) {
  const std::string& failure = one.verdict.failure;
  if (failure.empty() || !limit_met(comparison, one).empty()) return "";
  const EngineRun* run = one.first_run();
  if (run != nullptr && (one.verdict.gateway_deleted_at || comparison.pods.at(run->pod).deleted_at))
    return "cut by a planned stop with " + failure;
  const bool is_due =
      one.bare.failure.empty() || comparison.workload.promises_all || failure.contains("wrong");
  return is_due ? "failed with " + failure : "";
}

std::string check_runs(const Comparison& comparison, const Traced& one) {
  const auto runs = std::ranges::count_if(one.history.runs, [&](const EngineRun& run) {
    return run.begun && !outlasts_grace(comparison, run);
  });
  return runs > 1 ? "begun in an engine more than once" : "";
}

std::string check_bill(const Comparison& /*comparison*/, const Traced& one) {
  const std::vector<std::string>& lines = one.history.access_lines;
  if (lines.size() > 1) return "logged more than once";
  const bool is_ok = !lines.empty() && lines.front().contains(" result=ok ");
  if (!one.verdict.failure.empty()) return is_ok ? "failed, but logged as ok" : "";
  const bool is_exact = is_ok && text_between(lines.front(), " output_tokens=", ' ') ==
                                     std::to_string(one.ask.tokens());
  return is_exact ? "" : "answered, but not billed for its tokens";
}

// It may return to a worker when the one that it had moved to is deleted. A request that an agent
// had no memory for has stayed at its gateway.
std::string check_moves(const Comparison& comparison, const Traced& one) {
  std::vector<AgentArrival> arrivals = one.history.arrivals;
  std::erase_if(arrivals, [](const AgentArrival& arrival) { return arrival.lacked_memory; });
  std::set<std::string> left;
  std::size_t changes = 0;
  for (std::size_t i = 1; i < arrivals.size(); ++i) {
    const AgentArrival& from = arrivals[i - 1];
    const AgentArrival& to = arrivals[i];
    if (from.pod == to.pod) continue;
    ++changes;
    if (comparison.pods.at(from.pod).deleted_at.value_or(SteadyTime::max()) <= to.at) left.clear();
    if (to.at - from.at < kStayMin) continue;
    if (left.contains(to.pod)) return "moved back to a worker that it had left";
    left.insert(from.pod);
  }
  return changes > kWorkerChangesMax + comparison.workload.events.size()
             ? "sent from worker to worker"
             : "";
}

// Draining a slot for a starved adapter may hold back a request that would delay the slot's
// release. So this concerns only one that would have ended well before another of its adapter, by
// the max_tokens of both, while its engine had sequences to spare and the bare one began it at
// once.
bool is_held_back_in_vain(const Comparison& comparison, const std::vector<Traced>& all,
                          const Traced& one) {
  const EngineRun* own = one.first_run();
  if (own == nullptr || one.ask.adapter.empty() || one.ask.max_tokens != MaxTokens::kExact ||
      one.bare.first_output.value_or(one.bare.ended) - one.bare.sent > 1s)
    return false;
  const SteadyTime since = one.history.arrivals.back().at;
  const SteadyTime due = since + kHeldBackMax;
  if (own->arrived <= due) return false;
  bool keeps_slot = false;
  std::size_t in_engine = 0;
  for (const Traced& other : all) {
    const EngineRun* run = other.first_run();
    if (run == nullptr || run->pod != own->pod || run->arrived > due || run->ended < since)
      continue;
    ++in_engine;
    const SteadyTime begun = run->begun.value_or(due);
    keeps_slot = keeps_slot || (other.ask.adapter == one.ask.adapter &&
                                other.ask.max_tokens == MaxTokens::kExact && begun <= since &&
                                begun + other.ask.answer >= due + (2 * one.ask.answer));
  }
  return keeps_slot && in_engine < comparison.workload.sequences / 2;
}

// The order in which waiting requests start is arbitrary, and decides when the last long answer
// ends. So this is the bare engines' time if any request may be the one that waits longest.
Duration time_in_any_order(const JobResult& bare) {
  Duration wait{};
  Duration end{};
  for (const Verdict& one : bare.verdicts) {
    const Duration waited = one.first_output.value_or(one.sent) - one.sent;
    if (one.failure.empty()) wait = std::max(wait, waited);
    end = std::max(end, one.ended - waited - bare.begun);
  }
  return std::max(bare.took, end + wait);
}

Duration reference_time(const Comparison& comparison) {
  return std::max(time_in_any_order(comparison.bare),
                  time_in_any_order(comparison.bare_handing_back));
}

// It is chance which answers are too long for a grace period, and so have to be repeated.
std::string check_time(const Comparison& comparison, const std::vector<Traced>& all) {
  const auto outlasts = [&](const EngineRun& run) { return outlasts_grace(comparison, run); };
  for (const Traced& one : all) {
    if (std::ranges::any_of(one.history.runs, outlasts)) return "";
  }
  const double limit =
      (kSlowdownMax * to_seconds(reference_time(comparison))) + to_seconds(kStartAllowance);
  if (to_seconds(comparison.job.took) <= limit) return "";
  return fmt::format("the job is too slow: {:.0f} s, and the limit is {:.0f} s",
                     to_seconds(comparison.job.took), limit);
}

// From the last new worker's arrival until three quarters of the backlog have begun, the workers
// that came after the first must begin half of their share of the requests.
std::string check_sharing(const Comparison& comparison, const std::vector<Traced>& all) {
  using enum PlannedEvent::Kind;
  const Workload& workload = comparison.workload;
  const std::size_t total = static_cast<std::size_t>(workload.workers) + workload.count(kAddWorker);
  const auto old = static_cast<std::size_t>(std::max(workload.workers, 1));
  if (total == old || workload.count(kDeleteWorker) > 0) return "";
  const SteadyTime from = comparison.job.begun + workload.events.back().at + kStartAllowance;
  std::vector<std::pair<SteadyTime, std::string>> starts;
  std::vector<SteadyTime> backlog;
  for (const Traced& one : all) {
    const EngineRun* run = one.first_run();
    if (run == nullptr || run->begun < from - kStartAllowance) continue;
    starts.emplace_back(run->begun.value_or(from), run->pod);
    if (one.verdict.sent < from - kStartAllowance && run->begun > from)
      backlog.push_back(starts.back().first);
  }
  if (backlog.size() < kBacklogMin) return "";
  std::ranges::sort(backlog);
  const SteadyTime until = backlog[backlog.size() * 3 / 4];
  if (until - from < kBacklogTimeMin) return "";
  std::erase_if(starts, [until](const auto& start) { return start.first > until; });
  // The names are in the order of the pods' creation.
  const std::string first_new =
      std::prev(comparison.pods.end(), static_cast<std::ptrdiff_t>(total - old))->first;
  const auto taken = static_cast<std::size_t>(
      std::ranges::count_if(starts, [&](const auto& start) { return start.second >= first_new; }));
  if (2 * taken * total >= starts.size() * (total - old)) return "";
  return fmt::format("the backlog is not shared: {} new workers of {} began {} of {} requests",
                     total - old, total, taken, starts.size());
}

}  // namespace

std::string request_id(std::size_t number) {
  return fmt::format("ask-{}", number);
}

std::string summarize(const Comparison& comparison) {
  std::map<std::string, std::size_t> tally;
  std::size_t arrivals = 0;
  std::size_t bare_losses = 0;
  for (const Traced& one : trace_all(comparison)) {
    std::string result = one.verdict.failure.empty() ? "ok" : one.verdict.failure;
    if (const std::string_view limit = limit_met(comparison, one); result != "ok" && !limit.empty())
      result += fmt::format(" (at {})", limit);
    ++tally[result];
    arrivals += one.history.arrivals.size();
    if (!one.bare.failure.empty()) ++bare_losses;
  }
  const double took = to_seconds(comparison.job.took);
  const double bare = to_seconds(comparison.bare.took);
  return fmt::format(
      "{:.0f} s, bare {:.0f} s, ratio {:.2f} ({:.2f} in any order); {}; {} arrivals at agents; the "
      "bare engines lost {}",
      took, bare, took / bare, took / to_seconds(reference_time(comparison)), tally, arrivals,
      bare_losses);
}

std::vector<std::string> find_breaches(const Comparison& comparison) {
  const std::vector<Traced> all = trace_all(comparison);
  std::map<std::string, std::vector<const Traced*>> by_kind;
  for (const Traced& one : all) {
    for (const auto check : {check_answer, check_runs, check_bill, check_moves}) {
      if (const std::string kind = check(comparison, one); !kind.empty())
        by_kind[kind].push_back(&one);
    }
    if (is_held_back_in_vain(comparison, all, one))
      by_kind["held back although that frees no batch slot"].push_back(&one);
  }
  std::vector<std::string> breaches{check_time(comparison, all), check_sharing(comparison, all)};
  std::erase(breaches, "");
  for (const auto& [kind, requests] : by_kind) {
    breaches.push_back(fmt::format("{} requests {}, such as {}", requests.size(), kind,
                                   story_of(comparison, *requests.front())));
  }
  return breaches;
}

}  // namespace dynamod::sim
