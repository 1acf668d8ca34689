// Asks workers and frontends for their lists, and gateways for their metrics and activity, each pod
// on its own schedule.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "base/context.h"
#include "base/notifier.h"
#include "base/task_group.h"
#include "ui/view/observation.h"
#include "ui/view/observer.h"

namespace dynamod::view {

// Returns the metrics port of the operator's or a gateway's pod.
[[nodiscard]] std::uint16_t metrics_port(const kube::Pod& pod);

struct PollTarget {
  enum class Kind : std::uint8_t { kWorker, kGateway, kFrontend };

  Kind kind = Kind::kWorker;
  std::uint16_t port = 0;
  std::string uid = {};
  bool is_ready = false;  // a change makes the pod due at once

  friend bool operator==(const PollTarget&, const PollTarget&) = default;
};

// A pod has at most one request at a time, and requests start at a limited rate instead of waiting
// for each other. So a pod that hangs delays no other.
class Poller {
 public:
  // `on_change` is called after a reading has changed.
  Poller(Context context, PodTransports transports, std::function<void()> on_change);

  void start();

  Task<> stop() { return tasks_.stop(); }

  // Nothing removes the pod and its reading.
  void set_target(const kube::ObjectKey& pod, std::optional<PollTarget> target);
  // Asks a worker soon, because it is loading an adapter.
  void hurry(const kube::ObjectKey& pod);
  // No request starts while it is inactive. Readings are dropped after a long pause.
  void set_active(bool is_active);

  // There is one for each target.
  [[nodiscard]] const Readings& readings() const { return readings_; }

 private:
  struct Schedule {
    PollTarget target = {};
    SteadyTime due = {};
    SteadyTime asked = {};  // when the last request started
    bool is_running = false;
    bool is_hurried = false;
  };

  struct PodAnswer {
    Result<std::string> body;  // an error for a status other than 200
    std::optional<telemetry::EngineReport> engine = {};
    std::optional<std::string> activity = {};
  };

  Async<> run();
  void start_due_requests();
  Async<> poll(kube::ObjectKey pod, PollTarget target);
  Async<PodAnswer> fetch(kube::ObjectKey pod, PollTarget target);
  Async<PodAnswer> get(kube::ObjectKey pod, PollTarget target, std::string path);
  // Returns whether the reading has changed.
  bool record(Reading& reading, PollTarget::Kind kind, const PodAnswer& answer);
  void forbid_namespace(const std::string& ns);
  [[nodiscard]] Duration pause_after(const Schedule& schedule, const Reading& reading) const;

  Context context_;
  PodTransports transports_;
  std::function<void()> on_change_;
  std::map<kube::ObjectKey, Schedule> schedules_;
  Readings readings_;
  TextPool texts_;
  std::optional<SteadyTime> paused_at_;  // absent while it is active
  Notifier resumed_;
  TaskGroup tasks_;
};

}  // namespace dynamod::view
