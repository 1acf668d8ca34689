// One running `dynamod up`, `demo` or `serve`: a machine with the objects that were applied to it.
// It prints nothing; InstanceScreen shows it.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/broadcast.h"
#include "base/interruptible.h"
#include "kube/client/manifest_apply.h"
#include "local/manifests/manifest_objects.h"
#include "local/up/one_machine.h"
#include "local/up/remembered_flags.h"
#include "ui/readiness.h"

namespace dynamod::cli {

// All of this is settled before anything starts.
struct InstancePlan {
  UpOptions options;  // The remembered flags are in place.
  local::Manifests manifests = {};
  RememberedFlags flags = {};  // These are stored once the machine has started with them.
  std::string reused_flags = {};
};

// A user's pod may crash until what it needs is there. The pods of `demo` and `serve` never should,
// and kFail also ends the wait for an engine that the node keeps refusing to start.
enum class OnCrashLoop : std::uint8_t { kWait, kFail };
enum class WaitEnd : std::uint8_t { kReady, kFailed, kCrashLoop, kEngineRefused, kTimeout };

class Instance {
 public:
  Instance(MachineDoors& machine_doors, InstancePlan settled);

  // Runs `work`. A stop signal cancels it without an error, but never in the middle of start().
  [[nodiscard]] Async<> until_signal(Async<> work);
  [[nodiscard]] Async<> start();
  // This is due in every case. The error names the pods that still run.
  [[nodiscard]] Async<> stop();

  // Keeps a service that the pods need, and stops it after them.
  template <class Service, class... Arguments>
  Service& own(Arguments&&... arguments) {
    const auto service = std::make_shared<Service>(std::forward<Arguments>(arguments)...);
    stop_service_ = [service] { return service->stop(); };
    return *service;
  }

  // The following methods need start().
  [[nodiscard]] Async<client::AppliedManifest> apply(local::Manifest manifest);
  // Waits for awaited(). Only if is_unattended() does it give up on a model or at --ready-timeout.
  [[nodiscard]] Task<WaitEnd> until_ready(OnCrashLoop on_crash_loop);
  // Gives the models of earlier runs time to load, and returns them.
  [[nodiscard]] Task<ObjectKeys> await_stored_models();
  // Returns what was applied and, if is_unattended(), the workloads of earlier runs.
  [[nodiscard]] ObjectKeys awaited() const;

  [[nodiscard]] const ObjectWatch& watch() const { return *watch_; }

  [[nodiscard]] bool is_unattended() const {
    return plan.options.exit_when_ready || plan.options.detach;
  }

  MachineDoors& doors;
  InstancePlan plan;
  OneMachine machine;
  Broadcast changed;

 private:
  Async<> interrupt_at_signal();

  std::unique_ptr<ObjectWatch> watch_;
  ObjectKeys applied_;
  client::KindLookup kinds_;
  std::function<Task<>()> stop_service_;
  std::shared_ptr<Interruption> stopping_ = std::make_shared<Interruption>();
  TaskGroup tasks_;
};

}  // namespace dynamod::cli
