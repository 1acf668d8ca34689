// Reads the annotations, then the workers.
#include "controllers/graph/gateway/gateway_plan.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "base/text/host_names.h"
#include "controllers/graph/gateway/dynamo_gateway.h"
#include "controllers/graph/idle/idle_review.h"
#include "controllers/graph/injection/agent_role.h"
#include "controllers/graph/injection/trace_variables.h"
#include "controllers/graph/render/container.h"
#include "controllers/graph/render/engine.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/gateway_pod.h"
#include "kinds/graph/pod_template.h"
#include "kinds/settings/keys.h"
#include "kinds/worker/idle_state.h"
#include "kube/validation.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::size_t kServiceNameMax = 63;
constexpr std::size_t kGatewaySecretsMax = 16;  // far more than there are flags that name files

using SchedulingField = std::pair<std::string_view, json::kind>;
constexpr auto kSchedulingFields =
    std::to_array<SchedulingField>({{"nodeSelector", json::kind::object},
                                    {"affinity", json::kind::object},
                                    {"tolerations", json::kind::array},
                                    {"topologySpreadConstraints", json::kind::array},
                                    {"priorityClassName", json::kind::string}});

auto bad_annotation(std::string_view name, std::string_view value, std::string_view expected) {
  return fail(Error::Kind::kInvalid, fmt::format("the annotation {} must be {}, not {}", name,
                                                 expected, kube::quote(value)));
}

bool is_secret_name(std::string_view name) {
  return name.empty() || (has_subdomain_characters(name) && !name.starts_with('.'));
}

Result<std::string> secret_named_by(const kube::ObjectMeta& graph, std::string_view annotation) {
  const std::string_view name = graph.annotation(annotation);
  if (!is_secret_name(name))
    return bad_annotation(annotation, name, "the name of a Secret in the graph's namespace");
  return std::string(name);
}

Result<std::vector<std::string>> further_secrets(const kube::ObjectMeta& graph) {
  const std::string_view text = graph.annotation(kGatewaySecrets);
  std::set<std::string> names;
  for (const auto part : std::views::split(text, ',')) {
    const std::string_view name = trimmed(std::string_view(part.begin(), part.end()));
    names.emplace(name);
    if (name.empty() || !is_secret_name(name) || names.size() > kGatewaySecretsMax) {
      return bad_annotation(
          kGatewaySecrets, text,
          fmt::format("up to {} names of Secrets, separated by commas", kGatewaySecretsMax));
    }
  }
  return std::vector(names.begin(), names.end());
}

Result<GatewayArgs> further_args(const kube::ObjectMeta& graph) {
  const std::string where = fmt::format("the annotation {}", kGatewayArgs);
  Result<GatewayArgs> args = parse_gateway_args(graph.annotation(kGatewayArgs));
  if (!args) return std::unexpected(std::move(args).error().within(where));
  for (const auto& [flag, annotation] : {std::pair("--tls-cert-file", kGatewayTlsSecret),
                                         std::pair("--tls-key-file", kGatewayTlsSecret),
                                         std::pair("--api-keys-file", kGatewayApiKeysSecret)}) {
    if (!args->has(flag) || graph.annotation(annotation).empty()) continue;
    return fail(Error::Kind::kInvalid,
                fmt::format("{}: {} is also set by {}: remove one", where, flag, annotation));
  }
  return args;
}

Result<json::object> read_scheduling(const kube::ObjectMeta& graph) {
  const std::string_view text = graph.annotation(kGatewayScheduling);
  if (text.empty()) return json::object();
  const auto is_known = [](const auto& field) {
    const auto* known = std::ranges::find(kSchedulingFields, std::string_view(field.key()),
                                          &SchedulingField::first);
    return known != kSchedulingFields.end() && field.value().kind() == known->second;
  };
  const auto fields = decode_json(text, {.size_bytes_max = kGatewayArgsBytesMax});
  if (fields && fields->is_object() && std::ranges::all_of(fields->get_object(), is_known))
    return fields->get_object();
  return bad_annotation(
      kGatewayScheduling, text,
      fmt::format("a JSON object of up to {} bytes with any of a pod's fields {}",
                  kGatewayArgsBytesMax, fmt::join(std::views::keys(kSchedulingFields), ", ")));
}

