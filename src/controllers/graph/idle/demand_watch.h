// Polls the gateway pods of the graphs that idle, and remembers since when each base model has had
// no request. It stores nothing, so the quiet time starts again with the operator.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/context.h"
#include "base/task_group.h"
#include "controllers/graph/idle/idle_step.h"
#include "protocol/worker/gateway_demand.h"

namespace dynamod::controllers::graph {

class DemandWatch {
 public:
  // `transport` must outlive the object. Call stop() before destroying it. `reconcile` is called
  // with a graph whose stopped workers have a request.
  DemandWatch(const Context& context, http::Transport& transport,
              std::function<void(const kube::ObjectKey&)> reconcile)
      : clock_(context.clock),
        transport_(transport),
        reconcile_(std::move(reconcile)),
        tasks_(context.executor) {}

  // From now on, polls these pods of the graph's gateway and no others, for these base models.
  void follow(const kube::ObjectKey& graph, const kinds::Pods& gateways,
              const std::set<std::string>& bases);

  void forget(const kube::ObjectKey& graph) { graphs_.erase(graph); }

  // Fills in the scene's `demand`, `woken_at` and `now`. The base model must be followed.
  void describe(const kube::ObjectKey& graph, const std::string& base, IdleScene& scene) const;
  // Notes what was decided from that scene. Gateways of stopped workers are polled more often.
  void note_step(const kube::ObjectKey& graph, const std::string& base, const IdleStep& step);

  Task<> stop() { return tasks_.stop(); }

 private:
  // A restarted container gets a new entry, because its counts start again.
  struct Gateway {
    std::uint64_t poller = 0;
    std::string pod = {};
    Url address = {};
    bool gets_requests = false;
    std::optional<worker::GatewayDemand> counts = {};
    SteadyTime answered_for = {};  // The last answer describes this time or a later one.
    std::optional<SteadyTime> failing_since = {};
  };

  struct Base {
    SteadyTime quiet_from = {};
    SteadyTime woken_at = {};
    bool has_had_request = false;
    bool is_idle = false;
  };

  struct Graph {
    std::map<std::string, Gateway> gateways = {};
    std::map<std::string, Base> bases = {};
  };

  Async<> poll(kube::ObjectKey graph, std::string id, std::uint64_t poller);
  // Returns null once that poller is no longer wanted.
  [[nodiscard]] Gateway* find(const kube::ObjectKey& graph, const std::string& id,
                              std::uint64_t poller);
  // Returns whether stopped workers have a request.
  bool note_answer(Graph& graph, Gateway& gateway, worker::GatewayDemand counts);

  Clock& clock_;
  http::Transport& transport_;
  std::function<void(const kube::ObjectKey&)> reconcile_;
  std::map<kube::ObjectKey, Graph> graphs_;
  std::uint64_t pollers_ = 0;
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::graph
