// What the user has set is never replaced; a setting that cannot work gets a warning.
#include "controllers/graph/render/dynamo_settings.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/injection/agent_access.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/graph/pod_template.h"
#include "protocol/engines/dynamo_namespace.h"
#include "protocol/engines/dynamo_runtime.h"

namespace dynamod::controllers::graph {

namespace {

// These are the values of kNamespaceScope, in the order of NamespaceScope.
constexpr auto kScopeWords =
    std::to_array<std::string_view>({"", "minted", "generations", "prefix"});
constexpr std::string_view kCheckRouterMode = "CheckRouterMode";

bool mentions(const json::object& container, std::string_view text) {
  return encode_json(container).contains(text);
}

Addition unusable_router_mode(const std::string& name, const engines::RouterSettings& router,
                              bool has_variable) {
  const std::string effect =
      has_variable ? fmt::format("it serves no model while {} is true: remove that variable",
                                 engines::kDynamoLoraVariable)
                   : "it cannot send an adapter's requests to the workers that hold it: use the "
                     "policy All";
  return {.reason = std::string(kCheckRouterMode),
          .message = fmt::format("{} has {}, so {}, or choose the mode kv, or round-robin or "
                                 "random without session affinity",
                                 name, router.text(), effect),
          .is_warning = true};
}

}  // namespace

bool names_namespace(const kinds::Component& component) {
  const json::object& main = kinds::main_container(component.pod_template);
  return mentions(main, "DYN_NAMESPACE") || mentions(main, "--namespace") ||
         mentions(main, "dyn://");
}

bool may_reach_other_graphs(const kinds::Component& component) {
  return component.global_dynamo_namespace || names_namespace(component);
}

NamespaceScope scope_needed_by(const kinds::Component& component, bool is_adopted) {
  if (component.type == kinds::kFrontend || component.type == kinds::kPlanner)
    return NamespaceScope::kExact;
  if (names_namespace(component)) return NamespaceScope::kPrefix;
  return is_adopted ? NamespaceScope::kGenerations : NamespaceScope::kExact;
}

void set_namespace_scope(kinds::Component& component, NamespaceScope scope) {
  const bool has_frontend =
      component.type == kinds::kFrontend || !component.frontend_sidecar.empty();
  if (!has_frontend || scope == NamespaceScope::kExact) return;
  set_annotation(component.pod_template, kNamespaceScope,
                 kScopeWords.at(static_cast<std::size_t>(scope)));
}

NamespaceScope namespace_scope_of(const kinds::DynamoComponentDeployment& component) {
  // Without a graph, each worker has a namespace of its own name.
  if (component.metadata.annotation(kSource).empty() || component.spec.global_dynamo_namespace)
    return NamespaceScope::kPrefix;
  const kube::Labels annotations = kinds::template_annotations(component.spec.pod_template);
  const auto found = annotations.find(kNamespaceScope);
  if (found == annotations.end()) return NamespaceScope::kExact;
  const auto* word = std::ranges::find(kScopeWords, found->second);
  return word == kScopeWords.end() ? NamespaceScope::kPrefix
                                   : static_cast<NamespaceScope>(word - kScopeWords.begin());
}

json::array dynamo_env(std::string_view type, const json::object& written, const Place& place,
                       NamespaceScope scope) {
  json::object defaults;
  // A frontend prefers the prefix to its namespace, so a user's own namespace had no effect.
  const bool has_namespace =
      mentions(written, "DYN_NAMESPACE\"") || mentions(written, "--namespace");
  if (type == kinds::kFrontend && (scope != NamespaceScope::kExact || has_namespace)) {
    const std::string_view mark = scope == NamespaceScope::kMinted ? engines::kEveryEditMark : "";
    default_variable(defaults, "DYN_NAMESPACE_PREFIX",
                     engines::suffixed_namespace(place.dynamo_namespace, mark));
  }
  if (kinds::is_worker_type(type) && !place.worker_suffix.empty())
    default_variable(defaults, engines::kWorkerSuffixVariable, place.worker_suffix);
  if (type == kinds::kFrontend && scope == NamespaceScope::kGenerations &&
      !mentions(written, "DYN_NAMESPACE_PREFIX") && !mentions(written, "--namespace-prefix"))
    default_variable(defaults, "DYN_NAMESPACE_PREFIX_STRICT", "true");
  if (kinds::is_worker_type(type) && engines::dynamo_has(written, engines::Behavior::kChecksHealth))
    default_variable(defaults, "DYN_HEALTH_CHECK_ENABLED", "true");
  return array_in(defaults, "env");
}

void state_runtime_version(kinds::Component& component) {
  if (component.runtime_version_override.empty()) return;
  default_variable(make_main_container(component.pod_template), engines::kDynamoVersionVariable,
                   component.runtime_version_override);
}

std::optional<engines::EngineVersion> runtime_version(kinds::Component component) {
  state_runtime_version(component);
  return engines::dynamo_version(kinds::main_container(component.pod_template));
}

bool has_prefill_role(const kinds::Component& component) {
  const kube::ObjectMeta pod{.labels = kinds::template_labels(component.pod_template)};
  return component.type == kinds::kPrefill ||
         pod.label(kinds::kSubComponentTypeLabel) == kinds::kPrefill;
}

std::vector<Addition> complete_frontend(kinds::Component& component) {
  if (component.type != kinds::kFrontend) return {};
  json::object& main = make_main_container(component.pod_template);
  const json::array& env = array_in(main, "env");
  const bool has_variable = has_env(env, engines::kDynamoLoraVariable);
  const engines::RouterSettings router = engines::read_router_settings(main);
  if (router.refuses_lora()) {
    const bool is_on = has_variable && literal_env(env, engines::kDynamoLoraVariable) != "false";
    return {unusable_router_mode(component.name, router, is_on)};
  }
  if (has_variable) return {};
  default_variable(main, engines::kDynamoLoraVariable, "true");
  std::vector<Addition> additions{
      {"LoRAEnabled", fmt::format("{} is beside workers that take adapters: it gets {}=true",
                                  component.name, engines::kDynamoLoraVariable)}};
  if (router.mode.is_known) return additions;
  additions.push_back(
      {.reason = std::string(kCheckRouterMode),
       .message = fmt::format("the router mode of {} cannot be read from its pod: unless it is kv, "
                              "or round-robin or random without session affinity, set {}=false, or "
                              "the frontend serves no model",
                              component.name, engines::kDynamoLoraVariable),
       .is_warning = true});
  return additions;
}

std::optional<Addition> review_runtime(const kinds::Component& component) {
  using enum engines::EngineKind;
  const auto version = runtime_version(component);
  if (!version || !engines::is_newer_than_known(kDynamo, version)) return std::nullopt;
  return Addition{
      .reason = "UnknownDynamoVersion",
      .message = fmt::format("{} runs Dynamo {}, and is treated like {}, the newest "
                             "that this dynamod knows: upgrade dynamod if it misbehaves",
                             component.name, version->text(),
                             engines::traits_of(kDynamo).versions.newest.text()),
      .is_warning = true};
}

}  // namespace dynamod::controllers::graph
