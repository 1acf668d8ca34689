// Everything that is known of a cluster, and the View that follows from it. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kinds/graph/graph_component_deployment.h"
#include "kinds/graph/graph_deployment.h"
#include "kinds/model/dynamo_model.h"
#include "kube/pod.h"
#include "protocol/telemetry/agent_reports.h"
#include "protocol/worker/frontend_api.h"
#include "ui/view/gateway_sample.h"
#include "ui/view/view.h"
#include "ui/view/worker_list.h"

namespace dynamod::view {

// The outcome of the latest request to a pod.
struct Reading {
  enum class State : std::uint8_t {
    kNotAsked,
    kAnswered,
    kRejected,  // the pod answered with an error, as a worker without LoRA does
    kUnreachable,
    kForbidden,  // the user may not port-forward
  };

  State state = State::kNotAsked;
  std::string problem = {};
  std::optional<WorkerList> list = {};     // A worker that answered has one.
  std::deque<GatewaySample> samples = {};  // Only a gateway has these.
  // Only a gateway has it.
  std::optional<telemetry::Activity> activity = {};
  // Only a worker has one, also in state kRejected.
  std::optional<telemetry::EngineReport> engine = {};
  std::optional<WallTime> lacked_batch_slot = {};  // when a report last had such a request
  std::optional<worker::ServedNames> served = {};  // Only a frontend has these.
};

using Readings = std::map<kube::ObjectKey, Reading>;
using Graphs = std::vector<std::shared_ptr<const kinds::DynamoGraphDeployment>>;
using Components = std::vector<std::shared_ptr<const kinds::DynamoComponentDeployment>>;
using Pods = std::vector<std::shared_ptr<const kube::Pod>>;

[[nodiscard]] bool has_api_keys(const kube::Pod& gateway);

// An empty one for a pod that is not asked.
[[nodiscard]] const Reading& reading_of(const Readings& readings, const kube::ObjectKey& pod);

// Objects are sorted by namespace, then name.
struct Observation {
  WallTime time = {};
  Connection connection = {};
  std::vector<std::shared_ptr<const kinds::DynamoModel>> models = {};
  // Absent if pods cannot be listed. The workers are then those that the statuses name.
  std::optional<Pods> workers = {};
  Pods gateways = {};
  Pods weights_pods = {};  // those with managed weights; most are workers too
  std::optional<Traffic> traffic = {};
  CommandStyle commands = {};
  std::optional<Attention> missing_operator = {};
  // Says since when each model has had a change that the operator has not seen. The start of the
  // epoch if it was so when they were first listed.
  std::map<kube::ObjectKey, WallTime> unseen_since = {};
  // The graphs are absent if the user may not list them.
  std::optional<Graphs> graphs = Graphs();
  Pods graph_parts = {};      // These are the graphs' other pods, such as frontends and planners.
  bool has_one_base = false;  // Only the graphs of `workers` matter then.
  // The key is a worker's pod and one of its containers. The value is in bytes.
  std::map<std::pair<kube::ObjectKey, std::string>, std::uint64_t> memory_limits = {};
  // They record which workers are idle, and are absent if the user may not list them.
  std::optional<Components> components = Components();
};

// Takes time linear in the number of objects and copies, apart from sorting.
[[nodiscard]] View build_view(const Observation& observation, const Readings& readings);

}  // namespace dynamod::view
