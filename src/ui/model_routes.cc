// Resolves a model's name to its base model, its workers, and their frontends.
#include "ui/model_routes.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <set>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "kinds/gateway_pod.h"
#include "kinds/group_pod.h"
#include "kinds/model/assessment.h"
#include "kinds/names.h"
#include "kube/validation.h"
#include "protocol/engines/engine_traits.h"
#include "ui/plugin/model_lookup.h"

namespace dynamod::ui {

namespace {

constexpr std::uint16_t kFrontendPort = 8000;
constexpr std::size_t kPeersMax = 8;  // each attempt costs a connection to the API server

bool serves(const kube::Pod& pod) {
  return kube::is_ready(pod) && !kube::terminating(pod);
}

Url peer_of(const kube::Pod& pod, std::uint16_t port) {
  return {.scheme = "http", .host = pod.metadata.name, .port = port, .target = "/"};
}

std::uint16_t frontend_port(const kube::Pod& pod) {
  for (const kube::Container& container : pod.spec.containers) {
    const auto port = std::ranges::find(container.ports, "http", &kube::ContainerPort::name);
    if (port != container.ports.end()) return static_cast<std::uint16_t>(port->container_port);
  }
  return kFrontendPort;
}

// Returns the value in "--flag value" or "--flag=value", or "" if the flag is absent.
std::string flag_value(const std::vector<std::string>& words, const std::string& flag) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i] == flag && i + 1 < words.size()) return words[i + 1];
    if (words[i].starts_with(flag + "=")) return words[i].substr(flag.size() + 1);
  }
  return "";
}

// Its engine is on loopback, and its agent refuses a caller without a token.
bool serves_only_gateways(const kube::Pod& pod) {
  const auto requires_tokens = [](const kube::Container& container) {
    return std::ranges::any_of(container.env, [](const kube::EnvVar& variable) {
      return std::string_view(variable.name) == "DYNAMOD_AGENT_AUTH" &&
             std::string_view(variable.value) == "true";
    });
  };
  return pod.metadata.annotation(kinds::kGatewayAnnotation) == "true" &&
         (std::ranges::any_of(pod.spec.containers, requires_tokens) ||
          std::ranges::any_of(pod.spec.init_containers, requires_tokens));
}

// The agent's flags say where its engine listens. Nothing for a pod that needs a frontend.
std::optional<std::uint16_t> plain_engine_port(const kube::Pod& pod) {
  std::vector<kube::Container> containers = pod.spec.containers;
  containers.insert(containers.end(), pod.spec.init_containers.begin(),
                    pod.spec.init_containers.end());  // the agent may be a native sidecar
  for (const kube::Container& container : containers) {
    std::vector<std::string> words = container.command;
    words.insert(words.end(), container.args.begin(), container.args.end());
    if (std::ranges::find(words, "agent") == words.end()) continue;
    const auto* engine = engines::find_engine(flag_value(words, "--engine"));
    if (engine == nullptr || engine->kind == engines::EngineKind::kDynamo) continue;
    // The engine then knows adapters by other names.
    if (pod.metadata.annotation(kinds::kGatewayAnnotation) == "true") return engines::kSystemPort;
    if (const auto url = parse_url(flag_value(words, "--engine-url"))) return url->port;
    const std::string text = flag_value(words, "--engine-port");
    std::uint16_t port = 0;
    std::from_chars(text.data(), text.data() + text.size(), port);
    return port != 0 ? port : engine->port;
  }
  return std::nullopt;
}

// A gateway without --base-model serves all.
bool is_gateway_for(const kube::Container& container, const std::string& base) {
  const std::vector<std::string>& args = container.args;
  if (args.empty() || args.front() != "gateway") return false;
  return flag_value(args, "--base-model").empty() ||
         std::ranges::find(args, "--base-model=" + base) != args.end();
}

bool is_on_demand(const NamedModel& model) {
  if (model.adapter == nullptr || !model.adapter->spec.placement) return false;
  return model.adapter->spec.placement->policy == kinds::PlacementPolicy::kOnDemand;
}

std::string hint_for(const NamedModel& model) {
  if (!model.near.empty()) return "Did you mean " + kube::quote(model.near) + "?";
  if (model.adapter == nullptr) return "`dynamod list` shows the names that clients can call";
  const kube::Condition* ready = kinds::assess(*model.adapter).ready;
  const std::string state = ready == nullptr ? "has no status yet" : "says: " + ready->message;
  return fmt::format("DynamoModel {} {}", model.adapter->metadata.name, state);
}

