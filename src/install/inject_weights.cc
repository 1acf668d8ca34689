// What the last run applied is read from the pod: the agent's variable, and the volume's size.
#include "install/inject_weights.h"

#include <optional>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/weights/weights_choice.h"
#include "controllers/graph/weights/weights_pod.h"
#include "controllers/graph/weights/weights_rollout.h"
#include "install/workload_layout.h"
#include "kube/quantity.h"

namespace dynamod::install {

namespace {

namespace graph = controllers::graph;

std::string annotation_of(const json::object& object, std::string_view key) {
  return std::string(text_in(object_at(object, "metadata.annotations"), key));
}

std::string applied_weights(const json::object& workload) {
  for (const json::value& container : array_at(pod_template_of(workload), "spec.initContainers")) {
    const json::array& env = array_in(graph::fields_of(container), "env");
    if (const auto value = graph::literal_env(env, weights::kReferencesVariable)) return *value;
  }
  return "";
}

bool is_applied_size(const json::object& workload, std::string_view text) {
  const json::object* volume =
      graph::named(array_at(pod_template_of(workload), "spec.volumes"), weights::kFilesVolume);
  if (volume == nullptr) return false;
  const auto applied = kube::Quantity::parse(text_at(*volume, "emptyDir.sizeLimit"));
  const auto size = kube::Quantity::parse(text);
  return applied && size && applied->value() == size->value();
}

std::string chosen_size(const json::object& workload, const InjectOptions& options) {
  if (options.weights_size) return *options.weights_size;
  const std::string outer = annotation_of(workload, weights::kSizeAnnotation);
  const std::string inner = annotation_of(pod_template_of(workload), weights::kSizeAnnotation);
  return inner.empty() || (!outer.empty() && is_applied_size(workload, inner)) ? outer : inner;
}

// An empty value removes it.
void write_annotation(json::object& object, std::string_view key, const std::string& value) {
  if (value.empty()) return graph::erase_metadata(object, "annotations", key);
  make_object(make_object(object, "metadata"), "annotations")[key] = value;
}

// "" if it removes no pod early. An absent number has the kind's default, which does.
std::string early_removal_warning(const json::object& settings, std::string_view field) {
  const json::value* value = value_in(settings, "maxUnavailable");
  if (value != nullptr && (encode_json(*value) == "0" || *value == "0%")) return "";
  return fmt::format(
      "its {} stops serving pods before new ones have their weights: set maxUnavailable to 0 and "
      "maxSurge above 0 there, if the cluster has room for more pods",
      field);
}

}  // namespace

std::string chosen_weights(const json::object& workload, const InjectOptions& options) {
  const std::string outer = annotation_of(workload, weights::kAnnotation);
  const std::string inner = annotation_of(pod_template_of(workload), weights::kAnnotation);
  const bool is_outer = inner.empty() || (!outer.empty() && inner == applied_weights(workload));
  return graph::weights_annotation(
      {{std::string(weights::kAnnotation), options.weights.value_or(is_outer ? outer : inner)}});
}

void apply_weights_choice(json::object& workload, const InjectOptions& options) {
  const std::string value = chosen_weights(workload, options);
  const std::string size = value.empty() ? "" : chosen_size(workload, options);
  const bool was_applied = !applied_weights(workload).empty();
  if (value.empty() && !was_applied && !options.weights) return;
  for (const auto& [key, text] :
       {std::pair(weights::kAnnotation, value), std::pair(weights::kSizeAnnotation, size)}) {
    if (!annotation_of(workload, key).empty()) write_annotation(workload, key, text);
  }
  for (const PodRole role : {PodRole::kLeader, PodRole::kFollower}) {
    if (role == PodRole::kFollower && !has_two_templates(workload)) continue;
    json::object& pod_template = make_pod_template(workload, role);
    write_annotation(pod_template, weights::kAnnotation, value);
    write_annotation(pod_template, weights::kSizeAnnotation, size);
    if (value.empty()) {
      graph::erase_metadata(pod_template, "labels", weights::kPodLabel);
      if (was_applied) graph::disconnect_weights(make_object(pod_template, "spec"));
    } else {
      make_object(make_object(pod_template, "metadata"), "labels")[weights::kPodLabel] = "true";
    }
  }
}

std::vector<std::string> protect_weights_rollout(json::object& workload) {
  json::object& spec = make_object(workload, "spec");
  std::vector<std::string> warnings;
  if (spec.contains("leaderWorkerTemplate")) {
    if (object_in(spec, "rolloutStrategy").empty()) {
      spec["rolloutStrategy"] = {
          {"type", "RollingUpdate"},
          {"rollingUpdateConfiguration", json::object{{"maxSurge", 1}, {"maxUnavailable", 0}}}};
    }
    warnings.push_back(early_removal_warning(
        object_at(spec, "rolloutStrategy.rollingUpdateConfiguration"), "spec.rolloutStrategy"));
  } else if (text_in(workload, "kind") == "StatefulSet" || spec.contains("serviceName")) {
    warnings.emplace_back(
        "a StatefulSet stops a pod before its replacement has the weights, so a model that cannot "
        "be fetched takes that pod away: try new weights on another workload first");
  } else {
    if (object_in(spec, "strategy").empty()) {
      spec["strategy"] = {
          {"type", "RollingUpdate"},
          {"rollingUpdate", json::object{{"maxSurge", "25%"}, {"maxUnavailable", 0}}}};
    }
    if (text_at(spec, "strategy.type") != "Recreate") {
      warnings.push_back(
          early_removal_warning(object_at(spec, "strategy.rollingUpdate"), "spec.strategy"));
    }
    spec.emplace("progressDeadlineSeconds", graph::kNoProgressDeadline);
    if (integer_in(spec, "progressDeadlineSeconds") != graph::kNoProgressDeadline) {
      warnings.emplace_back(
          "a download that outlasts spec.progressDeadlineSeconds makes the rollout look failed: "
          "remove that field before injection, unless it allows for the download");
    }
  }
  std::erase(warnings, "");
  return warnings;
}

}  // namespace dynamod::install
