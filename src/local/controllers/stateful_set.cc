// The order in which ordinals are created, deleted and updated.
#include "local/controllers/stateful_set.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "local/controllers/replica_plan.h"
#include "local/controllers/revisions.h"

namespace dynamod::controllers::builtin {

namespace {

// -1 for a name that is no ordinal of the set.
std::int32_t ordinal_of(const StatefulSet& set, const Pod& pod) {
  const std::string prefix = set.metadata.name + "-";
  const std::string_view name = pod.metadata.name;
  if (!name.starts_with(prefix)) return -1;
  std::int32_t ordinal = -1;
  const auto [end, error] =
      std::from_chars(name.data() + prefix.size(), name.data() + name.size(), ordinal);
  return error == std::errc() && end == name.data() + name.size() ? ordinal : -1;
}

class SetPlanner {
 public:
  SetPlanner(const StatefulSet& set, const Pods& pods, const std::string& revision, WallTime now)
      : set_(set), spec_(set.spec), revision_(revision), now_(now) {
    for (const PodPtr& pod : pods)
      if (const std::int32_t ordinal = ordinal_of(set, *pod); ordinal >= 0) pods_[ordinal] = pod;
  }

  StatefulPlan plan() {
    report();
    if (set_.metadata.deleting()) return std::move(plan_);
    if (fill_ordinals() && shrink()) update();
    return std::move(plan_);
  }

 private:
  [[nodiscard]] bool one_by_one() const { return spec_.pod_management_policy != "Parallel"; }

  [[nodiscard]] std::int32_t begin() const { return spec_.ordinals.start; }

  [[nodiscard]] std::int32_t end() const { return spec_.ordinals.start + spec_.replicas; }

  [[nodiscard]] bool is_well(const Pod& pod) const {
    return is_active(pod) && is_available(pod, spec_.min_ready_seconds, now_);
  }

  [[nodiscard]] bool is_updated(const Pod& pod) const {
    return pod.metadata.label(kRevisionLabel) == revision_;
  }

  // True when every ordinal has a pod that serves; else what is missing is on its way.
  bool fill_ordinals() {
    bool all_well = true;
    for (std::int32_t ordinal = begin(); ordinal < end(); ++ordinal) {
      const auto found = pods_.find(ordinal);
      if (found == pods_.end()) {
        create(ordinal);
      } else if (ended(*found->second) && !found->second->metadata.deleting()) {
        plan_.remove.push_back(found->second);
      } else if (is_well(*found->second)) {
        continue;
      }
      all_well = false;
      if (one_by_one()) return false;
    }
    return all_well;
  }

  // True when no ordinal is too many.
  bool shrink() {
    bool none = true;
    for (auto each = pods_.rbegin(); each != pods_.rend(); ++each) {
      const auto& [ordinal, pod] = *each;
      if (ordinal >= begin() && ordinal < end()) continue;
      none = false;
      if (!pod->metadata.deleting()) plan_.remove.push_back(pod);
      if (one_by_one()) return false;
    }
    return none;
  }

  void update() {
    if (spec_.update_strategy.type == "OnDelete") return;
    const std::int32_t first = begin() + spec_.update_strategy.rolling_update.partition;
    for (std::int32_t ordinal = end() - 1; ordinal >= first; --ordinal) {
      const PodPtr& pod = pods_.at(ordinal);
      if (is_updated(*pod)) continue;
      plan_.remove.push_back(pod);
      return;
    }
  }

  void create(std::int32_t ordinal) {
    const std::string name = fmt::format("{}-{}", set_.metadata.name, ordinal);
    json::value pod = pod_of_template(spec_.pod_template, StatefulSet::kType, set_.metadata);
    json::object& metadata = make_object(pod.as_object(), "metadata");
    metadata.erase("generateName");
    metadata["name"] = name;
    json::object& labels = make_object(metadata, "labels");
    labels["statefulset.kubernetes.io/pod-name"] = name;
    labels["apps.kubernetes.io/pod-index"] = std::to_string(ordinal);
    labels[kRevisionLabel] = revision_;
    json::object& spec = make_object(pod.as_object(), "spec");
    spec["hostname"] = name;
    spec["subdomain"] = spec_.service_name;
    for (const json::value& claim : spec_.volume_claim_templates) add_claim(claim, name, spec);
    plan_.create.push_back(std::move(pod));
  }

  // The claim "data-web-0" of the template "data", and the volume "data" that uses it.
  void add_claim(const json::value& claim_template, const std::string& pod, json::object& spec) {
    const std::string volume = string_at(claim_template, "metadata.name");
    const std::string name = volume + "-" + pod;
    json::value claim = claim_template;
    json::object& object = claim.as_object();
    object.erase("status");
    object["apiVersion"] = "v1";
    object["kind"] = "PersistentVolumeClaim";
    json::object& metadata = make_object(object, "metadata");
    metadata["name"] = name;
    metadata["namespace"] = set_.metadata.ns;
    json::object& labels = make_object(metadata, "labels");
    if (const json::value* const selected = find_json(spec_.selector, "matchLabels"))
      for (const auto& [key, value] : selected->as_object()) labels[key] = value;
    plan_.claims.push_back(std::move(claim));

    json::array& volumes = make_array(spec, "volumes");
    json::array others;
    for (json::value& each : volumes)
      if (string_at(each, "name") != volume) others.push_back(std::move(each));
    volumes = std::move(others);
    volumes.push_back(
        json::object{{"name", volume}, {"persistentVolumeClaim", {{"claimName", name}}}});
  }

  void report() {
    StatefulSetStatus& status = plan_.status;
    status.observed_generation = set_.metadata.generation;
    status.collision_count = set_.status.collision_count.value_or(0);
    status.update_revision = revision_;
    status.current_revision = set_.status.current_revision;
    if (status.current_revision.empty()) status.current_revision = revision_;
    for (const auto& [ordinal, pod] : pods_) {
      if (ended(*pod)) continue;
      ++status.replicas;
      if (is_ready(*pod)) ++status.ready_replicas;
      if (is_available(*pod, spec_.min_ready_seconds, now_)) ++status.available_replicas;
      if (pod->metadata.deleting()) continue;
      if (pod->metadata.label(kRevisionLabel) == status.current_revision) ++status.current_replicas;
      if (is_updated(*pod)) ++status.updated_replicas;
    }
    const bool updated = status.updated_replicas == status.replicas &&
                         status.ready_replicas == status.replicas &&
                         status.replicas == spec_.replicas;
    if (updated && spec_.update_strategy.type != "OnDelete") {
      status.current_revision = status.update_revision;
      status.current_replicas = status.updated_replicas;
    }
    Pods all;
    for (const auto& [ordinal, pod] : pods_) all.push_back(pod);
    plan_.look_again = until_available(all, spec_.min_ready_seconds, now_);
  }

  const StatefulSet& set_;
  const StatefulSetSpec& spec_;
  const std::string& revision_;
  WallTime now_;
  std::map<std::int32_t, PodPtr> pods_;
  StatefulPlan plan_;
};

}  // namespace

StatefulPlan plan_stateful_set(const StatefulSet& set, const Pods& pods,
                               const std::string& revision, WallTime now) {
  return SetPlanner(set, pods, revision, now).plan();
}

}  // namespace dynamod::controllers::builtin
