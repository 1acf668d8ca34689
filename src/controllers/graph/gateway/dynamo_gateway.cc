// A new versioned name is on one worker first, so every frontend must route a name to its holders.
#include "controllers/graph/gateway/dynamo_gateway.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/json_fields.h"
#include "controllers/graph/injection/agent_role.h"
#include "controllers/graph/injection/cache_volume.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/dynamo_settings.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/gateway_pod.h"
#include "kinds/graph/pod_template.h"
#include "kinds/settings/keys.h"
#include "kube/validation.h"
#include "protocol/engines/command_line.h"
#include "protocol/engines/dynamo_runtime.h"

namespace dynamod::controllers::graph {

namespace {

bool serves_requests(const kinds::Component& component) {
  return component.type == kinds::kFrontend || agent_role(component) == AgentRole::kBesideDynamo;
}

// "" if the component does not keep a frontend from routing to holders.
std::string obstacle_to_versioned_names(kinds::Component component) {
  if (!serves_requests(component)) return "";
  state_runtime_version(component);
  const json::object& main = kinds::main_container(component.pod_template);
  constexpr auto kNeeded = engines::Behavior::kRoutesToHolders;
  if (!engines::dynamo_has(main, kNeeded)) {
    return fmt::format("runs a Dynamo before {}: upgrade it",
                       engines::first_version_with(kNeeded).text());
  }
  if (component.type != kinds::kFrontend) return "";
  if (const auto router = engines::read_router_settings(main); router.refuses_lora()) {
    return fmt::format(
        "has {}: choose the mode kv, or round-robin or random without session affinity",
        router.text());
  }
  if (literal_env(array_in(main, "env"), engines::kDynamoLoraVariable) != "false") return "";
  return fmt::format("has {}=false: remove that variable", engines::kDynamoLoraVariable);
}

// Returns the oldest version among the frontends and workers, or nothing unless each states one.
std::optional<engines::EngineVersion> oldest_dynamo(std::span<const GraphMember> members) {
  std::optional<engines::EngineVersion> oldest;
  for (const GraphMember& member : members) {
    if (!serves_requests(member.component)) continue;
    const auto version = runtime_version(member.component);
    if (!version) return std::nullopt;
    oldest =
        std::min({*version, oldest.value_or(*version), member.oldest_running.value_or(*version)});
  }
  return oldest;
}

}  // namespace

bool has_versioned_names(const kinds::Component& component) {
  if (agent_role(component) != AgentRole::kBesideDynamo) return false;
  const kube::Labels annotations = kinds::template_annotations(component.pod_template);
  const auto choice = annotations.find(kVersionedNames);
  return choice != annotations.end() && choice->second == "true";
}

Result<> check_versioned_names(const kinds::DynamoGraphDeployment& graph,
                               std::span<const GraphMember> members) {
  const auto invalid = [](const std::string& cause) {
    return fail(Error::Kind::kInvalid, fmt::format("the annotation {} {}", kVersionedNames, cause));
  };
  const std::string_view choice = graph.metadata.annotation(kVersionedNames);
  if (!choice.empty()) CHECK_OK(kinds::check_setting(graph.metadata.annotations, kVersionedNames));
  if (choice == "true" && !wants_gateway(graph)) {
    return invalid(fmt::format(R"(needs a gateway: add {}: "true")", kinds::kGatewayAnnotation));
  }
  if (std::ranges::none_of(members, has_versioned_names, &GraphMember::component)) return {};
  for (const GraphMember& member : members) {
    const std::string obstacle = obstacle_to_versioned_names(member.component);
    if (obstacle.empty()) continue;
    return invalid(fmt::format("needs requests to reach only an adapter's holders, but {} {}",
                               member.component.name, obstacle));
  }
  return {};
}

kube::Labels frontend_variables(const kinds::DynamoGraphDeployment& graph,
                                const kinds::Component& frontend,
                                std::span<const GraphMember> members) {
  kube::Labels variables;
  const auto router = engines::read_router_settings(kinds::main_container(frontend.pod_template));
  if (router.mode.is("kv") || router.mode.is("round-robin"))
    variables.emplace("DYNAMOD_FRONTEND_ROUTER_MODE", router.mode.text);
  if (const auto version = oldest_dynamo(members))
    variables.emplace("DYNAMOD_FRONTEND_VERSION", version->text());
  if (std::ranges::none_of(members, may_reach_other_graphs, &GraphMember::component))
    variables.emplace("DYNAMOD_GRAPH", graph.metadata.name);
  if (!kinds::is_setting_on(graph.metadata.annotations, kFairQueue))
    variables.emplace("DYNAMOD_NO_FAIR_QUEUE", "true");
  return variables;
}

std::optional<std::string> adapter_gap(const kinds::DynamoGraphDeployment& graph,
                                       const kinds::Component& worker) {
  if (has_prefill_role(worker) || worker.type == kinds::kDecode) {
    for (const kinds::Component& other : graph.spec.components) {
      if (worker.model_ref || !takes_adapters(other) ||
          has_prefill_role(other) == has_prefill_role(worker))
        continue;
      return fmt::format(
          "it lacks the modelRef that {} has, and Dynamo serves an adapter only if "
          "both roles hold it: give it the modelRef {}",
          other.name, other.model_ref->name);
    }
  }
  const auto is_sidecar = [](const std::string& word) {
    return word.contains("dynamo") && word.ends_with("-sidecar");
  };
  if (!is_beside_dynamo(agent_role(worker)) ||
      std::ranges::none_of(words_of(kinds::main_container(worker.pod_template)), is_sidecar))
    return std::nullopt;
  for (const json::value& one : array_in(kinds::template_spec(worker.pod_template), "containers")) {
    const json::object& container = fields_of(one);
    if (text_in(container, "name") != kinds::kMainContainer && runs_plain_engine(container) &&
        named(array_in(container, "volumeMounts"), kCacheVolume) == nullptr) {
      return fmt::format(
          "the engine in its container {} cannot read the agent's adapters: mount the volume {} at "
          "{} there",
          text_in(container, "name"), kCacheVolume, kCachePath);
    }
  }
  return std::nullopt;
}

std::optional<Addition> review_dynamo_worker(const kinds::DynamoGraphDeployment& graph,
                                             kinds::Component worker) {
  const auto warning = [&](const std::string& text) {
    return Addition{
        .reason = "CheckDynamoWorker", .message = worker.name + ": " + text, .is_warning = true};
  };
  if (const auto gap = adapter_gap(graph, worker)) return warning(*gap);
  if (!takes_adapters(worker)) return std::nullopt;
  state_runtime_version(worker);
  const json::object& main = kinds::main_container(worker.pod_template);
  const engines::CommandLine line = engines::read_command_line(main, engines::EngineKind::kVllm);
  if (line.launcher != engines::Launcher::kDynamo) return std::nullopt;
  const bool is_sglang = line.engine == engines::EngineKind::kSglang;

  std::vector<std::string> warnings;
  if (!has_versioned_names(worker) && (is_sglang || worker.type == kinds::kPrefill)) {
    warnings.push_back(fmt::format(
        R"(during an update of an adapter, {}: give the graph the annotations {} and {}, both "true")",
        worker.type == kinds::kPrefill ? "one version may prefill a request and the other decode it"
                                       : "dynamo.sglang may answer for it with the base model",
        kinds::kGatewayAnnotation, kVersionedNames));
  }
  if (line.engine == engines::EngineKind::kVllm && !wants_gateway(graph) &&
      engines::dynamo_lacks(engines::dynamo_version(main),
                            engines::Behavior::kRefusesUnknownNames)) {
    warnings.emplace_back(
        "dynamo.vllm before 1.5 may answer with the base model while an adapter "
        "reloads or is removed: upgrade it");
  }
  constexpr auto kNeeded = engines::Behavior::kSglangTakesSalt;
  if (is_sglang && !graph.metadata.annotation(kGatewayApiKeysSecret).empty() &&
      !engines::dynamo_has(main, kNeeded)) {
    warnings.push_back(
        fmt::format("dynamo.sglang before {} would share its cache, so tenants get 403: upgrade it",
                    engines::first_version_with(kNeeded).text()));
  }
  if (warnings.empty()) return std::nullopt;
  return warning(fmt::format("{}", fmt::join(warnings, "; ")));
}

bool needs_adapter_gate(const kinds::DynamoGraphDeployment& graph, const kinds::Component& worker) {
  return has_prefill_role(worker) && takes_adapters(worker) && !wants_gateway(graph) &&
         engines::dynamo_lacks(runtime_version(worker), engines::Behavior::kRefusesUnknownNames);
}

}  // namespace dynamod::controllers::graph