Result<> read_gateway_settings(const kube::ObjectMeta& graph, GatewayPlan& plan) {
  TRY(plan.args, further_args(graph));
  TRY(plan.scheduling, read_scheduling(graph));
  TRY(plan.secrets, further_secrets(graph));
  TRY(plan.tls_secret, secret_named_by(graph, kGatewayTlsSecret));
  TRY(plan.api_keys_secret, secret_named_by(graph, kGatewayApiKeysSecret));
  if (!graph.annotation(kGatewayReplicas).empty())
    CHECK_OK(kinds::check_setting(graph.annotations, kGatewayReplicas));
  plan.replicas = kinds::setting_count(graph.annotations, kGatewayReplicas);
  if (const std::string_view text = graph.annotation(kGatewayResources); !text.empty()) {
    const auto resources = decode_json(text);
    const auto is_list = [](const auto& field) {
      return (field.key() == "requests" || field.key() == "limits") && field.value().is_object();
    };
    if (!resources || !resources->is_object() ||
        !std::ranges::all_of(resources->get_object(), is_list))
      return bad_annotation(kGatewayResources, text, R"(JSON such as {"limits":{"cpu":"2"}})");
    plan.resources = resources->get_object();
  }
  return {};
}

Result<> check_gateway_name(const std::string& name, std::span<const GraphMember> members) {
  if (name.size() > kServiceNameMax) {
    return fail(Error::Kind::kInvalid,
                fmt::format("the gateway's Service {} would be longer than {} characters: shorten "
                            "the name of the graph",
                            name, kServiceNameMax));
  }
  const auto namesake = std::ranges::find(members, name, &GraphMember::object);
  if (namesake == members.end()) return {};
  return fail(Error::Kind::kInvalid,
              fmt::format("the gateway and component {} would both be named {}: create the graph "
                          "with another name for that component",
                          namesake->component.name, name));
}

Result<> read_frontend(const kinds::DynamoGraphDeployment& graph, const kinds::Component& worker,
                       std::span<const GraphMember> members, GatewayPlan& plan) {
  for (const GraphMember& member : members) {
    if (member.component.type != kinds::kFrontend) continue;
    plan.frontend_url = fmt::format("http://{}:{}", service_name(member.object),
                                    main_port(kinds::kFrontend).number);
    plan.has_versioned_names =
        std::ranges::any_of(members, has_versioned_names, &GraphMember::component);
    plan.variables = frontend_variables(graph, member.component, members);
    return {};
  }
  return fail(Error::Kind::kInvalid,
              fmt::format("component {} runs Dynamo's worker, which the gateway reaches through a "
                          "frontend: create the graph with a component of type frontend",
                          worker.name));
}

