// One check after the other; the first that fails gives the reasons of a node.
#include "local/controllers/placement.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/json_fields.h"
#include "kube/quantity.h"

namespace dynamod::controllers::builtin {

namespace {

using kube::Quantity;
using Amounts = std::map<std::string, Quantity>;

// What cannot be read is none: the API server has checked it.
Quantity quantity(const std::string& text) {
  return Quantity::parse(text).value_or(Quantity());
}

void add(Amounts& sum, const Quantities& more) {
  for (const auto& [name, text] : more) sum[name] += quantity(text);
}

// Init containers run one after the other, beside the sidecars that began before them.
Amounts requests_of(const Pod& pod) {
  Amounts sum;
  for (const Container& container : pod.spec.containers) add(sum, container.resources.requests);
  Amounts sidecars;
  Amounts peak;
  for (const Container& container : pod.spec.init_containers) {
    Amounts now = sidecars;
    add(now, container.resources.requests);
    if (container.restart_policy == "Always") {
      sidecars = now;
      add(sum, container.resources.requests);
    }
    for (const auto& [name, amount] : now) peak[name] = std::max(peak[name], amount);
  }
  for (const auto& [name, amount] : peak) sum[name] = std::max(sum[name], amount);
  add(sum, pod.spec.overhead);
  return sum;
}

std::vector<std::string> insufficient(const Pod& pod, const NodeLoad& load) {
  Amounts used;
  for (const PodPtr& other : load.pods)
    for (const auto& [name, amount] : requests_of(*other)) used[name] += amount;
  const Quantities& allocatable = load.node->status.allocatable;
  const auto available = [&](const std::string& name) {
    const auto found = allocatable.find(name);
    return found == allocatable.end() ? Quantity() : quantity(found->second);
  };
  std::vector<std::string> reasons;
  if (available("pods") <= Quantity::of(static_cast<std::int64_t>(load.pods.size())))
    reasons.emplace_back("Too many pods");
  for (const auto& [name, wanted] : requests_of(pod)) {
    if (wanted.is_zero()) continue;
    Quantity total = wanted;
    total += used[name];
    if (total > available(name)) reasons.push_back("Insufficient " + name);
  }
  return reasons;
}

using HostPort = std::pair<std::string, std::int32_t>;

std::set<HostPort> host_ports(const Pod& pod) {
  std::set<HostPort> ports;
  for (const Container& container : pod.spec.containers)
    for (const ContainerPort& port : container.ports)
      if (port.host_port > 0) ports.emplace(port.protocol, port.host_port);
  return ports;
}

bool ports_are_free(const Pod& pod, const Pods& others) {
  const std::set<HostPort> wanted = host_ports(pod);
  return wanted.empty() || std::ranges::none_of(others, [&](const PodPtr& other) {
           return std::ranges::any_of(host_ports(*other),
                                      [&](const HostPort& port) { return wanted.contains(port); });
         });
}

std::optional<std::int64_t> integer(std::string_view text) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

bool meets(const json::object& requirement, const std::string* value) {
  const std::string_view op = text_in(requirement, "operator");
  if (op == "Exists") return value != nullptr;
  if (op == "DoesNotExist") return value == nullptr;
  const std::vector<std::string> values = texts_in(requirement, "values");
  const bool listed = value != nullptr && std::ranges::find(values, *value) != values.end();
  if (op == "In") return listed;
  if (op == "NotIn") return !listed;
  if (value == nullptr || values.size() != 1) return false;
  const auto ours = integer(*value);
  const auto bound = integer(values.front());
  if (!ours || !bound) return false;
  return op == "Gt" ? *ours > *bound : *ours < *bound;
}

bool term_matches(const json::object& term, const Node& node) {
  const json::array& labels = array_in(term, "matchExpressions");
  const json::array& fields = array_in(term, "matchFields");
  if (labels.empty() && fields.empty()) return false;
  const bool by_labels = std::ranges::all_of(labels, [&](const json::value& each) {
    const auto found = node.metadata.labels.find(text_in(each.as_object(), "key"));
    return meets(each.as_object(), found == node.metadata.labels.end() ? nullptr : &found->second);
  });
  return by_labels && std::ranges::all_of(fields, [&](const json::value& each) {
           return text_in(each.as_object(), "key") == "metadata.name" &&
                  meets(each.as_object(), &node.metadata.name);
         });
}

bool is_chosen(const Pod& pod, const Node& node) {
  for (const auto& [key, value] : pod.spec.node_selector)
    if (!node.metadata.labels.contains(key) || node.metadata.label(key) != value) return false;
  if (!pod.spec.affinity.is_object()) return true;
  const json::array& terms =
      array_at(pod.spec.affinity.get_object(),
               "nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms");
  return terms.empty() || std::ranges::any_of(terms, [&](const json::value& term) {
           return term_matches(term.as_object(), node);
         });
}

}  // namespace

bool tolerates(const Pod& pod, const Taint& taint) {
  return std::ranges::any_of(pod.spec.tolerations, [&](const Toleration& toleration) {
    if (!toleration.effect.empty() && toleration.effect != taint.effect) return false;
    if (!toleration.key.empty() && toleration.key != taint.key) return false;
    return toleration.op == "Exists" ||
           (!toleration.key.empty() && toleration.value == taint.value);
  });
}

std::vector<std::string> unfit_reasons(const Pod& pod, const NodeLoad& load) {
  const Node& node = *load.node;
  const Taint cordoned{.key = "node.kubernetes.io/unschedulable", .effect = "NoSchedule"};
  if (node.spec.unschedulable && !tolerates(pod, cordoned)) return {"node(s) were unschedulable"};
  const bool tainted = std::ranges::any_of(node.spec.taints, [&](const Taint& taint) {
    return taint.effect != "PreferNoSchedule" && !tolerates(pod, taint);
  });
  if (tainted) return {"node(s) had untolerated taint(s)"};
  if (!is_chosen(pod, node)) return {"node(s) didn't match Pod's node affinity/selector"};
  if (!ports_are_free(pod, load.pods))
    return {"node(s) didn't have free ports for the requested pod ports"};
  return insufficient(pod, load);
}

Placement place(const Pod& pod, const std::vector<NodeLoad>& nodes) {
  if (nodes.empty()) return {.message = "no nodes available to schedule pods"};
  const NodeLoad* best = nullptr;
  std::map<std::string, int> reasons;
  for (const NodeLoad& load : nodes) {
    const std::vector<std::string> unfit = unfit_reasons(pod, load);
    for (const std::string& reason : unfit) ++reasons[reason];
    if (unfit.empty() && (best == nullptr || load.pods.size() < best->pods.size())) best = &load;
  }
  if (best != nullptr) return {.node = best->node->metadata.name};
  std::vector<std::string> texts;
  for (const auto& [reason, count] : reasons) texts.push_back(fmt::format("{} {}", count, reason));
  std::ranges::sort(texts);
  return {.message =
              fmt::format("0/{} nodes are available: {}.", nodes.size(), fmt::join(texts, ", "))};
}

}  // namespace dynamod::controllers::builtin
