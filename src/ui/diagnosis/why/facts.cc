#include "ui/diagnosis/why/facts.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "kinds/gateway_pod.h"
#include "kinds/model/reasons.h"
#include "kube/selector.h"
#include "protocol/weights/pod_contract.h"
#include "protocol/worker/lora_api.h"
#include "ui/diagnosis/cluster_reader.h"
#include "ui/diagnosis/why/scene.h"
#include "ui/plugin/model_lookup.h"

namespace dynamod::diagnosis {

namespace {

// An OnDemand model has no status during the first 5 s in which its source is resolved.
constexpr Duration kCatchUpLimit = std::chrono::seconds(8);
constexpr Duration kCatchUpPeriod = std::chrono::milliseconds(250);
constexpr std::size_t kProbedPortsMax = 8;

Async<> await_status(const ClusterReader& reader, ModelFacts* facts) {
  const SteadyTime deadline = reader.clock().now() + kCatchUpLimit;
  const kube::ObjectKey key = facts->model->metadata.key();
  while (!is_observed(*facts->model) && reader.clock().now() < deadline) {
    co_await reader.clock().sleep_for(kCatchUpPeriod);
    CO_TRY(facts->model, co_await reader.client().get<kinds::DynamoModel>(key));
  }
  co_return Result<>();
}

Task<std::vector<std::string>> find_namesakes(ClusterReader& reader, std::string name) {
  std::vector<std::string> namespaces;
  if (!kube::is_dns_subdomain(name)) co_return namespaces;
  const client::ListQuery query{.field_selector = "metadata.name=" + name};
  const Listing found = co_await reader.list(kinds::DynamoModel::kType, query);
  for (const json::object& model : found.items) namespaces.push_back(key_of(model).ns);
  co_return namespaces;
}

Task<Listing> list_workloads(ClusterReader& reader, std::string ns) {
  const client::ListQuery query{.ns = std::move(ns)};
  Listing all;
  for (const kube::ResourceType& type : kWorkloadTypes) {
    Listing some = co_await reader.list(type, query);
    std::ranges::move(some.items, std::back_inserter(all.items));
    if (!all.error) all.error = std::move(some.error);
  }
  co_return all;
}

// The operator's port first.
std::vector<std::uint16_t> ports_to_probe(const kube::Pod& pod, std::string_view address) {
  const Result<Url> url = parse_url(address);
  std::vector<std::uint16_t> ports = {url ? url->port : kinds::kWorkerPort};
  for (const kube::Container& container : pod.spec.containers) {
    for (const kube::ContainerPort& declared : container.ports) {
      const auto port = static_cast<std::uint16_t>(declared.container_port);
      if (ports.size() < kProbedPortsMax && port != ports.front()) ports.push_back(port);
    }
  }
  return ports;
}

Async<WorkerProbe> probe_worker(ClusterReader& reader, kube::Pod pod, std::string address) {
  const std::vector<std::uint16_t> ports = ports_to_probe(pod, address);
  std::vector<Async<std::string>> calls;
  for (const std::uint16_t port : ports)
    calls.push_back(reader.get_from_pod(pod.metadata.key(), port, std::string(worker::kLorasPath)));
  const ClusterReader::Answers answers = co_await reader.all(std::move(calls));
  WorkerProbe probe{.port = ports.front()};
  for (std::size_t i = 0; i < ports.size() && !probe.answers_on; ++i) {
    if (!answers[i] && answers[i].error().kind == Error::Kind::kForbidden)
      co_return std::unexpected(answers[i].error());
    const auto list = worker::parse_lora_answer(answers[i].value_or(""));
    if (list && list->names) probe.answers_on = ports[i];
  }
  co_return probe;
}

// Only the first unreachable worker is reported, so only that one is probed.
Task<> probe_unreachable(ClusterReader& reader, ModelFacts* facts, std::vector<kube::Pod> pods) {
  for (const kinds::ModelEndpoint& endpoint : facts->model->status.endpoints) {
    if (endpoint.reason != kinds::Reason::kUnreachable) continue;
    const std::string name = endpoint.pod_name.str();
    const auto pod = std::ranges::find(pods, name, [](const auto& p) { return p.metadata.name; });
    if (pod == pods.end()) co_return;
    auto probe = co_await probe_worker(reader, *pod, endpoint.address.str());
    facts->probes.emplace(name, std::move(probe));
    co_return;
  }
}

Task<> gather_surroundings(ClusterReader& reader, ModelFacts* facts) {
  const std::string hash_label(kinds::kBaseModelHashLabel);
  const std::string base = facts->model->spec.base_model_name;
  client::ListQuery query{.ns = facts->ns, .label_selector = hash_label};
  facts->workers = co_await reader.list(kube::Pod::kType, query);
  query.label_selector = fmt::format("{}={}", kinds::kComponentTypeLabel, kinds::kGatewayType);
  facts->gateways = co_await reader.list(kube::Pod::kType, query);
  facts->workloads = co_await list_workloads(reader, facts->ns);

  const std::vector<kube::Pod> pods =
      has_weights_users(*facts)
          ? pods_naming(facts->model->metadata.name, facts->weights_pods.items)
          : workers_of(base, facts->workers.items);
  if (pods.empty() && !facts->workers.error) {
    query = {.label_selector = hash_label + "=" + lora::base_model_hash(base)};
    facts->workers_elsewhere = co_await reader.list(kube::Pod::kType, query);
  }
  if (!std::ranges::all_of(pods, kube::containers_ready)) {
    query = {.ns = facts->ns, .field_selector = "type=Warning,involvedObject.kind=Pod"};
    facts->events = co_await reader.list(kCoreEvents, query);
  }
  co_await probe_unreachable(reader, facts, pods);
}

}  // namespace

Async<ModelFacts> gather_model_facts(ClusterReader& reader, std::string ns, std::string name,
                                     ui::ShellCommands commands) {
  ModelFacts facts{.ns = ns, .name = name};
  facts.model = co_await ui::find_model(reader.client(), ns, name, commands);
  if (!facts.model && facts.model.error().kind != Error::Kind::kNotFound)
    co_return std::unexpected(facts.model.error());
  // Pods may also name a model that does not exist, or that is no base model.
  client::ListQuery query{.ns = ns, .label_selector = std::string(weights::kPodLabel)};
  facts.weights_pods = co_await reader.list(kube::Pod::kType, query);
  if (!facts.model) {
    facts.name = ui::without_model_resource(name);
    facts.namesakes = co_await find_namesakes(reader, facts.name);
    query.label_selector = kinds::kBaseModelHashLabel;
    facts.workers = co_await reader.list(kube::Pod::kType, query);
    query.label_selector = fmt::format("{}={}", kinds::kComponentTypeLabel, kinds::kGatewayType);
    facts.gateways = co_await reader.list(kube::Pod::kType, query);
    // The name may be that of a graph, or of a base model whose graph has paused an update.
    query.label_selector.clear();
    Listing graphs = co_await reader.list(kGraphs, query);
    facts.workloads.items = std::move(graphs.items);
    co_return facts;
  }
  facts.installation = co_await find_installation(reader, ns);
  // The Lease ages while the rest is read.
  facts.now = reader.clock().wall();
  if (check_operator(facts.installation, ns, facts.now, commands).verdict != Verdict::kBroken)
    CO_CHECK(co_await await_status(reader, &facts));
  co_await gather_surroundings(reader, &facts);
  co_return facts;
}

}  // namespace dynamod::diagnosis
