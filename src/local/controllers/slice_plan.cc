// Pods that serve the same ports share slices.
#include "local/controllers/slice_plan.h"

#include <algorithm>
#include <map>
#include <utility>

#include "local/controllers/owned.h"

namespace dynamod::controllers::builtin {

namespace {

constexpr std::string_view kHeadlessLabel = "service.kubernetes.io/headless";

struct Group {
  std::string address_type;
  std::vector<EndpointPort> ports;

  friend auto operator<=>(const Group&, const Group&) = default;
};

// By the uid of their pods.
using Wanted = std::map<std::string, Endpoint>;

bool is_headless(const Service& service) {
  return service.spec.cluster_ip == "None";
}

kube::Labels labels_of(const Service& service) {
  kube::Labels labels = service.metadata.labels;
  labels.erase(std::string(kHeadlessLabel));
  if (is_headless(service)) labels[std::string(kHeadlessLabel)] = "";
  labels[std::string(kube::kServiceNameLabel)] = service.metadata.name;
  labels[std::string(kManagedByLabel)] = kSliceController;
  return labels;
}

Endpoint endpoint_of(const Service& service, const Pod& pod, std::vector<std::string> addresses) {
  const bool serving = is_ready(pod);
  const bool terminating = pod.metadata.deleting();
  const bool ready = service.spec.publish_not_ready_addresses || (serving && !terminating);
  Endpoint endpoint{.addresses = std::move(addresses),
                    .conditions = {ready, serving, terminating},
                    .target_ref = {"Pod", pod.metadata.ns, pod.metadata.name, pod.metadata.uid},
                    .node_name = pod.spec.node_name};
  if (!pod.spec.hostname.empty() && pod.spec.subdomain == service.metadata.name)
    endpoint.hostname = pod.spec.hostname;
  return endpoint;
}

std::vector<std::string> address_types(const Service& service) {
  if (service.spec.ip_families.empty()) return {"IPv4"};
  return service.spec.ip_families;  // the same words
}

std::map<Group, Wanted> group_pods(const Service& service, const Pods& pods) {
  std::map<Group, Wanted> groups;
  for (const PodPtr& pod : pods) {
    if (!has_endpoint(*pod)) continue;
    const std::vector<EndpointPort> ports = ports_of(service, *pod);
    if (ports.empty() && !service.spec.ports.empty()) continue;
    for (const std::string& type : address_types(service)) {
      std::vector<std::string> addresses;
      for (const auto& [ip] : pod->status.pod_ips)
        if (ip.contains(':') == (type == "IPv6")) addresses.push_back(ip);
      if (addresses.empty()) continue;
      groups[{type, ports}][pod->metadata.uid] = endpoint_of(service, *pod, std::move(addresses));
    }
  }
  // One empty slice says that the Service is known and nobody serves it.
  for (const std::string& type : address_types(service)) {
    const bool any = std::ranges::any_of(
        groups, [&](const auto& group) { return group.first.address_type == type; });
    if (!any) groups[{type, {}}] = {};
  }
  return groups;
}

// Keeps what is still wanted where it stands, and takes it out of `wanted`.
std::vector<Endpoint> keep_endpoints(const EndpointSlice& slice, Wanted& wanted) {
  std::vector<Endpoint> kept;
  for (const Endpoint& endpoint : slice.endpoints) {
    const auto found = wanted.extract(endpoint.target_ref.uid);
    if (!found.empty()) kept.push_back(std::move(found.mapped()));
  }
  return kept;
}

void fill(EndpointSlice& slice, Wanted& wanted) {
  while (!wanted.empty() && slice.endpoints.size() < kSliceEndpointsMax)
    slice.endpoints.push_back(std::move(wanted.extract(wanted.begin()).mapped()));
}

EndpointSlice new_slice(const Service& service, const Group& group) {
  EndpointSlice slice{.address_type = group.address_type, .ports = group.ports};
  slice.metadata.generate_name = service.metadata.name + "-";
  slice.metadata.ns = service.metadata.ns;
  slice.metadata.labels = labels_of(service);
  slice.metadata.owner_references = {controller_reference(Service::kType, service.metadata)};
  return slice;
}

bool same(const EndpointSlice& a, const EndpointSlice& b) {
  return a.metadata.labels == b.metadata.labels && a.endpoints == b.endpoints && a.ports == b.ports;
}

// The slices of one group: those of its ports first, then any that are of no use else.
std::vector<SlicePtr> take_slices(const Group& group, std::vector<SlicePtr>& free,
                                  const std::map<Group, Wanted>& groups) {
  std::vector<SlicePtr> taken;
  std::erase_if(free, [&](const SlicePtr& slice) {
    const bool ours = slice->address_type == group.address_type && slice->ports == group.ports;
    if (ours) taken.push_back(slice);
    return ours;
  });
  if (!taken.empty()) return taken;
  const auto idle = std::ranges::find_if(free, [&](const SlicePtr& slice) {
    return slice->address_type == group.address_type &&
           !groups.contains({slice->address_type, slice->ports});
  });
  if (idle == free.end()) return taken;
  taken.push_back(*idle);
  free.erase(idle);
  return taken;
}

}  // namespace

bool selects(const Service& service, const Pod& pod) {
  if (service.spec.selector.empty() || service.spec.type == "ExternalName") return false;
  return std::ranges::all_of(service.spec.selector, [&](const auto& label) {
    const auto found = pod.metadata.labels.find(label.first);
    return found != pod.metadata.labels.end() && found->second == label.second;
  });
}

bool has_endpoint(const Pod& pod) {
  return !ended(pod) && !pod.status.pod_ips.empty();
}

std::vector<EndpointPort> ports_of(const Service& service, const Pod& pod) {
  std::vector<EndpointPort> ports;
  for (const ServicePort& port : service.spec.ports) {
    std::int32_t number = port.port;
    if (port.target_port.is_number()) number = port.target_port.to_number<std::int32_t>();
    if (const json::string* const name = port.target_port.if_string()) {
      number = 0;
      for (const auto* const containers : {&pod.spec.containers, &pod.spec.init_containers})
        for (const Container& container : *containers)
          for (const ContainerPort& each : container.ports)
            if (number == 0 && each.name == *name && each.protocol == port.protocol)
              number = each.container_port;
    }
    if (number != 0) ports.push_back({port.name, port.protocol, number, port.app_protocol});
  }
  return ports;
}

SlicePlan plan_slices(const Service& service, const Pods& pods,
                      const std::vector<SlicePtr>& slices) {
  SlicePlan plan;
  std::vector<SlicePtr> free = slices;
  std::erase_if(free, [](const SlicePtr& slice) { return slice->metadata.deleting(); });
  const std::map<Group, Wanted> groups = group_pods(service, pods);
  const kube::Labels labels = labels_of(service);
  for (const auto& [group, members] : groups) {
    Wanted wanted = members;
    std::vector<SlicePlan::Change> kept;
    for (const SlicePtr& slice : take_slices(group, free, groups)) {
      EndpointSlice now = *slice;
      now.endpoints = keep_endpoints(*slice, wanted);
      now.ports = group.ports;
      now.metadata.labels = labels;
      kept.push_back({slice, std::move(now)});
    }
    for (SlicePlan::Change& change : kept) fill(change.now, wanted);
    bool empty = true;  // one slice stays even so
    for (SlicePlan::Change& change : kept) {
      const bool needed = !change.now.endpoints.empty() || (members.empty() && empty);
      empty = empty && !needed;
      if (!needed)
        plan.remove.push_back(change.before);
      else if (!same(*change.before, change.now))
        plan.change.push_back(std::move(change));
    }
    while (!wanted.empty() || (members.empty() && empty)) {
      EndpointSlice slice = new_slice(service, group);
      fill(slice, wanted);
      plan.create.push_back(std::move(slice));
      empty = false;
    }
  }
  std::ranges::move(free, std::back_inserter(plan.remove));
  return plan;
}

}  // namespace dynamod::controllers::builtin
