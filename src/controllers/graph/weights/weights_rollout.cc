// A decode worker would continue a request from the KV cache that other weights have computed.
#include "controllers/graph/weights/weights_rollout.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/names.h"
#include "controllers/graph/render/render_graph.h"
#include "controllers/graph/weights/weights_choice.h"

namespace dynamod::controllers::graph {

namespace {

struct WeightsUser {
  std::string name;
  std::set<std::string> models = {};  // a digest approves code, and does not change the weights
  bool is_prefill = false;
  bool has_pods = false;
  bool stops_first = false;
};

// With what the components inherit from their graph.
std::vector<WeightsUser> weights_users(const kinds::DynamoGraphDeployment& graph) {
  std::vector<WeightsUser> users;
  for (const RenderedComponent& component : render_graph(graph, {}).components) {
    const json::object& spec = object_in(component.object.object, "spec");
    const json::object& annotations = object_at(spec, "podTemplate.metadata.annotations");
    const std::string_view type = text_in(spec, "type");
    WeightsUser user{.name = component.name,
                     .is_prefill = type == kinds::kPrefill ||
                                   text_in(object_at(spec, "podTemplate.metadata.labels"),
                                           kinds::kSubComponentTypeLabel) == kinds::kPrefill,
                     .has_pods = integer_in(spec, "replicas", 1) > 0,
                     .stops_first = text_in(annotations, kStrategy) == "Recreate"};
    const std::string_view value = text_in(annotations, weights::kAnnotation);
    const auto references = weights::parse_references(value);
    if (references && value != "false" && kinds::is_worker_type(type)) {
      for (const weights::Reference& reference : *references) user.models.insert(reference.name);
    }
    users.push_back(std::move(user));
  }
  return users;
}

}  // namespace

kube::Labels with_weights_rollout(kube::Labels annotations) {
  const auto surge = annotations.find(kMaxSurge);
  if (surge == annotations.end() || (surge->second != "0" && surge->second != "0%"))
    annotations.emplace(kMaxUnavailable, "0");
  return annotations;
}

std::vector<WeightsConflict> mixed_weights(const kinds::DynamoGraphDeployment& stored,
                                           const kinds::DynamoGraphDeployment& graph) {
  const std::vector<WeightsUser> before = weights_users(stored);
  const std::vector<WeightsUser> after = weights_users(graph);
  if (std::ranges::none_of(before, &WeightsUser::is_prefill) ||
      std::ranges::none_of(after, &WeightsUser::is_prefill))
    return {};
  std::vector<WeightsConflict> conflicts;
  for (std::size_t i = 0; i < after.size(); ++i) {
    const auto old = std::ranges::find(before, after[i].name, &WeightsUser::name);
    if (old == before.end() || !old->has_pods || old->models == after[i].models ||
        after[i].stops_first)
      continue;
    conflicts.push_back(
        {i, fmt::format("its annotation {} changes, and during a rolling update old weights would "
                        "prefill requests that new ones decode: give its podTemplate the "
                        "annotation {}: Recreate, scale it to 0 first, or create a second graph",
                        weights::kAnnotation, kStrategy)});
  }
  return conflicts;
}

}  // namespace dynamod::controllers::graph
