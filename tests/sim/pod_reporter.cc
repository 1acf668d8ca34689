// A finalizer stands in for the grace period, which ScriptedApi does not have.
#include "sim/pod_reporter.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/document/json.h"
#include "base/system/clock.h"
#include "kinds/names.h"
#include "protocol/lora/base_model.h"

namespace dynamod::sim {

namespace {

// Few, so that small clusters have several slices for one Service.
constexpr std::size_t kEndpointsPerSlice = 3;

json::array conditions_of(const json::value& pod) {
  const json::value* conditions = find_json(pod, "status.conditions");
  return conditions == nullptr ? json::array() : conditions->get_array();
}

json::object labels_of(const json::value& object) {
  const json::value* labels = find_json(object, "metadata.labels");
  return labels == nullptr ? json::object() : labels->get_object();
}

json::object pod_condition(const char* type, bool is_true) {
  json::object condition{{"type", type}, {"status", is_true ? "True" : "False"}};
  if (!is_true) condition["message"] = fmt::format("{} is not there yet", type);
  return condition;
}

bool is_selected(const json::value& pod, const json::object& selector) {
  const json::object labels = labels_of(pod);
  return std::ranges::all_of(selector, [&](const auto& pair) {
    const json::value* label = labels.if_contains(pair.key());
    return label != nullptr && *label == pair.value();
  });
}

}  // namespace

bool has_true_condition(const json::value& pod, std::string_view type) {
  return std::ranges::any_of(conditions_of(pod), [&](const json::value& one) {
    return string_at(one, "type") == type && string_at(one, "status") == "True";
  });
}

std::string PodReporter::create(const std::string& name, const std::string& base,
                                json::object labels, json::object spec) {
  labels.emplace(kinds::kBaseModelHashLabel, lora::base_model_hash(base));
  const json::object metadata{{"namespace", kNamespace},
                              {"name", name},
                              {"labels", std::move(labels)},
                              {"annotations", json::object{{kinds::kBaseModelAnnotation, base}}},
                              {"finalizers", json::array(1, json::value("sim.test/kubelet"))}};
  const json::value created = api_.put(json::object{
      {"apiVersion", "v1"}, {"kind", "Pod"}, {"metadata", metadata}, {"spec", std::move(spec)}});
  return string_at(created, "metadata.uid");
}

void PodReporter::report(const std::string& name, const PodState& state) {
  const auto stored = api_.find("pods", kNamespace, name);
  if (!stored) return;
  json::array conditions{pod_condition("ContainersReady", state.are_containers_ready),
                         pod_condition("Ready", state.is_ready)};
  for (const json::value& other : conditions_of(*stored)) {
    const std::string type = string_at(other, "type");
    if (type != "ContainersReady" && type != "Ready") conditions.push_back(other);
  }
  const std::string uid = string_at(*stored, "metadata.uid");
  json::array containers;
  for (const auto& [container, restarts] : state.restarts) {
    containers.emplace_back(json::object{
        {"name", container},
        {"containerID", fmt::format("containerd://{}-{}-{}", uid, container, restarts)},
        {"restartCount", restarts},
        {"ready", state.are_containers_ready},
        {"state", json::object{{"running", json::object()}}}});
  }
  const json::object status{{"phase", "Running"},
                            {"podIP", state.ip},
                            {"podIPs", json::array(1, json::value(json::object{{"ip", state.ip}}))},
                            {"conditions", std::move(conditions)},
                            {"containerStatuses", std::move(containers)}};
  api_.patch("pods", kNamespace, name, json::object{{"status", status}});
  update_slices_soon();
}

void PodReporter::terminate(const std::string& name) {
  api_.remove("pods", kNamespace, name);
  update_slices_soon();
}

void PodReporter::remove(const std::string& name) {
  terminate(name);
  api_.patch("pods", kNamespace, name,
             json::object{{"metadata", json::object{{"finalizers", nullptr}}}});
}

void PodReporter::misplace(const std::string& name, const std::string& address) {
  misplaced_[name] = address;
  update_slices_soon();
}

void PodReporter::update_slices_soon() {
  const Duration lag(loop_.rng().between(0, static_cast<std::uint64_t>(slice_lag_max_.count())));
  (void)loop_.at(loop_.now() + lag, [this] { update_slices(); });
}

void PodReporter::update_slices() {
  std::set<std::string> written;
  for (const json::value& service : api_.all("services")) {
    for (std::string& name : write_slices(service)) written.insert(std::move(name));
  }
  for (const json::value& slice : api_.all("endpointslices")) {
    const std::string name = string_at(slice, "metadata.name");
    if (!written.contains(name)) api_.remove("endpointslices", kNamespace, name);
  }
}

std::vector<std::string> PodReporter::write_slices(const json::value& service) {
  const json::value* selector = find_json(service, "spec.selector");
  if (selector == nullptr) return {};
  std::vector<json::array> parts(1);
  for (const json::value& pod : api_.all("pods")) {
    if (string_at(pod, "status.podIP").empty() || !is_selected(pod, selector->get_object()))
      continue;
    if (parts.back().size() == kEndpointsPerSlice) parts.emplace_back();
    parts.back().emplace_back(slice_endpoint(pod));
  }
  const std::string service_name = string_at(service, "metadata.name");
  json::object labels = labels_of(service);
  labels["kubernetes.io/service-name"] = service_name;
  std::vector<std::string> names;
  for (const json::array& endpoints : parts) {
    names.push_back(fmt::format("{}-{}", service_name, names.size()));
    const json::object metadata{
        {"namespace", kNamespace}, {"name", names.back()}, {"labels", labels}};
    api_.put(json::object{{"apiVersion", "discovery.k8s.io/v1"},
                          {"kind", "EndpointSlice"},
                          {"metadata", metadata},
                          {"addressType", "IPv4"},
                          {"endpoints", endpoints}});
  }
  return names;
}

json::object PodReporter::slice_endpoint(const json::value& pod) const {
  const std::string name = string_at(pod, "metadata.name");
  const std::string address =
      misplaced_.contains(name) ? misplaced_.at(name) : string_at(pod, "status.podIP");
  const bool is_terminating = find_json(pod, "metadata.deletionTimestamp") != nullptr;
  const bool is_ready = has_true_condition(pod, "Ready") && !is_terminating;
  return {{"addresses", json::array(1, json::value(address))},
          {"conditions", json::object{{"ready", is_ready}, {"terminating", is_terminating}}},
          {"targetRef", json::object{{"kind", "Pod"},
                                     {"namespace", kNamespace},
                                     {"name", name},
                                     {"uid", string_at(pod, "metadata.uid")}}}};
}

}  // namespace dynamod::sim
