// Collects the evidence for judge.h and acts on its judgement. An engine that sends output is
// asked only whether each of its ranks makes progress. An agent beside a Dynamo worker carries no
// requests, and has no monitor.
#pragma once

#include <optional>

#include "agent/agent.h"
#include "agent/engine/metrics/metrics_reader.h"
#include "agent/progress/engine_checks.h"
#include "agent/progress/judge.h"
#include "agent/progress/watched_transport.h"

namespace dynamod::agent {

struct ProgressOptions {
  Url engine = {};
  engines::EngineKind kind = engines::EngineKind::kVllm;
  StallLimits limits = {};
};

class ProgressMonitor {
 public:
  // All outlive the monitor. Both transports lead to the engine, and may be the same.
  struct Services : Context {
    Agent& agent;
    http::Transport& carried;  // It sends the carrier's requests.
    http::Transport& keyed;    // It sends the monitor's own requests, and adds the engine's key.
    engine::MetricsReader& engine_metrics;
  };

  ProgressMonitor(const Services& services, const ProgressOptions& options);

  // Call before the agent serves, because it adds a capability.
  void start();

  Task<> stop() { return tasks_.stop(); }

  // Returns the transport that the carrier must use in place of Services::carried.
  [[nodiscard]] http::Transport& transport() { return watched_; }

 private:
  Async<> judge_forever();
  void judge();
  void on_output();
  [[nodiscard]] ProgressEvidence take_evidence();
  [[nodiscard]] EngineWork current_work(bool has_abandoned) const;
  void start_checks();
  [[nodiscard]] bool is_sample_due() const;
  [[nodiscard]] engine::ReadPriority read_priority() const;
  Async<> probe();
  Async<> sample();
  void compare(const engine::MetricsReader::Reading& reading);
  Task<> check_pause();
  void publish(const Judgement& before);
  void log_state() const;

  Services services_;
  Adapters& adapters_;
  StallLimits limits_;
  WatchedTransport watched_;
  EngineChecks checks_;
  Judgement judgement_;
  ProgressEvidence found_;               // probe() and sample() collect it for the next judgement.
  engine::MetricsReader::Reading seen_;  // the last that was compared
  std::optional<worker::EngineCounters> counters_;  // the last since the last output
  worker::Rank stuck_rank_;                         // while there is one, only its progress counts
  SteadyTime output_at_{};
  std::optional<SteadyTime> sampled_at_;     // empty while sample() runs
  std::optional<SteadyTime> probing_since_;  // set while probe() runs
  SteadyTime next_probe_at_{};
  TaskGroup tasks_;
};

}  // namespace dynamod::agent
