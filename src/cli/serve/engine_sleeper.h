// Puts the idle engines of `dynamod serve` to sleep, and wakes them, as local/serve/sleep_plan.h
// decides. An engine that fails to do either is restarted.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/async.h"
#include "base/broadcast.h"
#include "http/transport.h"
#include "kinds/graph/graph_component_deployment.h"
#include "kinds/worker/idle_state.h"
#include "kube/pod.h"
#include "kube/runtime/informer.h"
#include "local/serve/serve_manifests.h"
#include "local/up/one_machine.h"
#include "protocol/worker/worker_client.h"

namespace dynamod::cli {

class EngineSleeper {
 public:
  using Say = std::function<void(const std::string& line)>;

  // `doors`, `machine` and `plan` outlive the object.
  EngineSleeper(MachineDoors& doors, OneMachine& machine, const serve::ServePlan& plan, Say say);

  // Runs until it is cancelled.
  [[nodiscard]] Async<> run();

  // Required before destruction.
  Task<> stop();

 private:
  // Takes one step for one pod, if any is due. The step's own patch causes the next review.
  Async<> review();
  Async<> sleep(kube::Pod pod);
  Async<> wake(kube::Pod pod);
  // Returns whether the engine has obeyed. If it has not, its process has been ended.
  Task<bool> order(kube::Pod pod, std::string target, Duration limit, std::string failure);
  // Returns the agent's list once it reports that state of the engine, or after a time limit.
  Task<worker::ListOutcome> await_agent(kube::Pod pod, kinds::SleepState state);
  Async<> unload_deleted_models(kube::Pod pod, std::vector<worker::AdapterReport> kept);
  Async<> mark(kube::Pod pod, kinds::SleepState state);

  MachineDoors& doors_;
  OneMachine& machine_;
  const serve::ServePlan& plan_;
  Say say_;
  std::unique_ptr<http::Transport> transport_;
  // These two only announce changes, because they can lag behind a patch of ours.
  runtime::Informer<kinds::DynamoComponentDeployment> components_;
  runtime::Informer<kube::Pod> pods_;
  std::set<std::string> slept_;  // The pods with these UIDs have slept before.
  bool has_changed_ = true;
  Broadcast changed_;
};

}  // namespace dynamod::cli
