// Joining pods and slices, and reading off a pod what matters about its worker.
#include "controllers/model/workers/members.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/text/number.h"
#include "controllers/model/state/debt_record.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/worker/dynamo_pod.h"
#include "kinds/worker/next_to_stop.h"
#include "kinds/worker/pod_reading.h"
#include "protocol/lora/log_excerpt.h"
#include "protocol/placement/agent_token.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::controllers::model {

namespace {

const kube::Container* serving_container(const kube::Pod& pod, std::uint16_t port) {
  const auto& containers = pod.spec.containers;
  const auto has_port = [port](const kube::Container& container) {
    return std::ranges::count(container.ports, port, &kube::ContainerPort::container_port) > 0;
  };
  const auto declaring = std::ranges::find_if(containers, has_port);
  if (declaring != containers.end()) return &*declaring;
  for (const kube::Container& sidecar : pod.spec.init_containers) {
    if (is_agent(sidecar) || has_port(sidecar)) return &sidecar;
  }
  const auto main = std::ranges::find(containers, "main", &kube::Container::name);
  if (main != containers.end()) return &*main;
  return containers.empty() ? nullptr : &containers.front();
}

const kube::ContainerStatus* status_of(const kube::Pod& pod, const kube::Container* container) {
  if (container == nullptr) return nullptr;
  for (const auto* statuses :
       {&pod.status.container_statuses, &pod.status.init_container_statuses}) {
    const auto found = std::ranges::find(*statuses, container->name, &kube::ContainerStatus::name);
    if (found != statuses->end()) return &*found;
  }
  return nullptr;
}

// "dynamo.vllm" in the command or the arguments of the container `main`.
bool runs_vllm(const kube::Pod& pod) {
  const auto main = std::ranges::find(pod.spec.containers, "main", &kube::Container::name);
  return main != pod.spec.containers.end() && kinds::mentioned_backend(*main) == "vllm";
}

// The text of a container that has ended has the tail of its log at the end.
std::string unready_message(const kube::Pod& pod) {
  std::string text = kube::unready_text(pod);
  for (const auto* list : {&pod.status.init_container_statuses, &pod.status.container_statuses}) {
    for (const kube::ContainerStatus& container : *list) {
      const auto& ended = container.state.terminated;
      if (!ended || ended->message.empty() || !text.ends_with(ended->message)) continue;
      text.resize(text.size() - ended->message.size());
      return text + lora::log_excerpt(ended->message);
    }
  }
  return text;
}

// Pod uid -> addresses that slices give it, and the names of the Services.
struct SliceIndex {
  std::map<std::string, std::set<std::string>> addresses;
  std::set<std::string> services;
};

SliceIndex index_slices(const std::vector<SlicePtr>& slices) {
  SliceIndex index;
  for (const SlicePtr& slice : slices) {
    const std::string service(slice->metadata.label(kube::kServiceNameLabel));
    bool used = false;
    for (const kube::SliceEndpoint& endpoint : slice->endpoints) {
      if (!endpoint.target_ref || endpoint.target_ref->kind != "Pod") continue;
      used = true;
      index.addresses[endpoint.target_ref->uid].insert(endpoint.addresses.begin(),
                                                       endpoint.addresses.end());
    }
    if (used && !service.empty()) index.services.insert(service);
  }
  return index;
}

bool is_own_address(const kube::Pod& pod, const std::string& address) {
  return pod.status.pod_ip == address ||
         std::ranges::count(pod.status.pod_ips, address, &kube::PodIp::ip) > 0;
}

bool has_agent_container(const kube::Pod& pod) {
  return std::ranges::any_of(pod.spec.containers, is_agent) ||
         std::ranges::any_of(pod.spec.init_containers, is_agent);
}

bool has_peer_token(const kube::Container& container) {
  const auto is_variable = [](const kube::EnvVar& variable) {
    return variable.name.view() == placement::kPeerTokenVariable && !variable.value.empty();
  };
  const auto has_flag = [](const std::string& word) { return word.contains("--peer-token-file"); };
  return std::ranges::any_of(container.env, is_variable) ||
         std::ranges::any_of(container.command, has_flag) ||
         std::ranges::any_of(container.args, has_flag);
}

Arrival arrival_of(const kube::Pod& pod) {
  const auto fails = [](const kube::ContainerStatus& container) {
    const auto& [waiting, terminated] = container.state;
    if (terminated) return terminated->exit_code != 0;
    return waiting && waiting->reason != "ContainerCreating" &&
           waiting->reason != "PodInitializing";
  };
  if (std::ranges::any_of(pod.status.init_container_statuses, fails) ||
      std::ranges::any_of(pod.status.container_statuses, fails))
    return Arrival::kNotExpected;
  if (!pod.status.pod_ip.empty()) return Arrival::kRunning;
  return pod.spec.node_name.empty() ? Arrival::kUnscheduled : Arrival::kScheduled;
}

// The group in which a vLLM prefill worker is covered by a sibling; nothing for other pods.
std::optional<std::string> prefill_group(const kube::Pod& pod) {
  const auto label = [&](std::string_view name) { return std::string(pod.metadata.label(name)); };
  if (!kinds::has_prefill_role(pod) || !runs_vllm(pod)) return std::nullopt;
  if (const std::string graph = label(kinds::kGraphDeploymentLabel); !graph.empty())
    return "graph:" + graph;
  if (const std::string selector = label(kinds::kSelectorLabel); !selector.empty())
    return "workload:" + selector;
  const kube::OwnerReference* owner = pod.metadata.controller_owner();
  return owner == nullptr ? std::nullopt : std::optional("workload:" + owner->name);
}

}  // namespace