std::string why_no_peer(const NamedModel& model, const std::vector<kube::Pod>& workers,
                        const std::vector<const kube::Pod*>& frontends) {
  if (!frontends.empty()) {
    return fmt::format("frontend {} is not ready: {}", frontends.front()->metadata.name,
                       kube::unready_text(*frontends.front()));
  }
  if (workers.empty()) return "no pod serves base model " + model.base;
  if (std::ranges::none_of(workers, serves)) {
    return fmt::format("worker {} is not ready: {}", workers.front().metadata.name,
                       kube::unready_text(workers.front()));
  }
  if (is_on_demand(model))
    return "only a gateway loads it, and none without TLS is ready; name one with --url";
  if (serves_only_gateways(workers.front()) && plain_engine_port(workers.front()))
    return "its workers serve only a gateway, and none without TLS is ready; name one with --url";
  if (plain_engine_port(workers.front())) return "no worker has loaded it";
  return "its workers have no frontend; add one to the graph, or name one with --url";
}

// On one machine, only pods resolve the names of Services.
Async<std::string> url_of_pod(client::KubeClient& client, kube::Pod pod, Url url) {
  url.host = pod.status.pod_ip;
  if (url.host.starts_with("127.")) {
    const auto extra =
        split_host_port(flag_value(pod.spec.containers.front().args, "--extra-address"));
    if (extra) {
      const auto& [host, port] = *extra;
      url.host = host.empty() || host == "0.0.0.0" || host == "::" ? "localhost" : host;
      url.port = port;
    }
    co_return url.origin() + "/v1";
  }
  const client::RawCall call{"GET", "/api/v1/namespaces/" + pod.metadata.ns + "/services"};
  const auto answer = co_await client.call(call);
  const json::object list = answer && answer->is_object() ? answer->get_object() : json::object();
  const auto is_label = [&pod](const auto& entry) {
    return entry.value() == json::string(pod.metadata.label(entry.key()));
  };
  for (const json::value& service : array_in(list, "items")) {
    const json::object& spec = object_in(service.as_object(), "spec");
    const json::object& selector = object_in(spec, "selector");
    if (selector.empty() || !std::ranges::all_of(selector, is_label)) continue;
    for (const json::value& port : array_in(spec, "ports")) {
      if (string_at(port, "targetPort") != "http" &&
          integer_in(port.as_object(), "targetPort") != url.port)
        continue;
      co_return fmt::format("{}://{}.{}.svc:{}/v1", url.scheme, string_at(service, "metadata.name"),
                            pod.metadata.ns, integer_in(port.as_object(), "port"));
    }
  }
  co_return url.origin() + "/v1";
}

}  // namespace

NamedModel name_model(const std::string& word, const std::vector<kinds::DynamoModel>& models) {
  // If several objects have the same modelName, the one that holds the name serves.
  const auto rank = [&word](const kinds::DynamoModel& model) {
    if (model.spec.model_name == word) return kinds::assess(model).serves ? 3 : 2;
    return model.metadata.name == without_model_resource(word) ? 1 : 0;
  };
  const auto best = std::ranges::max_element(models, {}, rank);
  if (best == models.end() || rank(*best) == 0)
    return {.name = word, .base = word, .near = nearest_model_name(word, models)};
  const std::string base(best->spec.base_model_name);
  if (best->spec.model_type != kinds::ModelType::kLora) return {.name = base, .base = base};
  return {.name = std::string(best->spec.model_name), .base = base, .adapter = &*best};
}

Result<ModelRoutes> plan_routes(const NamedModel& model, const std::vector<kube::Pod>& workers,
                                const std::vector<kube::Pod>& frontends) {
  std::set<std::string_view> graphs;
  for (const kube::Pod& pod : workers)
    graphs.insert(pod.metadata.label(kinds::kGraphDeploymentLabel));
  std::vector<const kube::Pod*> related;
  for (const kube::Pod& pod : frontends) {
    if (workers.empty() || graphs.contains(pod.metadata.label(kinds::kGraphDeploymentLabel)))
      related.push_back(&pod);
  }
  std::set<std::string_view> holders;
  if (model.adapter != nullptr) {
    for (const auto& endpoint : model.adapter->status.endpoints) {
      // During an update, an endpoint that is not ready may serve the previous source.
      if (endpoint.ready || !endpoint.source.empty()) holders.insert(endpoint.pod_name);
    }
  }

  ModelRoutes routes{.model = model.name, .hint = hint_for(model)};
  for (const kube::Pod* pod : related) {
    if (serves(*pod)) routes.peers.push_back(peer_of(*pod, frontend_port(*pod)));
  }
  for (const kube::Pod& pod : workers) {
    const auto port = plain_engine_port(pod);
    const bool holds = model.adapter == nullptr || holders.contains(pod.metadata.name);
    if (port && holds && serves(pod) && !serves_only_gateways(pod))
      routes.peers.push_back(peer_of(pod, *port));
  }
  routes.peers.resize(std::min(routes.peers.size(), kPeersMax));
  if (!routes.peers.empty()) return routes;
  return fail(Error::Kind::kNotFound, why_no_peer(model, workers, related) + ". " + routes.hint);
}

