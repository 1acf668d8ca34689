// The agent's settings are variables, because users may write its arguments themselves.
#include "controllers/graph/injection/agent_auth.h"

#include <algorithm>
#include <cstdint>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "base/text/host_names.h"
#include "controllers/graph/injection/agent_access.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "kube/validation.h"
#include "protocol/placement/agent_token.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::string_view kApiAccessVolume = "dynamod-api-access";
constexpr std::string_view kApiAccessPath = "/var/run/secrets/kubernetes.io/serviceaccount";
constexpr std::string_view kGatewayTokenVolume = "agent-token";
constexpr std::string_view kPeerTokenVolume = "dynamod-peer-token";
// The kubelet renews a token after 80% of its life, so a pod outlasts an outage of the API server
// of at least 48 minutes.
constexpr std::int64_t kProjectedTokenSeconds = 14400;

bool are_account_names(std::string_view text, char separator) {
  return std::ranges::all_of(std::views::split(text, separator), [](const auto& name) {
    return has_subdomain_characters(std::string_view(name.begin(), name.end()));
  });
}

Result<> check_callers(const AgentCallers& callers) {
  if (std::ranges::count(callers.operator_account, '/') != 1 ||
      !are_account_names(callers.operator_account, '/')) {
    return fail(Error::Kind::kInvalid,
                fmt::format("the operator's ServiceAccount must be NAMESPACE/NAME, not {}",
                            kube::quote(callers.operator_account)));
  }
  if (!are_account_names(callers.gateway_accounts, ',')) {
    return fail(Error::Kind::kInvalid,
                fmt::format("the gateways' accounts must be names of ServiceAccounts, separated by "
                            "commas, not {}",
                            kube::quote(callers.gateway_accounts)));
  }
  return {};
}

json::object token_source(std::string_view audience) {
  json::object token{{"path", "token"}, {"expirationSeconds", kProjectedTokenSeconds}};
  if (!audience.empty()) token["audience"] = audience;
  return {{"serviceAccountToken", std::move(token)}};
}

// What Kubernetes projects into a container when it automounts a token.
json::array api_access_sources() {
  json::object authority{{"name", "kube-root-ca.crt"}};
  make_array(authority, "items").push_back(json::object{{"key", "ca.crt"}, {"path", "ca.crt"}});
  json::object name_space{{"path", "namespace"}};
  make_object(name_space, "fieldRef")["fieldPath"] = "metadata.namespace";
  json::object fields;
  make_array(fields, "items").push_back(std::move(name_space));
  return {token_source(""), json::object{{"configMap", std::move(authority)}},
          json::object{{"downwardAPI", std::move(fields)}}};
}

void add_projected_volume(json::object& pod_spec, std::string_view name, json::array sources) {
  json::array& volumes = make_array(pod_spec, "volumes");
  if (named(volumes, name) != nullptr) return;
  json::object volume{{"name", name}};
  make_object(volume, "projected")["sources"] = std::move(sources);
  volumes.push_back(std::move(volume));
}

// Returns false if the container has another volume there.
bool mount_read_only(json::object& container, std::string_view volume, std::string_view path) {
  json::array& mounts = make_array(container, "volumeMounts");
  const auto is_at_path = [path](const json::value& mount) {
    return text_in(fields_of(mount), "mountPath") == path;
  };
  if (std::ranges::any_of(mounts, is_at_path)) return false;
  mounts.push_back(json::object{{"name", volume}, {"mountPath", path}, {"readOnly", true}});
  return true;
}

}  // namespace

Result<std::vector<std::string>> require_tokens(json::object& pod_spec,
                                                const AgentCallers& callers) {
  CHECK_OK(check_callers(callers));
  const std::pair<std::string_view, std::string_view> settings[] = {
      {"DYNAMOD_AGENT_AUTH", "true"},
      {"DYNAMOD_OPERATOR_ACCOUNT", callers.operator_account},
      {"DYNAMOD_GATEWAY_ACCOUNT", callers.gateway_accounts},
      {"DYNAMOD_RESTRICT_ADDRESSES", "true"}};
  std::vector<std::string> kept;
  bool needs_volume = false;
  bool needs_peer_volume = false;
  for_each_container(pod_spec, [&](json::object& container) {
    if (!is_agent_container(container)) return;
    for (const auto& [name, value] : settings) {
      default_variable(container, name, value);
      if (literal_env(array_in(container, "env"), name) != value) kept.emplace_back(name);
    }
    // Always, because the ServiceAccount may turn automounting off as well as the pod.
    if (mount_read_only(container, kApiAccessVolume, kApiAccessPath)) needs_volume = true;
    // A user who sets the variable brings the token, or turns copying off with an empty value.
    if (named(make_array(container, "env"), placement::kPeerTokenVariable) != nullptr) return;
    default_variable(container, placement::kPeerTokenVariable,
                     fmt::format("{}/token", placement::kPeerTokenDirectory));
    if (mount_read_only(container, kPeerTokenVolume, placement::kPeerTokenDirectory)) {
      needs_peer_volume = true;
    }
  });
  if (needs_volume) add_projected_volume(pod_spec, kApiAccessVolume, api_access_sources());
  if (needs_peer_volume) {
    json::array sources;
    sources.push_back(token_source(placement::kPeerAudience));
    add_projected_volume(pod_spec, kPeerTokenVolume, std::move(sources));
  }
  return kept;
}

void add_gateway_token(json::object& pod_spec, json::object& gateway, std::string_view name_space) {
  json::array sources;
  sources.push_back(token_source(placement::agent_audience(name_space)));
  add_projected_volume(pod_spec, kGatewayTokenVolume, std::move(sources));
  mount_read_only(gateway, kGatewayTokenVolume, placement::kGatewayTokenDirectory);
  make_array(gateway, "args")
      .emplace_back(fmt::format("--agent-token-file={}/token", placement::kGatewayTokenDirectory));
}

}  // namespace dynamod::controllers::graph
