// Resolves a model's name to its base model, its workers, and their frontends.
#include "ui/model_routes.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <optional>
#include <set>

#include <fmt/format.h>

#include "kinds/gateway_pod.h"
#include "kinds/group_pod.h"
#include "kinds/model/assessment.h"
#include "kinds/model/folder.h"
#include "kinds/names.h"
#include "kinds/worker/client_port.h"
#include "kinds/worker/dynamo_pod.h"
#include "kube/validation.h"
#include "protocol/engines/engine_traits.h"
#include "ui/engine_names.h"
#include "ui/plugin/base_models.h"
#include "ui/plugin/model_lookup.h"

namespace dynamod::ui {

namespace {

constexpr std::size_t kPeersMax = 8;  // each attempt costs a connection to the API server

bool serves(const kube::Pod& pod) {
  return kube::is_ready(pod) && !kube::terminating(pod);
}

Url url_of_port(const kube::Pod& pod, std::uint16_t port) {
  return {.scheme = "http", .host = pod.metadata.name, .port = port, .target = "/"};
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

struct PlainEngine {
  std::uint16_t port = 0;
  // It is empty if the agent takes the requests, under the names of the objects.
  std::optional<engines::EngineKind> kind = {};
  bool is_behind_agent = false;  // Adapters then have their plain names, also on SGLang.
};

// The agent's flags say where its engine listens. Nothing for a pod that needs a frontend.
std::optional<PlainEngine> plain_engine_of(const kube::Pod& pod) {
  std::vector<kube::Container> containers = pod.spec.containers;
  containers.insert(containers.end(), pod.spec.init_containers.begin(),
                    pod.spec.init_containers.end());  // the agent may be a native sidecar
  for (const kube::Container& container : containers) {
    std::vector<std::string> words = container.command;
    words.insert(words.end(), container.args.begin(), container.args.end());
    if (std::ranges::find(words, "agent") == words.end()) continue;
    const auto* engine = kinds::driven_engine(kinds::container_fields(container));
    if (engine == nullptr || engine->kind == engines::EngineKind::kDynamo) continue;
    // With a gateway, the engine knows adapters by other names.
    if (pod.metadata.annotation(kinds::kGatewayAnnotation) == "true")
      return PlainEngine{engines::kSystemPort};
    const auto kind = engine->is_standalone ? std::optional(engine->kind) : std::nullopt;
    if (const auto port = kinds::client_port_of(pod.metadata))
      return PlainEngine{*port, kind, true};
    if (const auto url = parse_url(flag_value(words, "--engine-url")))
      return PlainEngine{url->port, kind};
    const std::string text = flag_value(words, "--engine-port");
    std::uint16_t port = 0;
    std::from_chars(text.data(), text.data() + text.size(), port);
    return PlainEngine{port != 0 ? port : engine->port, kind};
  }
  return std::nullopt;
}

// Returns the names of the base model at the worker's engine, which may be unknown.
std::vector<std::string> engine_names_of(const kube::Pod& worker) {
  const auto engine = plain_engine_of(worker);
  return served_names_of(worker, engine ? engine->kind.value_or(engines::EngineKind::kVllm)
                                        : engines::EngineKind::kVllm);
}

// `names` are those of the base model at the peer. The user's own choice among them is kept.
Peer peer_with_names(Url url, const NamedModel& model, const std::vector<std::string>& names,
                     engines::EngineKind engine) {
  const bool is_known = names.empty() || std::ranges::count(names, model.name) > 0;
  const std::string base = is_known && model.adapter == nullptr ? model.name
                           : names.empty()                      ? model.base
                                                                : names.front();
  const std::string prefix = adapter_prefix_of(engine, base);
  return {std::move(url), model.adapter == nullptr ? base : prefix + model.name, prefix};
}

std::vector<const kube::Pod*> workers_of_base(const std::string& base, const ServingPods& pods) {
  const std::string hash = lora::base_model_hash(base);
  std::vector<const kube::Pod*> workers;
  for (const kube::Pod& pod : pods.workers) {
    if (pod.metadata.label(kinds::kBaseModelHashLabel) == hash) workers.push_back(&pod);
  }
  return workers;
}

// An empty `base` takes the gateways of every base model.
std::vector<Peer> gateway_peers(const NamedModel& model, const std::string& base,
                                const ServingPods& pods, Schemes schemes) {
  std::vector<Peer> peers;
  for (const kube::Pod& pod : pods.gateways) {
    for (const kube::Container& container : pod.spec.containers) {
      const std::vector<std::string>& args = container.args;
      if (!serves(pod) || args.empty() || args.front() != "gateway") continue;
      // A gateway without --base-model serves all.
      if (!base.empty() && !flag_value(args, "--base-model").empty() &&
          std::ranges::count(args, "--base-model=" + base) == 0)
        continue;
      Url url = url_of_port(pod, kinds::frontend_port_of(pod.spec));
      if (!flag_value(args, "--tls-cert-file").empty()) url.scheme = "https";
      if (url.scheme == "http" || schemes == Schemes::kHttpOrHttps)
        peers.push_back({std::move(url), model.name});
    }
  }
  return peers;
}

std::string_view graph_of_pod(const kube::Pod* pod) {
  return pod->metadata.label(kinds::kGraphDeploymentLabel);
}

Peer frontend_peer(const kube::Pod& frontend, const NamedModel& model,
                   const std::vector<const kube::Pod*>& workers) {
  std::vector<std::string> names;
  for (const kube::Pod* worker : workers) {
    if (names.empty() && serves(*worker) && graph_of_pod(worker) == graph_of_pod(&frontend))
      names = engine_names_of(*worker);
  }
  return peer_with_names(url_of_port(frontend, kinds::frontend_port_of(frontend.spec)), model,
                         names, engines::EngineKind::kDynamo);
}

std::vector<Peer> engine_peers(const NamedModel& model,
                               const std::vector<const kube::Pod*>& workers) {
  std::set<std::string_view> holders;
  if (model.adapter != nullptr) {
    for (const auto& endpoint : model.adapter->status.endpoints) {
      // During an update, an endpoint that is not ready may serve the previous source.
      if (endpoint.ready || !endpoint.source.empty()) holders.insert(endpoint.pod_name);
    }
  }
  std::vector<Peer> peers;
  for (const kube::Pod* pod : workers) {
    const auto engine = plain_engine_of(*pod);
    const bool holds = model.adapter == nullptr || holders.contains(pod->metadata.name);
    if (!engine || !holds || !serves(*pod) || serves_only_gateways(*pod)) continue;
    const Url url = url_of_port(*pod, engine->port);
    const auto naming = engine->is_behind_agent ? engines::EngineKind::kVllm : engine->kind;
    peers.push_back(naming ? peer_with_names(url, model, engine_names_of(*pod), *naming)
                           : Peer{url, model.name});
    if (peers.size() == kPeersMax) break;
  }
  return peers;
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

std::string why_no_peer(const NamedModel& model, const std::vector<const kube::Pod*>& workers,
                        const std::vector<const kube::Pod*>& frontends) {
  if (!frontends.empty()) {
    return fmt::format("frontend {} is not ready: {}", frontends.front()->metadata.name,
                       kube::unready_text(*frontends.front()));
  }
  if (workers.empty()) return "no pod serves base model " + model.base;
  if (std::ranges::none_of(workers, [](const kube::Pod* pod) { return serves(*pod); })) {
    return fmt::format("worker {} is not ready: {}", workers.front()->metadata.name,
                       kube::unready_text(*workers.front()));
  }
  if (is_on_demand(model))
    return "only a gateway loads it, and none without TLS is ready; name one with --url";
  if (serves_only_gateways(*workers.front()) && plain_engine_of(*workers.front()))
    return "its workers serve only a gateway, and none without TLS is ready; name one with --url";
  if (plain_engine_of(*workers.front())) return "no worker has loaded it";
  return "its workers have no frontend; add one to the graph, or name one with --url";
}

bool targets_port(const kube::ServicePort& port, const kube::Pod& pod, std::uint16_t number) {
  const json::string* name = port.target_port.if_string();
  if (name == nullptr) return port.target_port == json::value(std::int64_t{number});
  return std::ranges::any_of(pod.spec.containers, [&](const kube::Container& container) {
    return std::ranges::any_of(container.ports, [&](const kube::ContainerPort& each) {
      return std::string_view(each.name) == *name && each.container_port == number;
    });
  });
}

// On one machine, only pods resolve the names of Services.
std::string client_url(const kube::Pod& pod, Url url, const std::vector<kube::Service>& services) {
  url.host = pod.status.pod_ip;
  if (url.host.starts_with("127.")) {
    const auto extra =
        split_host_port(flag_value(pod.spec.containers.front().args, "--extra-address"));
    if (extra) {
      const auto& [host, port] = *extra;
      url.host = host.empty() || host == "0.0.0.0" || host == "::" ? "localhost" : host;
      url.port = port;
    }
    return url.origin() + "/v1";
  }
  const auto is_label = [&pod](const auto& entry) {
    return pod.metadata.label(entry.first) == std::string_view(entry.second);
  };
  for (const kube::Service& service : services) {
    const kube::Labels& selector = service.spec.selector;
    if (selector.empty() || !std::ranges::all_of(selector, is_label)) continue;
    for (const kube::ServicePort& port : service.spec.ports) {
      if (!targets_port(port, pod, url.port)) continue;
      return fmt::format("{}://{}.{}.svc:{}/v1", url.scheme, service.metadata.name, pod.metadata.ns,
                         port.port);
    }
  }
  return url.origin() + "/v1";
}

Async<ServingPods> read_serving_pods(client::KubeClient& client, std::string ns) {
  ServingPods pods;
  client::ListQuery query{.ns = std::move(ns)};
  query.label_selector = fmt::format("{}={}", kinds::kComponentTypeLabel, kinds::kGatewayType);
  CO_TRY(pods.gateways, co_await client.list<kube::Pod>(query));
  query.label_selector = fmt::format("{}=frontend", kinds::kComponentTypeLabel);
  CO_TRY(pods.frontends, co_await client.list<kube::Pod>(query));
  query.label_selector = kinds::kBaseModelHashLabel;
  CO_TRY(pods.workers, co_await client.list<kube::Pod>(query));
  std::erase_if(pods.workers, kinds::is_group_follower);
  co_return pods;
}

Result<ModelRoutes> routes_in_namespace(const NamedModel& model, const ServingPods& pods,
                                        const std::string& ns) {
  auto routes = plan_routes(model, pods);
  if (routes) return routes;
  return std::unexpected(
      std::move(routes).error().within(fmt::format("model {} in namespace {}", model.name, ns)));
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

bool has_folder_for(const kube::Pod& gateway, const std::string& name) {
  const auto covers = [&name](std::string_view argument) {
    constexpr std::string_view kFlag = "--adapters-from=";
    if (!argument.starts_with(kFlag)) return false;
    const Result<kinds::Folder> folder = kinds::parse_folder(argument.substr(kFlag.size()));
    return folder && name.starts_with(folder->name_prefix);
  };
  return !gateway.spec.containers.empty() &&
         std::ranges::any_of(gateway.spec.containers.front().args, covers);
}

NamedModel name_served_model(const std::string& word, const std::vector<kinds::DynamoModel>& models,
                             const ServingPods& pods) {
  NamedModel named = name_model(word, models);
  if (named.adapter != nullptr || named.base != word || !workers_of_base(word, pods).empty())
    return named;
  for (const kube::Pod& worker : pods.workers) {
    const std::string base(worker.metadata.annotation(kinds::kBaseModelAnnotation));
    if (base.empty()) continue;
    const std::vector<std::string> names = engine_names_of(worker);
    if (std::ranges::count(names, word) > 0) return {.name = word, .base = base};
    const auto engine = plain_engine_of(worker);
    if (!engine || !engine->kind) continue;
    const std::string prefix = adapter_prefix_of(*engine->kind, names.empty() ? base : names[0]);
    if (prefix.empty() || !word.starts_with(prefix)) continue;
    NamedModel adapter = name_model(word.substr(prefix.size()), models);
    if (adapter.adapter != nullptr && adapter.base == base) return adapter;
  }
  return named;
}

Result<ModelRoutes> plan_routes(const NamedModel& model, const ServingPods& pods, Schemes schemes) {
  const std::vector<const kube::Pod*> workers = workers_of_base(model.base, pods);
  ModelRoutes routes{.model = model.name,
                     .peers = gateway_peers(model, model.base, pods, schemes),
                     .hint = hint_for(model)};
  std::vector<const kube::Pod*> frontends;
  if (routes.peers.empty()) {
    for (const kube::Pod& pod : pods.frontends) {
      if (!workers.empty() && std::ranges::count(workers, graph_of_pod(&pod), graph_of_pod) == 0)
        continue;
      frontends.push_back(&pod);
      if (serves(pod)) routes.peers.push_back(frontend_peer(pod, model, workers));
    }
    std::ranges::move(engine_peers(model, workers), std::back_inserter(routes.peers));
    // A gateway learns the served names from the engines, also those that no command line shows.
    if (workers.empty() && model.adapter == nullptr)
      std::ranges::move(gateway_peers(model, "", pods, schemes), std::back_inserter(routes.peers));
  }
  routes.peers.resize(std::min(routes.peers.size(), kPeersMax));
  if (!routes.peers.empty()) return routes;
  return fail(Error::Kind::kNotFound, why_no_peer(model, workers, frontends) + ". " + routes.hint);
}

Result<ClientAddress> client_address(const std::string& base, const ServingPods& pods,
                                     const std::vector<kube::Service>& services) {
  TRY(const ModelRoutes routes,
      plan_routes({.name = base, .base = base}, pods, Schemes::kHttpOrHttps));
  const Peer& peer = routes.peers.front();
  ClientAddress address{.base_name = peer.model, .adapter_prefix = peer.adapter_prefix};
  for (const auto* group : {&pods.gateways, &pods.frontends, &pods.workers}) {
    for (const kube::Pod& pod : *group) {
      if (pod.metadata.name == peer.url.host) address.url = client_url(pod, peer.url, services);
    }
  }
  return address;
}

Async<ModelRoutes> find_routes(client::KubeClient& client, std::string ns, std::string word) {
  const client::ListQuery query{.ns = ns};
  auto models = co_await client.list<kinds::DynamoModel>(query);
  if (!models && models.error().kind == Error::Kind::kNotFound) models.emplace();  // no CRD
  if (!models) co_return std::unexpected(models.error());
  CO_TRY(const ServingPods pods, co_await read_serving_pods(client, ns));
  const NamedModel model = name_served_model(word, *models, pods);
  CO_TRY(ModelRoutes routes, routes_in_namespace(model, pods, ns));
  routes.is_base_instead = model.adapter == nullptr && model.name != word;
  std::string base = model.base;
  // An adapter in a folder has no object before its first request.
  for (const kube::Pod& gateway : pods.gateways) {
    if (model.adapter != nullptr || !has_folder_for(gateway, word)) continue;
    const std::vector<std::string>& args = gateway.spec.containers.front().args;
    const auto names_base = [](const std::string& one) { return one.starts_with("--base-model"); };
    if (std::ranges::count_if(args, names_base) == 1) base = flag_value(args, "--base-model");
  }
  const auto is_serving = [](const kube::Pod* pod) { return serves(*pod); };
  if (std::ranges::none_of(workers_of_base(base, pods), is_serving)) {
    const std::set<std::string> idle = co_await idle_base_models(client, ns);
    if (idle.contains(base)) routes.idle_base = base;
  }
  co_return routes;
}

Async<ModelRoutes> find_pod_routes(client::KubeClient& client, std::string ns, NamedModel model) {
  CO_TRY(const ServingPods pods, co_await read_serving_pods(client, ns));
  co_return routes_in_namespace(model, pods, ns);
}

Task<std::vector<Result<ClientAddress>>> find_client_addresses(client::KubeClient& client,
                                                               std::vector<kube::ObjectKey> bases) {
  std::vector<Result<ClientAddress>> addresses;
  while (addresses.size() < bases.size()) {
    const client::ListQuery all{.ns = bases[addresses.size()].ns};
    const Result<ServingPods> pods = co_await read_serving_pods(client, all.ns);
    // A user who may not list Services gets a pod's address.
    auto services = co_await client.list<kube::Service>(all);
    if (!services) services.emplace();
    for (std::size_t i = addresses.size(); i < bases.size() && bases[i].ns == all.ns; ++i) {
      addresses.push_back(pods ? client_address(bases[i].name, *pods, *services)
                               : std::unexpected(pods.error()));
    }
  }
  co_return addresses;
}

Async<std::string> find_base_url(client::KubeClient& client, std::string ns, std::string base) {
  const std::vector bases{kube::ObjectKey{std::move(ns), std::move(base)}};
  const auto addresses = co_await find_client_addresses(client, bases);
  CO_TRY(const ClientAddress address, addresses.front());
  co_return address.url;
}

}  // namespace dynamod::ui
