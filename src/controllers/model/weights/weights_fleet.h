// The pods that name one base DynamoModel, and the calls to their agents. Each pod has a task of
// its own, so a silent one delays no other. Nothing here is lost in a restart: the agents report it
// again.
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

// After so long without an answer, a worker's files are assigned to others.
inline constexpr Duration kWeightsSilenceLimit = std::chrono::seconds(10);

class WeightsFleet : public std::enable_shared_from_this<WeightsFleet> {
 public:
  // All outlive the fleet's tasks.
  struct Services : Context {
    worker::WorkerClient& workers;
    TaskGroup& tasks;
    std::function<void()> on_news;
    std::function<bool(const std::string& pod)> has_ended;  // It takes a weights::Order::pod.
  };

  // Agents accept only the token of their own ServiceAccount. So workers exchange files if they
  // agree in that, in the model's UID and in the number of files.
  using BoardKey = std::tuple<std::string, std::string, std::size_t>;

  struct Member {
    std::shared_ptr<const kube::Pod> pod;
    std::optional<Url> address = {};  // once its agent's container has started
    std::string origin = {};          // the same as text
    std::optional<WeightsWorkerPlan> plan = {};
    std::string source_hash = {};  // of that plan
    WeightsWorkerView view = {};
    std::string files = {};  // as reported, with the claims of the order that is on its way
    bool is_asked = false;   // a call has ended
    SteadyTime heard_at = {};
    bool is_gone = false;
    bool is_due = false;
    Broadcast woken = {};
    std::optional<BoardKey> board = {};
    weights::ReaderPace pace = {};
    std::uint32_t rank = 0;  // This many members before it can be called.
  };

  explicit WeightsFleet(Services services) : services_(std::move(services)) {}

  // Adds, updates and removes members. `port` is that of --worker-port.
  void set_pods(const std::vector<std::shared_ptr<const kube::Pod>>& pods,
                std::optional<std::uint16_t> port);
  // The members' next orders, in their order. Nothing is sent to a member before its first one.
  void set_plan(const WeightsPlan& plan);

  // By pod name.
  [[nodiscard]] const std::map<std::string, std::shared_ptr<Member>>& members() const {
    return members_;
  }

  // Whether each member that can be called has answered or failed once.
  [[nodiscard]] bool has_asked_all() const { return has_asked_all_; }

 private:
  static Async<> keep_ordering(std::shared_ptr<WeightsFleet> self, std::shared_ptr<Member> member);
  Task<> send_order(std::shared_ptr<Member> member);
  void add_origins(Member& member, weights::Order& order);
  // Sets the member's files, also on its board.
  void post(Member& member, std::string files);
  void count_members();
  void note_silence(Member& member, const Error& error);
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
