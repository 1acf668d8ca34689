// Fields and names by the kind of workload.
#include "controllers/graph/workload/workload.h"

#include <algorithm>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "base/text/number.h"
#include "controllers/graph/names.h"
#include "controllers/graph/render/pod_parts.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::string_view kSetSuffix = "-0";  // keeps its Service apart from the component's
// A follower's label controller-revision-hash is "<set>-<group>-<up to 10 characters>", and a label
// has at most 63. Kubernetes admits a set with a longer name, and then creates no followers.
constexpr std::size_t kSetNameMax = 47;         // This allows for 10,000 groups.
constexpr std::size_t kAdoptedSetNameMax = 51;  // This allows for 10 groups, if the hash is short.

constexpr std::string_view kDeploymentTemplates[] = {"spec.template"};
constexpr std::string_view kSetTemplates[] = {"spec.leaderWorkerTemplate.leaderTemplate",
                                              "spec.leaderWorkerTemplate.workerTemplate"};

// The set's Service has its name, so that must start with a letter and have no dots.
std::string name_of_set(const std::string& component) {
  const bool starts_with_digit = component.find_first_of("0123456789") == 0;
  const std::string name = (starts_with_digit ? "lws-" : "") + service_name(component);
  return short_name(name, kSetNameMax - kSetSuffix.size()).append(kSetSuffix);
}

// Returns a number of pods, or a percentage of the replicas, in hundredths of a pod.
std::int64_t pod_hundredths(std::string_view text, std::int64_t replicas) {
  if (text.empty()) text = kDefaultRolloutShare;
  const bool is_share = text.ends_with('%');
  text.remove_suffix(is_share ? 1 : 0);
  return parse_number<std::int32_t>(text).value_or(0) * (is_share ? replicas : 100);
}

}  // namespace

const kube::ResourceType& workload_type(const kinds::Component& component) {
  return component.multinode ? kLeaderWorkerSets : kDeployments;
}

std::string_view pods_field(const kube::ResourceType& workload) {
  return workload == kLeaderWorkerSets ? "leaderWorkerTemplate" : "template";
}

std::span<const std::string_view> pod_template_paths(const kube::ResourceType& type) {
  if (type == kLeaderWorkerSets) return kSetTemplates;
  if (type == kDeployments) return kDeploymentTemplates;
  return {};
}

const json::object* pod_refusal(const Child& workload) {
  for (const json::value& condition : array_in(fields_of(workload.status), "conditions")) {
    const json::object& fields = fields_of(condition);
    if (text_in(fields, "type") == "ReplicaFailure" && text_in(fields, "status") == "True")
      return &fields;
  }
  return nullptr;
}

bool is_for_quota(const json::object& refusal) {
  return text_in(refusal, "message").contains("exceeded quota");
}

json::value pods_or_percent(std::string_view text) {
  const bool is_number = !text.empty() && text.size() < 10 && std::ranges::all_of(text, is_digit);
  return is_number ? json::value(std::stoi(std::string(text))) : json::value(json::string(text));
}

std::int64_t unavailable_pods_max(std::int64_t replicas, std::string_view max_surge,
                                  std::string_view max_unavailable) {
  const std::int64_t unavailable = pod_hundredths(max_unavailable, replicas) / 100;
  return unavailable == 0 && pod_hundredths(max_surge, replicas) == 0 ? 1 : unavailable;
}

kube::ObjectKey workload_key(const kinds::DynamoComponentDeployment& component,
                             const std::vector<ChildPtr>& owned_sets) {
  const kube::ObjectMeta& meta = component.metadata;
  if (!component.spec.multinode) return meta.key();
  const std::string full = meta.name + std::string(kSetSuffix);
  const auto has_full_name = [&](const ChildPtr& set) { return set->metadata.name == full; };
  const bool keeps_name =
      full.size() <= kAdoptedSetNameMax && std::ranges::any_of(owned_sets, has_full_name);
  return {meta.ns, keeps_name ? full : name_of_set(meta.name)};
}

}  // namespace dynamod::controllers::graph