Result<> read_gateway_workers(const kinds::DynamoGraphDeployment& graph,
                              std::span<const GraphMember> members, GatewayPlan& plan) {
  const kinds::Component* dynamo = nullptr;
  const kinds::Component* plain = nullptr;
  std::set<std::string> base_models;
  std::set<std::string> pull_secrets;
  std::set<std::string> tolerations;
  for (const GraphMember& member : members) {
    const kinds::Component& component = member.component;
    const AgentRole role = agent_role(component);
    if (!serves_gateway(role)) continue;
    (role == AgentRole::kBesideDynamo ? dynamo : plain) = &component;
    base_models.emplace(component.model_ref->name);
    for (const json::value& secret :
         array_in(kinds::template_spec(component.pod_template), "imagePullSecrets"))
      pull_secrets.emplace(text_in(fields_of(secret), "name"));
    for (const json::value& toleration :
         array_in(kinds::template_spec(component.pod_template), "tolerations")) {
      if (tolerations.insert(encode_json(toleration)).second)
        plan.tolerations.push_back(toleration);
    }
  }
  if (base_models.empty()) {
    return fail(Error::Kind::kInvalid,
                fmt::format("a gateway needs a worker that takes adapters: give one a modelRef, "
                            "and neither {} nor {} the value \"false\"",
                            kLora, kAgent));
  }
  if (dynamo != nullptr && plain != nullptr) {
    return fail(Error::Kind::kInvalid,
                fmt::format("one gateway cannot serve both Dynamo's worker ({}) and a plain engine "
                            "({}): put them into separate graphs",
                            dynamo->name, plain->name));
  }
  if (dynamo != nullptr) CHECK_OK(read_frontend(graph, *dynamo, members, plan));
  plan.base_models.assign(base_models.begin(), base_models.end());
  plan.pull_secrets.assign(pull_secrets.begin(), pull_secrets.end());
  return {};
}

}  // namespace

bool wants_gateway(const kinds::DynamoGraphDeployment& graph) {
  return kinds::is_setting_on(graph.metadata.annotations, kinds::kGatewayAnnotation);
}

kube::ObjectKey gateway_key(const kube::ObjectKey& graph) {
  return {graph.ns, object_name(graph.name, kinds::kGatewayType)};
}

void inherit_gateway(kinds::Component& component, const kinds::DynamoGraphDeployment& graph) {
  if (!wants_gateway(graph) || !takes_adapters(component)) return;
  kube::Labels annotations{{std::string(kinds::kGatewayAnnotation), "true"}};
  // A container without a command may be either kind of worker, and Dynamo's need a frontend.
  const auto& components = graph.spec.components;
  const bool has_frontend =
      std::ranges::find(components, kinds::kFrontend, &kinds::Component::type) != components.end();
  const json::object& main = kinds::main_container(component.pod_template);
  if (!has_frontend && !text_in(main, "image").contains("/ai-dynamo/"))
    annotations.emplace(kAgent, "inject");
  add_below(component.pod_template, "annotations", annotations);
  if (kinds::is_setting_on(graph.metadata.annotations, kVersionedNames) &&
      agent_role(component) == AgentRole::kBesideDynamo)
    add_below(component.pod_template, "annotations", {{std::string(kVersionedNames), "true"}});
}

Result<std::optional<GatewayPlan>> plan_gateway(const kinds::DynamoGraphDeployment& graph,
                                                std::span<const GraphMember> members) {
  CHECK_OK(check_versioned_names(graph, members));
  const std::string_view choice = graph.metadata.annotation(kinds::kGatewayAnnotation);
  if (choice.empty() || choice == "false") return std::nullopt;
  CHECK_OK(kinds::check_setting(graph.metadata.annotations, kinds::kGatewayAnnotation));
  GatewayPlan plan{.key = gateway_key(graph.metadata.key()),
                   .graph = graph.metadata.name,
                   .labels = graph.spec.labels,
                   .annotations = graph.spec.annotations};
  CHECK_OK(check_gateway_name(plan.key.name, members));
  CHECK_OK(read_gateway_settings(graph.metadata, plan));
  CHECK_OK(read_gateway_workers(graph, members, plan));
  plan.watches_idling = graph.metadata.annotations.contains(kinds::kIdleAfterAnnotation) ||
                        is_served_on_one_machine(graph);
  plan.requires_lasting_cache = plan.args.has("--publish-from");
  const json::array* env = graph.spec.env.if_array();
  TRY(plan.trace_variables, trace_variables(graph.metadata.annotation(kTracesEndpoint),
                                            env != nullptr ? *env : json::array()));
  // The status remembers the last restart, so that removing spec.restart restarts nothing.
  if (graph.status.restart) plan.restart_id = graph.status.restart->observed_id;
  if (graph.spec.restart) plan.restart_id = graph.spec.restart->id;
  return plan;
}

}  // namespace dynamod::controllers::graph
