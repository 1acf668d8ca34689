// Reading and completing the main container of a pod template.
#include "controllers/graph/render/engine.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/injection/cache_volume.h"
#include "controllers/graph/injection/engine_flags.h"
#include "controllers/graph/injection/slot_flags.h"
#include "controllers/graph/multinode/group_templates.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/weights/weights_choice.h"
#include "controllers/graph/weights/weights_engine.h"
#include "kinds/graph/pod_template.h"
#include "kinds/settings/keys.h"
#include "protocol/engines/command_edit.h"
#include "protocol/engines/dynamo_runtime.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::controllers::graph {

namespace {

void append(json::object& container, std::string_view list, json::value value) {
  make_array(container, list).push_back(std::move(value));
}

bool enable_in_env(json::object& container) {
  if (has_env(array_in(container, "env"), engines::kDynamoLoraVariable)) return false;
  append(container, "env", json::object{{"name", engines::kDynamoLoraVariable}, {"value", "true"}});
  return true;
}

std::vector<Addition> complete_stock_worker(kinds::Component& component,
                                            std::string_view framework) {
  std::vector<Addition> additions;
  json::object& main = make_main_container(component.pod_template);
  const std::vector<std::string> args = texts_in(main, "args");
  const bool only_options =
      array_in(main, "command").empty() && !args.empty() && args.front().starts_with('-');
  const bool has_plain_image =
      engines::read_command_line(main, engines::EngineKind::kVllm).has_own_image;
  if (only_options && !framework.empty() && !has_plain_image) {
    const std::string module = fmt::format("dynamo.{}", framework);
    main["command"] = json::array{"python3", "-m", module};
    additions.push_back(
        {"CommandAdded", fmt::format("{} has arguments and no command: it runs python3 -m {}, as "
                                     "backendFramework says",
                                     component.name, module)});
  }
  if (!takes_adapters(component)) return additions;
  std::string added =
      enable_in_env(main) ? fmt::format("{}=true", engines::kDynamoLoraVariable) : "";
  const engines::CommandLine line = engines::read_command_line(main, engines::EngineKind::kVllm);
  if (line.launcher == engines::Launcher::kDynamo) {
    const std::string flags = add_missing_flags(main, line, AdapterServer::kDynamoWorker);
    added += (added.empty() || flags.empty() ? "" : " and ") + flags;
    add_missing_variables(main, engines::read_command_line(main, line.engine),
                          AdapterServer::kDynamoWorker);
  }
  if (added.empty()) return additions;
  additions.push_back(
      {"LoRAEnabled",
       fmt::format("{} has a modelRef, so adapters may be loaded on it: it gets {} (the annotation "
                   "{}: \"false\" on it turns that off)",
                   component.name, added, kLora)});
  return additions;
}

std::vector<Addition> complete_for_role(kinds::Component& component, std::string_view framework) {
  const AgentRole role = agent_role(component);
  if (!kinds::is_worker_type(component.type) || role == AgentRole::kMain) return {};
  if (role == AgentRole::kLoader || role == AgentRole::kCarrier)
    return complete_engine(component, framework);
  std::vector<Addition> additions = complete_stock_worker(component, framework);
  if (is_beside_dynamo(role))
    std::ranges::move(complete_dynamo_worker(component), std::back_inserter(additions));
  return additions;
}

}  // namespace

std::string_view engine_in_command(const kinds::Component& component) {
  return kinds::started_backend(kinds::main_container(component.pod_template));
}

bool takes_adapters(const kinds::Component& component) {
  const kube::Labels annotations = kinds::template_annotations(component.pod_template);
  const bool refused = !kinds::is_setting_on(annotations, kLora);
  return kinds::is_worker_type(component.type) && component.model_ref && !refused;
}

std::vector<Addition> complete_worker(kinds::Component& component, std::string_view framework) {
  const std::string written = engines::shell_text(kinds::main_container(component.pod_template));
  std::vector<Addition> additions = complete_for_role(component, framework);
  if (has_managed_weights(component)) keep_served_name(component, framework);
  std::vector<std::string> edits;
  if (engines::shell_text(kinds::main_container(component.pod_template)) != written)
    edits.emplace_back("the flags for adapters are inserted into the engine's call");
  if (const GroupReview group = review_group(component, framework); !group.shell_edit.empty())
    edits.push_back("it starts " + group.shell_edit);
  if (edits.empty()) return additions;
  additions.push_back({std::string(kShellCommandEdited),
                       fmt::format("{} starts its engine in a shell, whose text is edited for new "
                                   "pods: {}",
                                   component.name, fmt::join(edits, "; "))});
  return additions;
}

std::vector<std::string> worker_warnings(const kinds::Component& component,
                                         std::string_view framework) {
  std::vector<std::string> warnings;
  const AgentRole role = agent_role(component);
  if (role == AgentRole::kLoader || role == AgentRole::kCarrier) {
    warnings = engine_warnings(component, framework);
  } else if (takes_adapters(component)) {
    const engines::CommandLine line = engines::read_command_line(
        kinds::main_container(component.pod_template), engines::EngineKind::kVllm);
    if (line.launcher == engines::Launcher::kDynamo) {
      warnings = flag_warnings(line, AdapterServer::kDynamoWorker);
      if (role == AgentRole::kBesideDynamo) {
        std::ranges::move(static_adapter_warnings(line), std::back_inserter(warnings));
        std::ranges::move(slot_warnings(line), std::back_inserter(warnings));
      }
    }
  }
  if (!has_managed_weights(component)) return warnings;
  if (role != AgentRole::kLoader && role != AgentRole::kCarrier) {
    std::ranges::move(cache_volume_warnings(kinds::template_spec(component.pod_template)),
                      std::back_inserter(warnings));
  }
  std::ranges::move(weights_warnings(component, framework), std::back_inserter(warnings));
  return warnings;
}

std::optional<Addition> review_worker(const kinds::Component& component,
                                      std::string_view framework) {
  std::vector<std::string> warnings = review_group(component, framework).warnings;
  std::ranges::move(worker_warnings(component, framework), std::back_inserter(warnings));
  if (warnings.empty()) return std::nullopt;
  return Addition{.reason = "CheckEngineSettings",
                  .message = fmt::format("{}: {}", component.name, fmt::join(warnings, "; ")),
                  .is_warning = true};
}

}  // namespace dynamod::controllers::graph
