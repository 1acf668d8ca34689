// The group's size, its engine, and the fields that describe its roles.
#include "kinds/graph/multinode_validation.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "kinds/graph/component_validation.h"
#include "kinds/graph/pod_template.h"

namespace dynamod::kinds {

namespace {

constexpr std::int32_t kNodeCountMax = 256;  // the largest group that an agent accepts

bool command_mentions(const Component& component, std::string_view text) {
  const json::object& main = main_container(component.pod_template);
  const auto has_text = [&](const std::string& word) { return word.contains(text); };
  return std::ranges::any_of(texts_in(main, "command"), has_text) ||
         std::ranges::any_of(texts_in(main, "args"), has_text);
}

bool runs_tensorrt_llm(const Component& component, std::string_view framework) {
  const auto mentions = [&](std::string_view text) { return command_mentions(component, text); };
  if (mentions("dynamo.trtllm") || mentions("trtllm-serve")) return true;
  return framework == "trtllm" && is_worker_type(component.type) && !mentions("vllm") &&
         !mentions("sglang");
}

// Such a role changes nothing in the rendered objects.
bool is_implied(const ComponentRole& role, const std::optional<Multinode>& multinode) {
  if (!multinode || (role.name != "leader" && role.name != "worker")) return false;
  const std::int64_t pods = role.name == "leader" ? 1 : std::int64_t{multinode->node_count} - 1;
  return (!role.replicas || *role.replicas == pods) && role.pod_template.is_null() &&
         !role.provider_override;
}

}  // namespace

void check_multinode(const Component& component, const std::string& path,
                     std::string_view framework, kube::Verdict& verdict) {
  const auto refuse = [&](std::string_view field, std::string_view detail) {
    verdict.problems.push_back(forbidden(fmt::format("{}.{}", path, field), std::string(detail)));
  };
  const auto implied = [&](const auto& role) { return is_implied(role, component.multinode); };
  if (!std::ranges::all_of(component.roles, implied))
    refuse("roles",
           "dynamod has only the roles that multinode implies, one leader and nodeCount - 1 "
           "workers with the component's podTemplate: remove it, or run this graph with Dynamo's "
           "own operator");
  if (!component.multinode) return;
  const auto& [nodes, leader, worker] = *component.multinode;
  if (nodes < 2 || nodes > kNodeCountMax)
    verdict.problems.push_back(kube::invalid(path + ".multinode.nodeCount", std::to_string(nodes),
                                             fmt::format("must be from 2 to {}", kNodeCountMax)));
  if (leader && leader->provider_override) refuse("multinode.leader.providerOverride", kNeedsGrove);
  if (worker && worker->provider_override) refuse("multinode.worker.providerOverride", kNeedsGrove);
  if (component.type == kEpp) refuse("multinode", "an endpoint picker is one pod: remove it");
  if (runs_tensorrt_llm(component, framework))
    refuse("multinode",
           "dynamod does not run TensorRT-LLM on several nodes: use vLLM or SGLang, or run this "
           "graph with Dynamo's own operator");
}

}  // namespace dynamod::kinds