WorkerIdentity identify(const kube::Pod& pod, PortOverride fixed) {
  const std::uint16_t port = worker_port_of(pod, fixed);
  WorkerIdentity identity;
  identity.name_space = pod.metadata.ns;
  identity.pod_name = pod.metadata.name;
  identity.pod_uid = pod.metadata.uid;
  if (const auto* status = status_of(pod, serving_container(pod, port))) {
    identity.incarnation = status->container_id + "#" + std::to_string(status->restart_count);
  }
  if (!pod.status.pod_ip.empty()) {
    identity.address =
        Url{.scheme = "http", .host = pod.status.pod_ip, .port = port, .target = "/"};
  }
  identity.callable =
      !identity.address.host.empty() && kube::containers_ready(pod) && !kube::ended(pod);
  identity.has_unready_agent = !identity.callable && !identity.address.host.empty() &&
                               pod.status.phase == "Running" && !pod.metadata.deleting() &&
                               has_agent_container(pod);
  identity.runs_vllm = runs_vllm(pod);
  identity.terminating = kube::terminating(pod);
  return identity;
}

WorkerView describe_worker(const kube::Pod& pod, PortOverride fixed) {
  WorkerView worker;
  static_cast<WorkerIdentity&>(worker) = identify(pod, fixed);
  if (!worker.address.host.empty()) worker.origin = worker.address.origin();
  const kube::Container* serving = serving_container(pod, worker_port_of(pod, fixed));
  const auto* status = status_of(pod, serving);
  worker.has_started_agent = status != nullptr && is_agent(*serving) && !kube::ended(pod) &&
                             (!status->container_id.empty() || status->restart_count > 0);
  // Between two crashes the pod still names the last container, which no longer runs.
  if (status != nullptr && !status->state.waiting && !status->state.terminated)
    worker.container_id = status->container_id;
  worker.pod_ready = kube::is_ready(pod);
  worker.has_agent_container = has_agent_container(pod);
  worker.shares_files = serving != nullptr && has_peer_token(*serving);
  worker.arrival = arrival_of(pod);
  worker.has_failing_container = !worker.pod_ready && worker.arrival == Arrival::kNotExpected;
  worker.pod_message = unready_message(pod);
  worker.is_prefill = kinds::has_prefill_role(pod);
  worker.prefill_group = prefill_group(pod);
  worker.debts = debts_of(pod);
  worker.key = placement::rendezvous_key(pod.metadata.uid);
  worker.node = placement::rendezvous_key(pod.spec.node_name);
  worker.graph = pod.metadata.label(kinds::kGraphDeploymentLabel);
  worker.component = placement::rendezvous_key(pod.metadata.label(kinds::kSelectorLabel));
  worker.source = placement::rendezvous_key(pod.metadata.label("pod-template-hash"));
  worker.is_next_to_stop = kinds::is_next_to_stop(pod);
  return worker;
}

