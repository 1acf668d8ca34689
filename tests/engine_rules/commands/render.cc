// Renders workers as the operator does. Each line of standard input is a JSON object with a
// worker's `podTemplate`, optionally `nodes`, and optionally engine `flags` to look up. Each line
// of output has the engine's containers, the warning, our count of ranks, and the flags' options.
#include <iostream>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/result.h"
#include "controllers/graph/multinode/group_templates.h"
#include "controllers/graph/render/engine.h"
#include "controllers/graph/render/pod_template.h"
#include "kinds/graph/graph_component_deployment.h"
#include "kinds/graph/pod_template.h"
#include "protocol/engines/startup_rules.h"

namespace dynamod::controllers::graph {
namespace {

Result<json::array> engine_containers(const kinds::DynamoComponentDeployment& worker) {
  const auto engine_in = [](const json::object& pod) {
    return array_at(pod, "spec.containers").at(0);
  };
  const Place place = place_of(worker);
  TRY(const json::object pod, render_pod_template(worker, place, component_labels(worker, place),
                                                  {.agent_image = "dynamod:1"}));
  if (!worker.spec.multinode) return json::array(1, engine_in(pod));
  TRY(const GroupTemplates group, render_group_templates(worker.spec, pod));
  return json::array{engine_in(group.leader), engine_in(group.follower)};
}

json::object rendered(const json::object& question) {
  kinds::DynamoComponentDeployment worker;
  worker.metadata = {.name = "w", .ns = "team"};
  worker.spec.name = "Worker";
  worker.spec.type = "worker";
  worker.spec.model_ref = kinds::ModelRef{.name = "m"};
  worker.spec.pod_template = question.at("podTemplate");
  if (const json::value* nodes = question.if_contains("nodes"))
    worker.spec.multinode.emplace().node_count = nodes->to_number<int>();
  const engines::CommandLine line = engines::read_command_line(
      kinds::main_container(worker.spec.pod_template), engines::EngineKind::kVllm);
  json::object options;
  for (const std::string& flag : texts_in(question, "flags")) {
    if (const auto option = engines::option_named(flag, line.engine))
      options[flag] = static_cast<int>(*option);
  }
  (void)complete_worker(worker.spec, "");
  const Result<json::array> containers = engine_containers(worker);
  return {{"containers", containers.value_or(json::array{})},
          {"warning", containers ? review_worker(worker.spec, "").value_or(Addition{}).message
                                 : containers.error().message},
          {"ranks", engines::rank_counts(line.options).total().value_or(0)},
          {"options", options}};
}

}  // namespace
}  // namespace dynamod::controllers::graph

int main() {
  for (std::string line; std::getline(std::cin, line);) {
    const auto question = dynamod::base::decode_json(line).value();
    fmt::print("{}\n", dynamod::base::encode_json(
                           dynamod::controllers::graph::rendered(question.as_object())));
  }
}
