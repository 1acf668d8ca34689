#include "controllers/graph/generations/updated_role.h"

#include <algorithm>
#include <map>
#include <ranges>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/number.h"
#include "controllers/graph/apply/documents.h"
#include "controllers/graph/apply/pod_upkeep.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/graph/pod_template.h"
#include "kinds/worker/dynamo_pod.h"
#include "protocol/engines/dynamo_namespace.h"

namespace dynamod::controllers::graph {
namespace {

using TemplatesBySet = std::map<std::string, std::string>;

TemplatesBySet read_earlier_sets(std::string_view text) {
  TemplatesBySet sets;
  for (const auto part : std::views::split(text, ',')) {
    const std::string entry(part.begin(), part.end());
    if (const std::size_t equals = entry.find('='); equals != std::string::npos)
      sets.emplace(entry.substr(0, equals), entry.substr(equals + 1));
  }
  return sets;
}

std::string earlier_sets_text(const TemplatesBySet& sets) {
  std::string text;
  for (const auto& [set, hash] : sets)
    text += fmt::format("{}{}={}", text.empty() ? "" : ",", set, hash);
  return text;
}

bool has_newest_template(const kinds::DynamoGraphDeployment& graph, const kinds::Component& wanted,
                         const ObservedComponent& state, const std::string& suffix) {
  if (!state.stored || !state.workload) return false;
  const std::string source = worker_source(graph, wanted, state.restarted_by, suffix);
  const ComponentPast past = past_of(graph, *state.stored);
  return is_made_from(*state.workload,
                      {.source = source, .adopt = past.adopt || past.adopted_source == source});
}

// The Deployment knows better than an annotation, which a webhook may have removed from the pods.
bool has_only_newest_pods(const Child& workload) {
  const json::object& status = fields_of(workload.status);
  return integer_in(status, "observedGeneration") >= workload.metadata.generation &&
         integer_in(status, "replicas") == integer_in(status, "updatedReplicas");
}

}  // namespace

UpdatedRole sort_pods(const kinds::DynamoGraphDeployment& graph, const kinds::Component& wanted,
                      const ObservedComponent& state, const std::string& suffix) {
  UpdatedRole role{wanted, state.workload, has_newest_template(graph, wanted, state, suffix)};
  if (!state.stored) return role;
  const Child live = state.workload ? *state.workload : Child();
  const std::string live_hash = fingerprint(json::string(live.metadata.annotation(kTemplate)));
  const std::string_view live_source =
      text_in(object_at(fields_of(live.spec), "template.metadata.annotations"), kSource);
  const TemplatesBySet recorded =
      read_earlier_sets(state.stored->metadata.annotation(kEarlierSets));
  // An edit that only spells out a default makes no new set, so the recorded one is the newest.
  const bool is_rolled_out = role.has_newest_template && has_only_newest_pods(live);
  const bool has_one_set = integer_in(fields_of(live.status), "updatedReplicas") > 0 &&
                           std::ranges::all_of(state.pods, [&](const auto& pod) {
                             return pod->metadata.controller_owner()->uid ==
                                    state.pods.front()->metadata.controller_owner()->uid;
                           });
  TemplatesBySet earlier;
  bool has_stopping_old_pod = false;
  for (const auto& pod : state.pods) {
    const std::string& set = pod->metadata.controller_owner()->name;
    const auto known = recorded.find(set);
    std::string hash = pod->metadata.annotation(kSource) == live_source ? live_hash : "";
    if (known != recorded.end()) hash = known->second;
    if (known != recorded.end() || !role.has_newest_template) earlier.emplace(set, hash);
    bool is_old = !role.has_newest_template || hash != live_hash;
    if (is_rolled_out && (known == recorded.end() || has_one_set)) is_old = false;
    // The pods of a LeaderWorkerSet are not held, and only keep an old generation alive.
    if (wanted.multinode || state.stored->spec.multinode)
      is_old = !names_namespace(wanted) && kinds::worker_suffix_of(pod->spec) != suffix;
    if (kube::terminating(*pod)) {
      role.stopping_pods.push_back(pod);
      has_stopping_old_pod |= is_old && !kube::ended(*pod);
    } else {
      (is_old ? role.old_pods : role.new_pods).push_back(pod);
    }
  }
  role.earlier_sets = earlier_sets_text(earlier);
  const auto released =
      parse_number<std::int32_t>(state.stored->metadata.annotation(kReleasedPods));
  role.awaits_old_pod = has_stopping_old_pod && released && *released < wanted.replicas.value_or(1);
  return role;
}

std::string registered_namespace(const kube::Pod& pod) {
  const std::string name_space = kinds::dynamo_namespace_of(pod.spec);
  if (name_space.empty()) return "";
  return engines::suffixed_namespace(name_space, kinds::worker_suffix_of(pod.spec));
}

json::object main_container_of(const kube::Pod& pod) {
  const auto& containers = pod.spec.containers;
  const auto main = std::ranges::find(containers, kinds::kMainContainer, &kube::Container::name);
  return main == containers.end() ? json::object() : kinds::container_fields(*main);
}

}  // namespace dynamod::controllers::graph
