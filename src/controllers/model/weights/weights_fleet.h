// Sends orders to the agents of the pods that name one base DynamoModel, and collects their
// reports. Each pod has a task that repeats one call, so a silent pod delays no other. Orders and
// reports are complete, so either side can restart without losing state.
//
// Just before an order is sent, a weights::FileBoard (protocol/weights/assignment.h) adds where to
// get each missing file. Workers that can copy from each other thus share the reading of the
// source.
//
// A new pod therefore needs the operator, while a restarted container needs neither the operator
// nor the source. Workers copy only from those with the same ServiceAccount, so each account costs
// the source one download.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "base/broadcast.h"
#include "base/context.h"
#include "base/task_group.h"
#include "controllers/model/weights/weights_plan.h"
#include "protocol/weights/assignment.h"
#include "protocol/worker/worker_client.h"

namespace dynamod::controllers::model {

// When every call to a worker has failed for this long, its report is dropped and its files are
// assigned to others. A call that hangs fails only at the WorkerClient's timeout. An agent that
// lacks the route is reported as AgentRequired at once.
inline constexpr Duration kWeightsSilenceLimit = std::chrono::seconds(10);

class WeightsFleet : public std::enable_shared_from_this<WeightsFleet> {
 public:
  // The services must outlive the fleet's tasks.
  struct Services : Context {
    worker::WorkerClient& workers;
    TaskGroup& tasks;
    std::function<void()> on_news;  // Called when a report has changed or a call has failed.
    // Returns whether the pod, given as NAMESPACE/NAME/UID, has ended or no longer exists.
    std::function<bool(const std::string& pod)> has_ended;
  };

  // Workers exchange files only if they have the same ServiceAccount, model UID and number of
  // files. The first matters because an agent accepts only tokens of its own ServiceAccount. A
  // worker without Report::can_copy joins no board.
  using BoardKey = std::tuple<std::string, std::string, std::size_t>;

  // One pod, and the state of the calls to its agent.
  struct Member {
    std::shared_ptr<const kube::Pod> pod;
    std::optional<Url> address = {};  // set once the agent's container has started
    std::string origin = {};          // `address` as text
    std::optional<WeightsWorkerPlan> plan = {};
    std::string source_hash = {};  // the WeightsPlan::source_hash of `plan`
    WeightsWorkerView view = {};
    std::string files = {};  // the reported state of each file, plus the last order's claims
    bool is_asked = false;   // at least one call has returned or failed
    SteadyTime heard_at = {};
    // While calls fail, this is when the first of them was sent.
    std::optional<SteadyTime> failing_since = {};
    std::uint32_t repeats = 0;  // Counts the calls since the order or the agent changed.
    bool is_gone = false;
    bool is_due = false;
    Broadcast woken = {};
    std::optional<BoardKey> board = {};
    weights::ReaderPace pace = {};
    // The number of callable members before this one. It staggers their listings of the source.
    std::uint32_t rank = 0;
  };

  explicit WeightsFleet(Services services) : services_(std::move(services)) {}

  // Adds, updates and removes members. `port` is that of --worker-port.
  void set_pods(const std::vector<std::shared_ptr<const kube::Pod>>& pods,
                std::optional<std::uint16_t> port);
  // Sets each member's order, and sends changed ones without a pause. plan.workers must be parallel
  // to members(). A member is not called before it has an order.
  void set_plan(const WeightsPlan& plan);

  // Returns the members by pod name.
  [[nodiscard]] const std::map<std::string, std::shared_ptr<Member>>& members() const {
    return members_;
  }

  // Returns whether, at the last set_pods(), every callable member had answered or failed once.
  [[nodiscard]] bool has_asked_all() const { return has_asked_all_; }

 private:
  static Async<> keep_ordering(std::shared_ptr<WeightsFleet> self, std::shared_ptr<Member> member);
  Task<> send_order(std::shared_ptr<Member> member);
  void add_origins(Member& member, weights::Order& order);
  // Sets the member's files, also on its board.
  void post(Member& member, std::string files);
  void count_members();
  void note_silence(Member& member, const Error& error, SteadyTime sent_at);
  [[nodiscard]] Duration pause_of(const Member& member) const;

  Services services_;
  std::map<std::string, std::shared_ptr<Member>> members_;
  std::map<BoardKey, weights::FileBoard> boards_;
  // set_pods() counts these, so that no order has to walk the members.
  std::ptrdiff_t starting_ = 0;
  double best_rate_ = 0;
  bool has_asked_all_ = false;
};

}  // namespace dynamod::controllers::model
