// Supervisors in memory, for tests of the node in virtual time. They outlive a node as real ones
// do. What a program does is up to the test.
#pragma once

#include <csignal>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/broadcast.h"
#include "local/node/pod_runtime.h"

namespace dynamod::node {

class FakeRuntime final : public PodRuntime {
 public:
  struct Pod {
    std::vector<shim::RunStatus> runs = {};
    std::vector<shim::StartRequest> starts = {};
    std::vector<int> signals = {};
    bool ignores_term = false;
    bool is_frozen = false;  // the supervisor, as by SIGSTOP
    bool delays_start_answers = false;  // The run is reported before start() returns.
    bool gone = false;
    std::uint64_t version = 1;
    Broadcast changed = {};

    void change() {
      ++version;
      changed.notify_all();
    }
  };

  explicit FakeRuntime(Clock& clock) : clock_(clock) {}

  Async<std::shared_ptr<PodSupervisor>> find(std::string folder) override {
    co_await lag();
    const auto found = pods.find(folder);
    if (found == pods.end() || found->second->gone)
      co_return fail(Error::Kind::kNotFound, "no supervisor");
    co_return std::make_shared<Supervisor>(*this, found->second);
  }

  Async<std::shared_ptr<PodSupervisor>> create(std::string folder) override {
    auto& pod = pods[folder];
    if (!pod || pod->gone) pod = std::make_shared<Pod>();
    co_await lag();
    co_return std::make_shared<Supervisor>(*this, pod);
  }

  // The latest run of the pod's only container ends.
  void exit(Pod& pod, int code) {
    shim::RunStatus& run = pod.runs.back();
    run.running = false;
    run.exit_code = code;
    run.finished_ns = clock_.wall().time_since_epoch().count();
    pod.change();
  }

  // The one pod there is.
  [[nodiscard]] Pod& only() const { return *pods.begin()->second; }

  std::map<std::string, std::shared_ptr<Pod>> pods;  // by folder
  Duration latency = Duration::zero();  // of finding, creating and ending a supervisor

 private:
  Task<> lag() {
    if (latency > Duration::zero()) co_await clock_.sleep_for(latency);
  }

  class Supervisor final : public PodSupervisor {
   public:
    Supervisor(FakeRuntime& runtime, std::shared_ptr<Pod> pod)
        : runtime_(runtime), pod_(std::move(pod)) {}

    Async<std::vector<shim::RunStatus>> next_runs() override {
      while (pod_->is_frozen) co_await pod_->changed.wait();
      while (seen_ == pod_->version && !pod_->gone) co_await pod_->changed.wait();
      if (pod_->gone) co_return fail(Error::Kind::kUnavailable, "gone");
      seen_ = pod_->version;
      co_return pod_->runs;
    }

    Async<> start(shim::StartRequest request) override {
      pod_->starts.push_back(request);
      const std::string& program = request.process.arguments.front();
      if (program == "missing") {
        co_return fail(Error::Kind::kInvalid,
                       "exec: \"missing\": executable file not found in $PATH");
      }
      pod_->runs.push_back({.id = request.id,
                            .name = request.name,
                            .attempt = request.attempt,
                            .running = true,
                            .started_ns = runtime_.clock_.wall().time_since_epoch().count()});
      pod_->change();
      while (pod_->delays_start_answers) co_await pod_->changed.wait();
      co_return Result<>{};
    }

    Async<> signal(std::string run_id, int number) override {
      while (pod_->is_frozen) co_await pod_->changed.wait();
      pod_->signals.push_back(number);
      const bool ends = number == SIGKILL || !pod_->ignores_term;
      if (ends && pod_->runs.back().id == run_id) runtime_.exit(*pod_, 128 + number);
      co_return Result<>{};
    }

    Async<> forget(std::string run_id) override {
      std::erase_if(pod_->runs, [&](const shim::RunStatus& run) { return run.id == run_id; });
      co_return Result<>{};
    }

    Async<> end() override {
      while (pod_->is_frozen) co_await pod_->changed.wait();
      co_await runtime_.lag();
      pod_->gone = true;
      pod_->change();
      co_return Result<>{};
    }

    Async<std::unique_ptr<kube::ExecSession>> exec(shim::ExecRequest /*request*/) override {
      co_return fail(Error::Kind::kUnavailable, "no exec here");
    }

   private:
    FakeRuntime& runtime_;
    std::shared_ptr<Pod> pod_;
    std::uint64_t seen_ = 0;
  };

  Clock& clock_;
};

}  // namespace dynamod::node
