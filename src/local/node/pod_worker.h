// One pod on this node, from the moment it is assigned here until its object is gone. A loop that
// looks at what is there, decides (pod_plan.h), acts and reports (pod_report.h). It may be stopped
// anywhere: the containers go on, and the next worker finds them.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/broadcast.h"
#include "base/interruptible.h"
#include "base/task_group.h"
#include "local/node/gpu_pool.h"
#include "local/node/launch.h"
#include "local/node/node_services.h"
#include "local/node/pod_plan.h"
#include "local/node/pod_probes.h"
#include "local/node/pod_report.h"
#include "local/node/pod_volumes.h"
#include "local/node/status_writer.h"

namespace dynamod::node {

class PodWorker {
 public:
  // What all workers of a node share; outlives them.
  struct Shared {
    NodeServices& services;
    const NodeOptions& options;
    Prober& prober;
    GpuPool& gpus;
    std::function<void(const std::string& uid)> finished;  // the worker can be removed
    std::function<std::string(const std::string& ns)> service_hosts;
  };

  PodWorker(Shared& shared, PodPtr pod, std::string pod_ip);

  void start();
  // Null: the object is gone.
  void update(PodPtr pod);
  // Services have changed: its containers see other names.
  void refresh_names();
  // Ends its containers as a deletion does, though nobody deletes it: the next node starts them
  // again. Returns when its supervisor has ended; one that is still being created or adopted is
  // left to stop_leftover_pods(), and so is one that does not answer.
  [[nodiscard]] Task<> end();
  [[nodiscard]] Task<> stop();

  [[nodiscard]] const std::string& folder() const { return folder_; }

  [[nodiscard]] const std::string& pod_ip() const { return place_.pod_ip; }

  [[nodiscard]] const PodObject& pod() const { return *pod_; }

  [[nodiscard]] const PodSpec& spec() const { return spec_; }

  // Null: there is no such container.
  [[nodiscard]] const ContainerState* find(std::string_view container) const;

  // Null while nothing runs.
  [[nodiscard]] std::shared_ptr<PodSupervisor> supervisor() const { return supervisor_; }

  // Its status is one of this worker, not of the last.
  [[nodiscard]] bool told() const { return gone_ || status_.begun(); }

  // Returns when something has changed.
  [[nodiscard]] Task<> wait_change() { return changed_.wait(); }

 private:
  // --- the loop ---
  Async<> run();
  Async<> adopt();
  void adopt_container(std::size_t index, const std::vector<shim::RunStatus>& runs);
  void check_deadline();
  void carry_out(const PodPlan& plan);
  void report();
  [[nodiscard]] Task<> conclude();
  Task<bool> is_supervisor_frozen();
  Async<> run_pre_stop(std::size_t index, Duration limit);
  [[nodiscard]] Task<> remove_object();
  [[nodiscard]] Task<> wait(std::uint64_t seen, std::optional<SteadyTime> until);
  void poke();

  // --- containers ---
  Async<> start_container(std::size_t index);
  Async<> try_start(std::size_t index);
  Async<> ensure_supervisor();
  void note_start(std::size_t index, const shim::StartRequest& request, const Result<>& started);
  void put_off(std::size_t index, const LaunchProblem& problem);
  Async<> run_post_start(std::size_t index);
  void begin_run(std::size_t index);
  Async<> stop_container(std::size_t index);
  [[nodiscard]] Task<> end_by(std::size_t index, std::string run_id, SteadyTime deadline);
  Async<> follow_runs(std::shared_ptr<PodSupervisor> supervisor);
  void note_runs();
  void note_end(std::size_t index, const shim::RunStatus& run);
  void note_last_words(std::size_t index);
  void forget_runs();
  void note_loss();
  Async<> keep_volumes();
  void on_probe(const PodProbes::Verdict& verdict);
  [[nodiscard]] PodProbes::Callbacks probe_callbacks();
  [[nodiscard]] ProbeTarget target_of(std::size_t index) const;

  // --- words ---
  enum class Tone : std::uint8_t { kNormal, kWarning };
  void tell(Tone tone, std::string reason, std::string note);
  void report_missing_runtime(const ContainerSpec& container);
  void tell_image(const ContainerSpec& container);
  void fail_pod(std::string reason, std::string message);

  void note_images();

  [[nodiscard]] PodGoal goal() const { return closing_ ? PodGoal::kEnd : facts_.goal; }

  [[nodiscard]] bool deleting() const { return gone_ || pod_->metadata.deleting(); }

  [[nodiscard]] SteadyTime end_deadline() const;

  Shared& shared_;
  NodeServices& services_;
  PodPtr pod_;
  PodSpec spec_;
  PodPlace place_;
  std::string folder_;
  std::vector<ContainerState> states_;
  PodFacts facts_;
  PodVolumes volumes_;
  Launcher launcher_;
  StatusWriter status_;
  std::shared_ptr<PodSupervisor> supervisor_;
  std::vector<shim::RunStatus> runs_;  // what the supervisor said last
  std::optional<SteadyTime> deletion_deadline_;
  std::optional<SteadyTime> active_until_;
  bool gone_ = false;
  bool closing_ = false;  // the node itself ends, not the pod
  std::map<std::size_t, std::shared_ptr<Interruption>> drains_;  // each container's latest
  bool ending_supervisor_ = false;
  bool finished_ = false;
  std::uint64_t version_ = 0;  // of what the loop looks at
  Broadcast changed_;
  TaskGroup tasks_;
  PodProbes probes_;
};

}  // namespace dynamod::node
