// Follows the sources that have an interval, and reports for each model whether its source is the
// same, changed, gone or unreachable. It only has agents list files; the planner makes the update.
//
// A source is listed once in each interval, or hourly if its model is a folder's and quiet. It is
// also listed when a gateway asks for that, and when idle workers wake. A look that finds nothing
// new causes no reconcile. state/source_watch.h judges the listings, and call_queue.h orders them.
//
// Each model stays with one agent while that works, because the revision of a directory may differ
// between nodes. A source counts as missing only if other agents miss it too.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/context.h"
#include "base/task_group.h"
#include "controllers/model/calls/call_queue.h"
#include "controllers/model/state/source_watch.h"
#include "controllers/model/state/world.h"
#include "protocol/worker/worker_client.h"

namespace dynamod::controllers::model {

inline constexpr Duration kQuietLookPeriod = std::chrono::hours(1);

class Follower {
 public:
  // It is called when observe() would return something else for the model.
  using OnChange = std::function<void(const kube::ObjectKey& model)>;

  // `client` and the context's services outlive the follower. Call stop() before destroying it.
  Follower(const Context& context, worker::WorkerClient& client, OnChange on_change);

  // Sets the agents of a fleet, which is the workers of one base model. Looks wait while it has
  // none.
  void set_workers(const std::string& fleet, const std::vector<WorkerView>& workers);
  void forget_fleet(const std::string& fleet);

  // Starts or continues to follow world.source, which must have an interval. The first look comes
  // at a random time within the period, so that a restart causes no burst of calls.
  [[nodiscard]] SourceLook observe(const std::string& fleet, const ModelWorld& world);
  // Lists the source now, because a worker has found other files there. It ignores unknown models.
  void look_soon(const kube::ObjectKey& model);
  void forget(const kube::ObjectKey& model);

  Task<> stop();

 private:
  struct Followed;
  using FollowedPtr = std::shared_ptr<Followed>;

  // It is void if its model has been queued again or forgotten since.
  struct Ticket {
    std::weak_ptr<Followed> followed;
    std::uint64_t number = 0;
  };

  // The adapters of one folder that were listed last. They show whether its credentials work.
  using Neighbours = std::deque<std::string>;

  struct Agents {
    std::vector<Url> addresses;
    CallQueue<Ticket> queue;
    std::map<std::string, Neighbours> folders;  // The key is Followed::origin.
  };

  using AgentsPtr = std::shared_ptr<Agents>;

  enum class Finding : std::uint8_t { kFiles, kNothing, kSourceFailure, kAgentFailure };

  struct Report {
    Finding finding = Finding::kAgentFailure;
    worker::ResolveOutcome outcome = {};
  };

  AgentsPtr agents_of(const std::string& fleet);
  FollowedPtr add(const std::string& fleet, const ModelWorld& world);
  [[nodiscard]] Duration period_of(const Followed& followed) const;
  [[nodiscard]] SourceLook look_of(const Followed& followed) const;
  void look_at(const FollowedPtr& followed, SteadyTime time);
  void enqueue(const FollowedPtr& followed);
  void start_looks(const AgentsPtr& agents);
  Async<> run_look(CallLane lane, FollowedPtr followed);
  Task<Report> ask_agents(FollowedPtr followed);
  Task<Report> ask_agent(FollowedPtr followed, Url agent);
  Async<worker::ResolveOutcome> list(FollowedPtr followed, Url agent, std::string uri);
  bool record(Followed& followed, const Report& report, SourceWatch::Pace pace);
  [[nodiscard]] SteadyTime next_look(const Followed& followed);

  Context context_;
  worker::WorkerClient& client_;
  OnChange on_change_;
  std::map<std::string, AgentsPtr> fleets_;
  std::map<kube::ObjectKey, FollowedPtr> followed_;
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::model
