// The annotations say whether there is an agent, and the command says what it stands beside.
#include "controllers/graph/injection/agent_role.h"

#include "base/document/json_fields.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/weights/weights_choice.h"
#include "kinds/graph/pod_template.h"
#include "kinds/settings/keys.h"
#include "protocol/engines/command_line.h"

namespace dynamod::controllers::graph {

namespace {

// Chooses the role for a worker that has no gateway. Dynamo's images are named after their engines
// too, as in vllm-runtime.
AgentRole role_for_weights(const json::object& main, bool says_inject) {
  if (is_agent_container(main)) return AgentRole::kNone;
  if (runs_dynamo(main)) return AgentRole::kDynamoLoader;
  const auto launcher = engines::read_command_line(main, engines::EngineKind::kVllm).launcher;
  const std::string_view image = text_in(main, "image");
  const bool has_dynamo_image = image.contains("/ai-dynamo/") || image.contains("-runtime");
  const bool is_plain = says_inject || launcher != engines::Launcher::kUnnamed ||
                        (runs_plain_engine(main) && !has_dynamo_image);
  return is_plain ? AgentRole::kLoader : AgentRole::kDynamoLoader;
}

}  // namespace

AgentRole agent_role(const kinds::Component& component) {
  if (!kinds::is_worker_type(component.type)) return AgentRole::kNone;
  const kube::ObjectMeta pod{.annotations = kinds::template_annotations(component.pod_template)};
  const bool says_inject = kinds::is_setting_on(pod.annotations, kAgent);
  const bool has_gateway = kinds::is_setting_on(pod.annotations, kinds::kGatewayAnnotation) &&
                           pod.annotation(kAgent) != "false" && takes_adapters(component);
  if (!has_gateway && has_managed_weights(component))
    return role_for_weights(kinds::main_container(component.pod_template), says_inject);
  if (!has_gateway && !says_inject) return AgentRole::kNone;

  const json::object& main = kinds::main_container(component.pod_template);
  if (!has_gateway) return runs_dynamo(main) ? AgentRole::kDynamoLoader : AgentRole::kLoader;
  if (is_agent_container(main)) return AgentRole::kMain;
  if (says_inject) return runs_dynamo(main) ? AgentRole::kBesideDynamo : AgentRole::kCarrier;
  // Without `inject` a worker is Dynamo's, unless its command shows otherwise.
  const auto launcher = engines::read_command_line(main, engines::EngineKind::kVllm).launcher;
  const bool is_plain =
      launcher == engines::Launcher::kServe || launcher == engines::Launcher::kModule;
  return is_plain ? AgentRole::kCarrier : AgentRole::kBesideDynamo;
}

}  // namespace dynamod::controllers::graph
