// A discrete-event simulation of a fleet under one routing policy. Reads requests from standard
// input, one "ARRIVAL ADAPTER DURATION" in seconds for each line, in order of arrival. Prints what
// the second half of them met, as JSON.
#include <algorithm>
#include <chrono>
#include <iostream>
#include <queue>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "bench/benchlib/program.h"
#include "bench/placement/fleet/policies.h"

namespace dynamod::bench {

namespace {

struct SimOptions {
  std::string policy = "dynamod";
  std::size_t workers = 200;
  std::size_t gateways = 1;
  placement::Slots slots = {.host = 32, .batch = 8};
  double load_seconds = 0.1;
};

struct Arrival {
  double time = 0;
  AdapterId adapter = 0;
  double duration = 0;
};

struct Event {
  enum class Kind : std::uint8_t { kLoaded, kCopied, kAnswered, kReport };

  double time = 0;
  Kind kind = Kind::kReport;
  std::size_t worker = 0;
  std::size_t request = 0;

  friend auto operator<=>(const Event&, const Event&) = default;
};

struct Tally {
  std::vector<std::uint32_t> requests_met;  // on its worker, by each measured request
  double loads = 0;
  double misses = 0;  // including requests that joined a load
  double full_batches = 0;
  double fleet_requests = 0;  // in flight, summed over the arrivals
  Duration routing_time{};
};

SteadyTime time_of(double since_start) {
  return SteadyTime(std::chrono::round<Duration>(std::chrono::duration<double>(since_start)));
}

class Simulation {
 public:
  Simulation(const SimOptions& options, std::vector<Arrival> arrivals)
      : arrivals_(std::move(arrivals)),
        workers_(options.workers, SimulatedWorker(options.slots, options.load_seconds)),
        has_report_due_(options.workers) {
    if (options.policy == "blind") policy_ = make_blind(workers_);
    if (options.policy == "bounded-hash") policy_ = make_bounded_hash(workers_);
    if (options.policy == "dynamod") policy_ = make_gateways(options.workers, options.gateways);
  }

  json::value run() {
    for (std::size_t worker = 0; worker < workers_.size(); ++worker) report(worker, 0);
    for (std::size_t request = 0; request < arrivals_.size(); ++request) {
      while (!events_.empty() && events_.top().time <= arrivals_[request].time) {
        const Event event = events_.top();
        events_.pop();
        handle(event);
      }
      arrive(request);
    }
    return summary();
  }

 private:
  void arrive(std::size_t request) {
    const auto [now, adapter, duration] = arrivals_[request];
    const auto started = std::chrono::steady_clock::now();
    const auto [worker, background_copy] = policy_->route(request, adapter, time_of(now));
    const Duration routing_time = std::chrono::steady_clock::now() - started;
    const Admission admission = workers_[worker].admit(adapter, now);
    const double start = std::max(now, admission.ready_at);
    events_.push({start + duration, Event::Kind::kAnswered, worker, request});
    if (admission.starts_load) {
      events_.push({start, Event::Kind::kLoaded, worker, request});
      report(worker, now);
    } else {
      report_soon(worker, now);
    }
    if (background_copy) start_copy(*background_copy, request);
    ++in_flight_;
    if (request < arrivals_.size() / 2) return;
    tally_.requests_met.push_back(admission.requests_before);
    tally_.loads += (admission.starts_load ? 1 : 0) + (background_copy ? 1 : 0);
    tally_.misses += admission.starts_load || start > now ? 1 : 0;
    tally_.full_batches += admission.meets_full_batch ? 1 : 0;
    tally_.fleet_requests += in_flight_;
    tally_.routing_time += routing_time;
  }

  // A worker treats it as a request that ends with its load.
  void start_copy(std::size_t worker, std::size_t request) {
    const double now = arrivals_[request].time;
    const Admission admission = workers_[worker].admit(arrivals_[request].adapter, now);
    const double end = std::max(now, admission.ready_at);
    if (admission.starts_load) events_.push({end, Event::Kind::kLoaded, worker, request});
    events_.push({end, Event::Kind::kCopied, worker, request});
    report(worker, now);
  }

  void handle(const Event& event) {
    const AdapterId adapter = arrivals_[event.request].adapter;
    switch (event.kind) {
      case Event::Kind::kLoaded:
        workers_[event.worker].finish_load(adapter);
        report(event.worker, event.time);
        break;
      case Event::Kind::kCopied:
        workers_[event.worker].finish_request(adapter, event.time);
        policy_->finish_copy(event.request, time_of(event.time));
        report_soon(event.worker, event.time);
        break;
      case Event::Kind::kAnswered:
        workers_[event.worker].finish_request(adapter, event.time);
        policy_->finish(event.request, time_of(event.time));
        --in_flight_;
        report_soon(event.worker, event.time);
        break;
      case Event::Kind::kReport:
        has_report_due_[event.worker] = false;
        report(event.worker, event.time);
        break;
    }
  }

  void report(std::size_t worker, double now) {
    policy_->observe(worker, workers_[worker].take_update(), time_of(now));
  }

  // As an agent, a worker reports a change of its copies at once, and one of its counts later.
  void report_soon(std::size_t worker, double now) {
    if (has_report_due_[worker]) return;
    has_report_due_[worker] = true;
    events_.push({now + seconds(placement::kCountsInterval), Event::Kind::kReport, worker});
  }

  json::value summary() {
    std::vector<std::uint32_t>& met = tally_.requests_met;
    std::ranges::sort(met);
    const auto count = static_cast<double>(met.size());
    const double mean_load = tally_.fleet_requests / count / static_cast<double>(workers_.size());
    return {{"misses", tally_.misses / count},
            {"loads", tally_.loads / count},
            {"full_batches", tally_.full_batches / count},
            {"p99_load", met[met.size() * 99 / 100] / mean_load},
            {"routing_seconds", seconds(tally_.routing_time) / count}};
  }

  std::vector<Arrival> arrivals_;
  std::vector<SimulatedWorker> workers_;
  std::vector<bool> has_report_due_;
  std::unique_ptr<Policy> policy_;
  std::priority_queue<Event, std::vector<Event>, std::greater<>> events_;
  std::uint32_t in_flight_ = 0;
  Tally tally_;
};

int run_simulation(int argc, const char* const* argv) {
  SimOptions options;
  CLI::App app("Simulates a fleet under one routing policy.", "fleet_sim");
  app.add_option("--policy", options.policy)
      ->check(CLI::IsMember({"blind", "bounded-hash", "dynamod"}));
  app.add_option("--workers", options.workers)->check(CLI::PositiveNumber);
  app.add_option("--gateways", options.gateways)->check(CLI::PositiveNumber);
  app.add_option("--host-slots", options.slots.host)->check(CLI::PositiveNumber);
  app.add_option("--batch-slots", options.slots.batch)->check(CLI::PositiveNumber);
  app.add_option("--load-seconds", options.load_seconds)->check(CLI::NonNegativeNumber);
  CLI11_PARSE(app, argc, argv);
  std::ios::sync_with_stdio(false);
  std::vector<Arrival> arrivals;
  for (Arrival next; std::cin >> next.time >> next.adapter >> next.duration;) {
    arrivals.push_back(next);
  }
  if (arrivals.empty() || !std::cin.eof()) {
    std::cerr << "line " << arrivals.size() + 1 << " is not ARRIVAL ADAPTER DURATION\n";
    return 1;
  }
  print_json(Simulation(options, std::move(arrivals)).run());
  return 0;
}

}  // namespace

}  // namespace dynamod::bench

int main(int argc, char** argv) {
  return dynamod::bench::run_simulation(argc, argv);
}
