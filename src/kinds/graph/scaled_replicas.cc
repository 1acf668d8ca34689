// A count that the manifest has always had is no request to scale.
#include "kinds/graph/scaled_replicas.h"

#include <charconv>
#include <optional>
#include <ranges>

#include <fmt/format.h>

#include "base/document/json_fields.h"

namespace dynamod::kinds {

namespace {

using ComponentFields = std::map<std::string, json::object*, std::less<>>;

ComponentFields components_by_name(json::object& graph) {
  ComponentFields found;
  json::value* spec = graph.if_contains("spec");
  if (spec == nullptr || !spec->is_object()) return found;
  json::value* list = spec->get_object().if_contains("components");
  if (list != nullptr && list->is_array()) {
    for (json::value& component : list->get_array()) {
      if (json::object* fields = component.if_object())
        found.emplace(text_in(*fields, "name"), fields);
    }
  }
  json::value* services = spec->get_object().if_contains("services");
  if (services != nullptr && services->is_object()) {
    for (auto& service : services->get_object()) {
      if (json::object* fields = service.value().if_object()) found.emplace(service.key(), fields);
    }
  }
  return found;
}

// In v1alpha1, a scaling adapter counts only if it is also enabled.
bool has_scaling_adapter(const json::object& graph, const json::object& component) {
  if (value_in(component, "scalingAdapter") == nullptr) return false;
  return !text_in(graph, "apiVersion").ends_with("/v1alpha1") ||
         true_in(object_in(component, "scalingAdapter"), "enabled");
}

// Malformed entries are left out.
ReplicaCounts annotated_counts(const json::object& graph, std::string_view annotation) {
  ReplicaCounts counts;
  const std::string_view text = text_in(object_at(graph, "metadata.annotations"), annotation);
  for (const auto part : std::views::split(text, ',')) {
    const std::string_view entry(part.begin(), part.end());
    const std::size_t mark = entry.find('=');
    if (mark == std::string_view::npos) continue;
    std::int32_t count = 0;
    if (std::from_chars(entry.data() + mark + 1, entry.data() + entry.size(), count).ec ==
        std::errc())
      counts.emplace(entry.substr(0, mark), count);
  }
  return counts;
}

// Reads the counts from kubectl's last applied manifest, for a graph that lacks our annotation.
ReplicaCounts last_applied_counts(const json::object& graph) {
  auto manifest = decode_json(text_in(object_at(graph, "metadata.annotations"),
                                      "kubectl.kubernetes.io/last-applied-configuration"));
  ReplicaCounts counts;
  if (!manifest || !manifest->is_object()) return counts;
  for (const auto& [name, component] : components_by_name(manifest->get_object())) {
    if (has_scaling_adapter(manifest->get_object(), *component))
      counts.emplace(name, static_cast<std::int32_t>(integer_in(*component, "replicas", 1)));
  }
  return counts;
}

std::optional<std::int64_t> count_of(const ReplicaCounts& counts, std::string_view name) {
  const auto found = counts.find(name);
  return found == counts.end() ? std::nullopt : std::optional<std::int64_t>(found->second);
}

}  // namespace

std::string counts_text(const ReplicaCounts& counts) {
  std::string text;
  for (const auto& [name, count] : counts)
    text += fmt::format("{}{}={}", text.empty() ? "" : ",", name, count);
  return text;
}

void complete_replicas(json::object& graph, const json::object& before) {
  json::object stored = before;
  const ComponentFields stored_components = components_by_name(stored);
  const ReplicaCounts scaled = annotated_counts(graph, kScaledReplicasAnnotation);
  // A new graph has the annotation if it is restored from a backup.
  ReplicaCounts known =
      annotated_counts(before.empty() ? graph : before, kInitialReplicasAnnotation);
  const bool has_record = !known.empty();
  known.merge(last_applied_counts(before));
  ReplicaCounts initial;
  for (const auto& [name, component] : components_by_name(graph)) {
    const bool is_absent = value_in(*component, "replicas") == nullptr;
    if (is_absent) (*component)["replicas"] = 1;
    if (!has_scaling_adapter(graph, *component)) continue;
    const std::int64_t written = integer_in(*component, "replicas", -1);
    const auto old = stored_components.find(name);
    const bool was_scaled =
        old != stored_components.end() && has_scaling_adapter(stored, *old->second);
    const std::int64_t first = count_of(known, name).value_or(was_scaled ? 1 : written);
    if (first != 1 && first >= 0) initial.emplace(name, static_cast<std::int32_t>(first));
    if (old == stored_components.end()) continue;
    const bool is_repeated = written == 1 || (was_scaled && written == first);
    if (is_absent || (is_repeated && written != count_of(scaled, name)))
      (*component)["replicas"] = integer_in(*old->second, "replicas", 1);
  }
  if (initial.empty() && !has_record) return;
  json::object& annotations = make_object(make_object(graph, "metadata"), "annotations");
  annotations[kInitialReplicasAnnotation] = counts_text(initial);
  if (initial.empty()) annotations.erase(kInitialReplicasAnnotation);
}

}  // namespace dynamod::kinds
