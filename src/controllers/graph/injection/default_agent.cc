#include "controllers/graph/injection/default_agent.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/injection/dynamo_port.h"
#include "controllers/graph/multinode/group_pod.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/dynamo_settings.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/graph/pod_template.h"
#include "protocol/engines/command_edit.h"
#include "protocol/engines/command_line.h"
#include "protocol/engines/dynamo_runtime.h"

namespace dynamod::controllers::graph {

namespace {

// A script hides what it starts, so only a command or an engine's own image counts.
bool runs_engine_with_lora(const kinds::Component& worker) {
  const json::object& main = kinds::main_container(worker.pod_template);
  const engines::CommandLine line = engines::read_command_line(main, engines::EngineKind::kVllm);
  constexpr auto kLoraFlag = engines::Option::kEnableLora;
  if (line.form == engines::CommandForm::kScript ||
      (line.options.has(kLoraFlag) && !line.options.is_on(kLoraFlag)))
    return false;
  if (line.launcher == engines::Launcher::kUnnamed) return !line.program && line.has_own_image;
  return line.launcher != engines::Launcher::kDynamo ||
         (literal_env(array_in(main, "env"), engines::kDynamoLoraVariable) != "false" &&
          !engines::dynamo_lacks(runtime_version(worker), engines::Behavior::kRefusesUnknownNames));
}

// The agent needs its own port and the one to which the engine moves. On the host's network, other
// pods may have them.
bool has_room_for_agent(const kinds::Component& worker) {
  const json::object& spec = kinds::template_spec(worker.pod_template);
  const json::object& main = kinds::main_container(worker.pod_template);
  const engines::Options options =
      engines::read_command_line(main, engines::EngineKind::kVllm).options;
  if (options.number(engines::Option::kPort) == engines::kSystemPort ||
      engines::shell_text(main).contains("DYN_SYSTEM_PORT="))
    return false;
  const std::int64_t moved = moved_system_port(main);
  const auto is_needed = [moved](const json::value& port) {
    const std::int64_t number = integer_in(fields_of(port), "containerPort");
    return number == engines::kSystemPort || number == moved;
  };
  const auto is_in_the_way = [&is_needed](const json::value& entry) {
    const json::object& container = fields_of(entry);
    return text_in(container, "name") != kinds::kMainContainer &&
           std::ranges::any_of(array_in(container, "ports"), is_needed);
  };
  return !true_in(spec, "hostNetwork") &&
         std::ranges::none_of(array_in(spec, "containers"), is_in_the_way) &&
         std::ranges::none_of(array_in(spec, "initContainers"), is_in_the_way) &&
         (!worker.multinode || check_group_size(worker.multinode->node_count, "").has_value());
}

}  // namespace

bool leaves_agent_to_default(const kinds::Component& worker) {
  json::object spec = kinds::template_spec(worker.pod_template);
  // A container without a command only gives settings to the agent.
  const json::object* own = find_agent(spec);
  return !has_agent(worker) && (own == nullptr || words_of(*own).empty());
}

std::string opt_out_text(const kinds::Component& worker) {
  return fmt::format(R"(give the graph or the podTemplate of {} the annotation {}: "false")",
                     worker.name, kAgent);
}

std::optional<Addition> add_default_agent(kinds::Component& worker, std::string_view framework) {
  const kube::ObjectMeta pod{.annotations = kinds::template_annotations(worker.pod_template)};
  if (!takes_adapters(worker) || pod.annotation(kAgent) == "false" ||
      !leaves_agent_to_default(worker) || !runs_engine_with_lora(worker) ||
      !has_room_for_agent(worker))
    return std::nullopt;
  set_annotation(worker.pod_template, kAgent, "inject");
  (void)complete_worker(worker, framework);
  return Addition{"AgentInjected",
                  fmt::format("{} takes adapters, so the container {} checks and loads them; to do "
                              "without it, {}",
                              worker.name, kAgentContainer, opt_out_text(worker))};
}

}  // namespace dynamod::controllers::graph
