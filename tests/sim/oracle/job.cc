// Without a pool, each request has a client of its own.
#include "sim/oracle/job.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/seconds.h"
#include "base/task_group.h"

namespace dynamod::sim {

namespace {

struct RunningJob {
  testing::SimLoop& loop;
  const Workload& workload;
  JobFleet& fleet;
  JobResult result;
  std::size_t taken = 0;
  std::size_t ended = 0;
};

Task<> wait_until(RunningJob* job, Duration time) {
  const Duration left = job->result.begun + time - job->loop.now();
  if (left > Duration::zero()) co_await job->loop.sleep_for(left);
}

Async<> run_client(RunningJob* job) {
  while (job->taken < job->workload.asks.size()) {
    const std::size_t number = job->taken++;
    co_await wait_until(job, job->workload.asks[number].at);
    Verdict* verdict = &job->result.verdicts[number];
    verdict->sent = verdict->ended = job->loop.now();
    co_await job->fleet.ask(number, verdict);
    verdict->ended = job->loop.now();
    ++job->ended;
    if (job->workload.pool == 0) break;
  }
  co_return Result<>();
}

Async<> run_events(RunningJob* job) {
  using enum PlannedEvent::Kind;
  for (const PlannedEvent event : job->workload.events) {
    co_await wait_until(job, event.at);
    if (event.kind == kAddWorker) job->fleet.add_worker();
    if (event.kind == kDeleteWorker) job->fleet.delete_worker();
    if (event.kind == kRollGateways) job->fleet.roll_gateways();
  }
  co_return Result<>();
}

}  // namespace

JobResult run_job(testing::SimLoop& loop, const Workload& workload, JobFleet& fleet,
                  Duration limit) {
  const std::size_t count = workload.asks.size();
  RunningJob job{loop, workload, fleet, {loop.now(), {}, std::vector<Verdict>(count)}};
  TaskGroup tasks(loop.executor());
  tasks.spawn("events", run_events(&job));
  for (std::size_t i = 0; i < (workload.pool > 0 ? workload.pool : count); ++i)
    tasks.spawn("client", run_client(&job));
  (void)loop.run_until([&] { return job.ended == count; }, limit);
  job.result.took = loop.now() - job.result.begun;
  loop.await(tasks.stop());
  return std::move(job.result);
}

std::vector<std::string> Workload::adapters() const {
  std::set<std::string> names;
  for (const Ask& ask : asks) names.insert(ask.adapter);
  names.erase("");
  return {names.begin(), names.end()};
}

std::size_t Workload::count(PlannedEvent::Kind kind) const {
  return static_cast<std::size_t>(std::ranges::count(events, kind, &PlannedEvent::kind));
}

std::string Workload::describe() const {
  const auto [shortest, longest] = std::ranges::minmax(asks, {}, &Ask::answer);
  const auto [smallest, largest] = std::ranges::minmax(asks, {}, &Ask::prompt_bytes);
  std::string line = fmt::format(
      "{} requests ({} streamed) {}, answers {:.0f}-{:.0f} s, prompts {}-{} kB, {} adapters ({} "
      "kept), {} workers ({}/{} slots, {} sequences), {} gateways; {}",
      asks.size(), std::ranges::count(asks, true, &Ask::is_streamed),
      pool > 0 ? fmt::format("from {} clients", pool)
               : fmt::format("within {:.0f} s", to_seconds(asks.back().at)),
      to_seconds(shortest.answer), to_seconds(longest.answer), smallest.prompt_bytes / 1000,
      largest.prompt_bytes / 1000, adapters().size(), kept, workers, slots.batch, slots.host,
      sequences, gateways, summary);
  if (!events.empty()) line += fmt::format(" at {:.0f} s", to_seconds(events.front().at));
  return line;
}

void Workload::roll_workers(Duration at, Duration startup) {
  for (int i = 0; i < workers; ++i, at += startup) {
    events.emplace_back(at, PlannedEvent::Kind::kAddWorker);
    events.emplace_back(at + std::chrono::seconds(2), PlannedEvent::Kind::kDeleteWorker);
  }
}

}  // namespace dynamod::sim
