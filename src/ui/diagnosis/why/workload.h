// The object that a user edits to change a pod, and the commands that edit it. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "kinds/names.h"
#include "kube/documents.h"
#include "kube/metadata.h"
#include "protocol/engines/command_line.h"
#include "ui/diagnosis/documents.h"
#include "ui/shell_command.h"
#include "ui/workload_types.h"

namespace dynamod::diagnosis {

using ui::kComponents;
using ui::kGraphs;
using ui::kWorkloadTypes;

inline constexpr kube::ResourceType kCoreEvents{"", "v1", "events", "Event"};

// A component of a graph, or a component deployment, Deployment or StatefulSet that no graph owns.
struct Workload {
  std::string kind = {};
  std::string name = {};
  std::string component = {};  // Only a graph's workload has one.
  std::string type = {};       // the component's
  std::string pointer = {};    // JSON pointer to the object with `replicas`
  json::object pod_template = {};
  kube::Labels selector = {};
  std::string base_model = {};
  std::string base_hash = {};
  std::int64_t replicas = 1;
  bool has_scaling_adapter = false;
  bool has_gateway = false;
  std::string problem_reason = {};  // It is the condition's reason, if the workload is not ready.
  std::string problem = {};

  [[nodiscard]] bool is_graph() const { return kind == kGraphs.kind; }

  [[nodiscard]] bool is_dynamo_kind() const { return is_graph() || kind == kComponents.kind; }

  // Returns the name for kubectl, such as "dynamographdeployment/my-graph".
  [[nodiscard]] std::string resource() const;
  // Returns the name for messages, such as "component Worker of graph my-graph".
  [[nodiscard]] std::string title() const;
  // The container `main`, else the first that is not an agent; empty if there is none.
  [[nodiscard]] const json::object& engine() const;
};

[[nodiscard]] std::vector<Workload> read_workloads(const Documents& documents);
// Null if none controls the pod.
[[nodiscard]] const Workload* workload_of(const std::vector<Workload>& workloads,
                                          const kube::ObjectMeta& pod);

[[nodiscard]] engines::CommandLine engine_command_line(const json::object& container);

[[nodiscard]] std::string scale_command(const Workload& workload, std::int64_t replicas,
                                        const ui::ShellCommands& commands);

// A JSON patch of one container. It repeats none of the container's values, which may be secret.
class WorkloadPatch {
 public:
  // `workload` outlives the patch.
  WorkloadPatch(const Workload& workload, std::string_view container);

  void set_base_model(const std::string& name);
  void set_variable(std::string_view name, std::string_view value);
  void add_variables_from(const std::string& secret);
  void set_limit(std::string_view resource, const std::string& amount);
  // `value` is "" for a switch.
  void set_flag(engines::Option option, const std::string& flag, const std::string& value);

  // False if the template lacks the container, or a flag cannot be set because a script starts it.
  [[nodiscard]] bool is_possible() const { return is_possible_; }

  [[nodiscard]] std::string command(const ui::ShellCommands& commands) const;

 private:
  void add_operation(std::string_view operation, std::string path, json::value value);
  void append(const std::string& list, json::value element);

  const Workload& workload_;
  std::string pointer_;     // The JSON pointer to the container.
  json::object container_;  // It reflects the operations so far.
  json::array operations_;
  bool is_possible_ = false;
};

}  // namespace dynamod::diagnosis
