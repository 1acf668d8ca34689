// The containers of a worker pod: an engine, and a real agent with versioned names. Processes that
// have ended are kept, because their peers may still hold response bodies.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/gateway/engine_process.h"

namespace dynamod::sim {

class WorkerPod {
 public:
  // Both containers start at once. stop() the pod before it is destroyed.
  WorkerPod(WorkerWorld world, std::string name, std::string ip);
  ~WorkerPod();

  void start_agent();
  void start_engine();
  // SIGKILL. Both do nothing if the process is not running.
  void kill_agent();

  void kill_engine() { engines_.back()->kill(); }

  // Call it right after the construction. The next start of the engine then counts as its first.
  void delay_engine() {
    kill_engine();
    is_engine_delayed_ = true;
  }

  // The preStop hook, then SIGTERM.
  Async<> drain();
  Task<> stop();

  [[nodiscard]] bool has_agent() const;

  [[nodiscard]] bool has_engine() const { return !engine().is_dead(); }

  [[nodiscard]] std::size_t agent_restarts() const { return agents_.size() - 1; }

  [[nodiscard]] std::size_t engine_restarts() const {
    return engines_.size() - (is_engine_delayed_ && engines_.size() > 1 ? 2 : 1);
  }

  [[nodiscard]] const EngineProcess& engine() const { return *engines_.back(); }

  [[nodiscard]] EngineProcess& engine() { return *engines_.back(); }

  [[nodiscard]] Volume& volume() { return volume_; }

  [[nodiscard]] const std::string& name() const { return name_; }

  [[nodiscard]] const std::string& ip() const { return ip_; }

  [[nodiscard]] std::string address() const { return ip_ + ":9090"; }

  [[nodiscard]] std::string engine_address() const { return ip_ + ":8000"; }

  Duration grace;    // terminationGracePeriodSeconds
  std::string hook;  // The path of the preStop hook.
  bool is_prefill = false;
  bool is_reported_ready = false;
  bool is_terminating = false;
  bool is_gone = false;
  std::optional<SteadyTime> deleted_at;
  std::optional<SteadyTime> killed_at;  // if it has outlasted its grace period

 private:
  struct AgentProcess;

  Async<> run_agent(AgentProcess* process);
  Async<> terminate_engine();

  WorkerWorld world_;
  std::string name_;
  std::string ip_;
  Volume volume_;
  bool is_engine_delayed_ = false;
  std::vector<std::unique_ptr<EngineProcess>> engines_;
  std::vector<std::unique_ptr<AgentProcess>> agents_;
  TaskGroup tasks_;
};

}  // namespace dynamod::sim
