#include "kinds/settings/ignored_settings.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "base/text/edit_distance.h"
#include "kinds/conversion/conversion.h"
#include "kinds/conversion/leftovers.h"
#include "kinds/graph/pod_template.h"
#include "kinds/names.h"
#include "kinds/settings/keys.h"
#include "kube/validation.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::kinds {
namespace {

using KeyPlace = SettingKey::Place;

constexpr std::size_t kIgnoredSettingsMax = 16;
constexpr std::size_t kKeyNameBytesMax = 63;  // This is Kubernetes' limit.

// Manifests for release 0.5.0 may have it.
constexpr std::string_view kFormerAnnotation = "dynamod.dev/expected-digest";

// Other projects have similar prefixes, so those count only with a name of ours.
bool is_meant_for_dynamod(std::string_view key) {
  const std::string_view prefix = key.substr(0, key.find('/') + 1);
  if (prefix == kKeyPrefix) return true;
  return prefix.size() < 2 * kKeyPrefix.size() &&
         find_setting_key(std::string(kKeyPrefix).append(key.substr(prefix.size()))) != nullptr &&
         (prefix.starts_with("dynamod") || edit_distance(prefix, kKeyPrefix) <= 2);
}

std::string_view nearest_setting(std::string_view key) {
  const std::string name = lower(key.substr(key.find('/') + 1, kKeyNameBytesMax));
  const auto distance = [&name](const SettingKey& known) {
    return std::tuple(known.place == KeyPlace::kState, !known.name.contains(name),
                      edit_distance(name, known.name));
  };
  return std::ranges::min(all_setting_keys(), {}, distance).name;
}

std::string unknown_text(std::string_view key) {
  return fmt::format("is unknown: did you mean {}{}?", kKeyPrefix, nearest_setting(key));
}

std::string_view place_text(KeyPlace place) {
  constexpr std::array kTexts{"a DynamoModel",
                              "the graph's metadata",
                              R"(the graph's metadata, beside dynamod.dev/gateway: "true")",
                              "the graph's metadata or a worker's pod template",
                              "a worker's pod template",
                              "a Secret"};
  return kTexts.at(std::to_underlying(place));
}

class SettingsCheck {
 public:
  // `places` are those whose keys take effect here. `where` begins with a space, or is empty.
  void add(const kube::ObjectMeta& metadata, std::initializer_list<KeyPlace> places,
           const std::string& where = "") {
    for (const auto& [key, value] : metadata.annotations)
      check("annotation", key, value, places, where);
    for (const auto& [key, value] : metadata.labels) check("label", key, value, {}, where);
  }

  void add_pods(const Component& component, kube::ObjectMeta pod) {
    pod.annotations.merge(template_annotations(component.pod_template));
    pod.labels.merge(template_labels(component.pod_template));
    const std::string where =
        component.name.empty() ? " of its pods" : " of component " + component.name;
    if (component.type.empty() || is_worker_type(component.type) || component.model_ref)
      return add(pod, {KeyPlace::kWorker, KeyPlace::kGraphOrWorker}, where);
    // Another component may opt out of what the graph says, and may delay its own stop.
    std::erase_if(pod.annotations, [](const auto& entry) {
      return (entry.second == "false" && find_setting_key(entry.first) != nullptr) ||
             entry.first == "dynamod.dev/drain-seconds";
    });
    add(pod, {}, where);
  }

  std::vector<std::string> found;
  // The key is an unknown annotation, and the value says where it is.
  std::map<std::string, std::string> unknown;