Members join_members(const std::string& base_model, const std::vector<PodPtr>& pods,
                     const std::vector<SlicePtr>& slices, PortOverride fixed) {
  const SliceIndex index = index_slices(slices);
  Members members;
  members.services = index.services.size();
  std::set<std::string_view> graphs_with_prefill;
  for (const PodPtr& pod : pods) {
    if (kinds::has_prefill_role(*pod))
      graphs_with_prefill.insert(pod->metadata.label(kinds::kGraphDeploymentLabel));
  }
  const kube::Pod* previous = nullptr;
  std::uint32_t stated_slots = 0;
  bool falls_back = false;
  for (const PodPtr& pod : pods) {
    WorkerView member = describe_worker(*pod, fixed);
    // The replicas of a workload are neighbours, so most command lines are read only once.
    if (previous == nullptr || previous->spec.containers != pod->spec.containers ||
        previous->spec.init_containers != pod->spec.init_containers ||
        previous->metadata.annotation(kinds::kGatewayAnnotation) !=
            pod->metadata.annotation(kinds::kGatewayAnnotation)) {
      const kinds::PodReading reading = kinds::read_pod(pod->spec);
      stated_slots = reading.stated_host_slots();
      falls_back = kinds::falls_back_to_base(*pod);
      members.has_one_batch_slot = members.has_one_batch_slot || reading.has_one_batch_slot();
      members.has_old_dynamo = members.has_old_dynamo || kinds::predates_holder_routing(pod->spec);
    }
    previous = pod.get();
    member.falls_back_to_base = falls_back;
    const auto annotated =
        parse_number<std::uint32_t>(pod->metadata.annotation(kinds::kHostSlotsAnnotation));
    member.host_slots = annotated > 0U ? *annotated : stated_slots;
    std::string group = kinds::dynamo_namespace_of(pod->spec);
    member.generation = placement::rendezvous_key(
        member.graph + "/" + kinds::worker_suffix_of(pod->spec) +
        (pod->metadata.annotation(kinds::kVersionedNamesAnnotation) == "true" ? "/versioned" : ""));
    if (graphs_with_prefill.contains(member.graph))
      group = member.graph + (kinds::has_prefill_role(*pod) ? "/prefill" : "/decode");
    if (!group.empty()) member.group = placement::rendezvous_key(group);
    const auto listed = index.addresses.find(pod->metadata.uid);
    member.is_in_service = listed != index.addresses.end() && !member.terminating;
    const std::string base(pod->metadata.annotation(kinds::kBaseModelAnnotation));
    if (!base.empty() && base != base_model) {
      members.warnings.push_back({pod->metadata.name, "serves base model " + base +
                                                          ", whose hash is the same as that of " +
                                                          base_model + ": it is left alone"});
      continue;
    }
    if (listed != index.addresses.end()) {
      for (const std::string& address : listed->second) {
        if (is_own_address(*pod, address)) continue;
        members.warnings.push_back(
            {pod->metadata.name, "an EndpointSlice gives it the address " + address +
                                     ", which is not the pod's: it is ignored"});
      }
    }
    members.all.push_back(std::move(member));
  }
  std::ranges::sort(members.all, {}, &WorkerView::pod_name);
  std::ranges::sort(members.warnings);
  return members;
}

}  // namespace dynamod::controllers::model