std::optional<ModelRoutes> gateway_routes(const NamedModel& model,
                                          const std::vector<kube::Pod>& gateways) {
  ModelRoutes routes{.model = model.name, .hint = hint_for(model)};
  const auto fits = [&model](const kube::Container& container) {
    return is_gateway_for(container, model.base) &&
           flag_value(container.args, "--tls-cert-file").empty();
  };
  for (const kube::Pod& pod : gateways) {
    if (serves(pod) && routes.peers.size() < kPeersMax &&
        std::ranges::any_of(pod.spec.containers, fits))
      routes.peers.push_back(peer_of(pod, frontend_port(pod)));
  }
  return routes.peers.empty() ? std::nullopt : std::optional(std::move(routes));
}

Async<ModelRoutes> find_routes(client::KubeClient& client, std::string ns, std::string word) {
  const client::ListQuery query{.ns = ns};
  auto models = co_await client.list<kinds::DynamoModel>(query);
  if (!models && models.error().kind == Error::Kind::kNotFound) models.emplace();  // no CRD
  if (!models) co_return std::unexpected(models.error());
  const NamedModel model = name_model(word, *models);
  CO_TRY(ModelRoutes routes, co_await find_pod_routes(client, ns, model));
  routes.is_base_instead = model.adapter == nullptr && model.name != word;
  co_return routes;
}

Async<ModelRoutes> find_pod_routes(client::KubeClient& client, std::string ns, NamedModel model) {
  client::ListQuery query{.ns = ns};
  query.label_selector = fmt::format("{}={}", kinds::kComponentTypeLabel, kinds::kGatewayType);
  CO_TRY(const auto gateways, co_await client.list<kube::Pod>(query));
  if (auto routes = gateway_routes(model, gateways)) co_return *std::move(routes);
  query.label_selector =
      fmt::format("{}={}", kinds::kBaseModelHashLabel, lora::base_model_hash(model.base));
  CO_TRY(auto workers, co_await client.list<kube::Pod>(query));
  std::erase_if(workers, kinds::is_group_follower);
  query.label_selector = fmt::format("{}=frontend", kinds::kComponentTypeLabel);
  CO_TRY(const auto frontends, co_await client.list<kube::Pod>(query));
  auto routes = plan_routes(model, workers, frontends);
  if (routes) co_return routes;
  co_return std::unexpected(
      std::move(routes).error().within(fmt::format("model {} in namespace {}", model.name, ns)));
}

Async<std::string> find_base_url(client::KubeClient& client, std::string ns, std::string base) {
  const client::ListQuery query{
      .ns = ns,
      .label_selector = fmt::format("{}={}", kinds::kComponentTypeLabel, kinds::kGatewayType)};
  CO_TRY(const auto gateways, co_await client.list<kube::Pod>(query));
  for (const kube::Pod& pod : gateways) {
    for (const kube::Container& container : pod.spec.containers) {
      if (!serves(pod) || !is_gateway_for(container, base)) continue;
      Url url = peer_of(pod, frontend_port(pod));
      if (!flag_value(container.args, "--tls-cert-file").empty()) url.scheme = "https";
      co_return co_await url_of_pod(client, pod, url);
    }
  }
  const NamedModel model{.name = base, .base = base};
  CO_TRY(const ModelRoutes routes, co_await find_pod_routes(client, ns, model));
  const kube::ObjectKey key{ns, routes.peers.front().host};
  CO_TRY(const kube::Pod pod, co_await client.get<kube::Pod>(key));
  co_return co_await url_of_pod(client, pod, routes.peers.front());
}

}  // namespace dynamod::ui