 private:
  void check(std::string_view kind, const std::string& key, const std::string& value,
             std::initializer_list<KeyPlace> places, const std::string& where) {
    if (!is_meant_for_dynamod(key)) return;
    const SettingKey* known = find_setting_key(key);
    if (known == nullptr && kind == "annotation" && key.starts_with(kKeyPrefix) &&
        key != kFormerAnnotation)
      unknown.emplace(key, where);
    if (found.size() >= kIgnoredSettingsMax) return;
    if (known != nullptr && known->place == KeyPlace::kState) return;
    const auto report = [&](const std::string& problem) {
      found.push_back(fmt::format("the {} {}{} {}", kind, kube::quote(key), where, problem));
    };
    if (known == nullptr) {
      report(unknown_text(key));
    } else if (std::ranges::count(places, known->place) == 0) {
      const bool needs_kind = kind == "label" && known->place != KeyPlace::kSecret;
      report(fmt::format("has no effect: it belongs on {}{}", place_text(known->place),
                         needs_kind ? ", as an annotation" : ""));
    } else if (!value.empty() && !known->accepts(value)) {
      report("must be " + known->type_text());
    }
  }
};

// Returns what only v1alpha1 can say of a component's pods.
kube::ObjectMeta alpha_pod_metadata(const json::object& service) {
  kube::ObjectMeta pod;
  for (const auto& [name, texts] :
       {std::pair("annotations", &pod.annotations), std::pair("labels", &pod.labels)}) {
    for (const auto& [key, value] : object_in(service, name)) {
      if (value.is_string()) texts->emplace(key, value.get_string());
    }
  }
  return pod;
}

SettingsCheck check_settings(const DynamoGraphDeployment& graph) {
  SettingsCheck check;
  // An explicit "false" may switch the gateway off for a while.
  const bool names_gateway = graph.metadata.annotations.contains(kGatewayAnnotation);
  check.add(graph.metadata, {KeyPlace::kGraph, KeyPlace::kGraphOrWorker,
                             names_gateway ? KeyPlace::kGateway : KeyPlace::kGraph});
  check.add({.labels = graph.spec.labels, .annotations = graph.spec.annotations},
            {KeyPlace::kWorker, KeyPlace::kGraphOrWorker}, " in the spec");
  const json::object alpha = leftovers_of(graph.metadata, kGraphSpecAnnotation);
  const json::object& services = object_in(alpha, "services");
  for (const Component& component : graph.spec.components)
    check.add_pods(component, alpha_pod_metadata(object_in(services, component.name)));
  return check;
}

SettingsCheck check_settings(const DynamoComponentDeployment& component) {
  if (!component.metadata.label(kGraphDeploymentLabel).empty()) return {};  // Its graph is checked.
  kube::ObjectMeta own = component.metadata;
  for (const std::string_view key : {weights::kAnnotation, weights::kSizeAnnotation})
    own.annotations.erase(std::string(key));
  SettingsCheck check;
  check.add(own, {});
  check.add_pods(component.spec, {});
  return check;
}

SettingsCheck check_model_settings(const kube::ObjectMeta& model) {
  SettingsCheck check;
  check.add(model, {KeyPlace::kModel});
  return check;
}

std::vector<kube::Problem> added_unknown(const SettingsCheck& before, const SettingsCheck& now) {
  std::vector<kube::Problem> problems;
  for (const auto& [key, where] : now.unknown) {
    if (before.unknown.contains(key) || problems.size() == kIgnoredSettingsMax) continue;
    problems.push_back({.path = where.empty() ? "metadata.annotations" : "spec",
                        .kind = kube::Problem::Kind::kForbidden,
                        .detail = fmt::format("the annotation {}{} {}", kube::quote(key), where,
                                              unknown_text(key))});
  }
  return problems;
}

}  // namespace

std::vector<std::string> ignored_settings(const DynamoGraphDeployment& graph) {
  return check_settings(graph).found;
}

std::vector<std::string> ignored_settings(const DynamoComponentDeployment& component) {
  return check_settings(component).found;
}

std::vector<std::string> ignored_model_settings(const kube::ObjectMeta& model) {
  return check_model_settings(model).found;
}

std::vector<kube::Problem> added_unknown_settings(const DynamoGraphDeployment& before,
                                                  const DynamoGraphDeployment& now) {
  return added_unknown(check_settings(before), check_settings(now));
}

std::vector<kube::Problem> added_unknown_settings(const DynamoComponentDeployment& before,
                                                  const DynamoComponentDeployment& now) {
  return added_unknown(check_settings(before), check_settings(now));
}

std::vector<kube::Problem> added_unknown_settings(const DynamoModel& before,
                                                  const DynamoModel& now) {
  return added_unknown(check_model_settings(before.metadata), check_model_settings(now.metadata));
}

std::vector<std::string> ignored_worker_settings(const kube::ObjectMeta& pod) {
  SettingsCheck check;
  check.add(pod, {KeyPlace::kWorker, KeyPlace::kGraphOrWorker});
  return std::move(check.found);
}

bool may_lack_lora_type(const DynamoModel& model) {
  const auto& weights = model.status.weights;
  const bool is_used = weights && (weights->is_pinned() || !weights->reason.empty());
  return model.spec.model_type == ModelType::kBase && model.spec.source &&
         model.spec.model_name != model.spec.base_model_name && !is_used;
}

}  // namespace dynamod::kinds
