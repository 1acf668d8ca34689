// The annotations say whether there is an agent, and the command says what it stands beside.
#include "controllers/graph/injection/agent_role.h"

#include "controllers/graph/render/agent_sidecar.h"
#include "kinds/graph/pod_template.h"
#include "protocol/engines/command_line.h"

namespace dynamod::controllers::graph {

AgentRole agent_role(const kinds::Component& component) {
  if (!kinds::is_worker_type(component.type)) return AgentRole::kNone;
  const kube::ObjectMeta pod{.annotations = kinds::template_annotations(component.pod_template)};
  const bool says_inject = pod.annotation(kAgent) == "inject";
  const bool has_gateway = pod.annotation(kinds::kGatewayAnnotation) == "true" &&
                           pod.annotation(kAgent) != "false" && takes_adapters(component);
  if (!has_gateway) return says_inject ? AgentRole::kLoader : AgentRole::kNone;

  const json::object& main = kinds::main_container(component.pod_template);
  if (is_agent_container(main)) return AgentRole::kMain;
  if (says_inject) return runs_dynamo(main) ? AgentRole::kBesideDynamo : AgentRole::kCarrier;
  // Without `inject` a worker is Dynamo's, unless its command shows otherwise.
  const auto launcher = engines::read_command_line(main, engines::EngineKind::kVllm).launcher;
  const bool is_plain =
      launcher == engines::Launcher::kServe || launcher == engines::Launcher::kModule;
  return is_plain ? AgentRole::kCarrier : AgentRole::kBesideDynamo;
}

}  // namespace dynamod::controllers::graph
