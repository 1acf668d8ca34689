// Links between uids, and the cases of an object.
#include "local/controllers/owner_graph.h"

#include <algorithm>
#include <utility>

namespace dynamod::controllers::builtin {

namespace {

using Step = CollectPlan::Step;
using Links = std::map<std::string, std::set<std::string>>;

std::set<std::string> linked(const Links& links, const std::string& key) {
  const auto found = links.find(key);
  return found == links.end() ? std::set<std::string>{} : found->second;
}

void unlink_one(Links& links, const std::string& key, const std::string& uid) {
  const auto found = links.find(key);
  if (found == links.end()) return;
  found->second.erase(uid);
  if (found->second.empty()) links.erase(found);
}

bool blocks(const kube::ObjectMeta& dependent, const std::string& owner) {
  return std::ranges::any_of(dependent.owner_references, [&](const auto& reference) {
    return reference.uid == owner && reference.block_owner_deletion.value_or(false);
  });
}

CollectPlan plan_deleted(const GraphObject& object, const OwnerGraph& graph) {
  const kube::ObjectMeta& metadata = *object.metadata;
  if (metadata.has_finalizer(kOrphanFinalizer)) return {.step = Step::kOrphanDependents};
  if (!waits_for_dependents(metadata)) return {};
  const std::set<std::string> dependents = graph.dependents(metadata.uid);
  const bool blocked = std::ranges::any_of(dependents, [&](const std::string& uid) {
    return blocks(*graph.find(uid)->metadata, metadata.uid);
  });
  return {.step = blocked ? Step::kVisitDependents : Step::kFinishForeground};
}

// A namespaced owner is one of the same namespace.
bool may_own(const kube::ObjectMeta& owner, const kube::ObjectMeta& dependent) {
  return owner.ns.empty() || owner.ns == dependent.ns;
}

}  // namespace

bool waits_for_dependents(const kube::ObjectMeta& metadata) {
  return metadata.deleting() && metadata.has_finalizer(kForegroundFinalizer);
}

void OwnerGraph::put(GraphObject object) {
  const kube::ObjectMeta& metadata = *object.metadata;
  if (const auto known = objects_.find(metadata.uid); known != objects_.end())
    unlink(known->second);
  for (const auto& owner : metadata.owner_references) dependents_[owner.uid].insert(metadata.uid);
  if (!metadata.ns.empty()) namespaces_[metadata.ns].insert(metadata.uid);
  objects_.insert_or_assign(metadata.uid, std::move(object));
}

void OwnerGraph::erase(const std::string& uid) {
  const auto known = objects_.find(uid);
  if (known == objects_.end()) return;
  unlink(known->second);
  objects_.erase(known);
}

void OwnerGraph::unlink(const GraphObject& object) {
  const kube::ObjectMeta& metadata = *object.metadata;
  for (const auto& owner : metadata.owner_references)
    unlink_one(dependents_, owner.uid, metadata.uid);
  unlink_one(namespaces_, metadata.ns, metadata.uid);
}

const GraphObject* OwnerGraph::find(const std::string& uid) const {
  const auto known = objects_.find(uid);
  return known == objects_.end() ? nullptr : &known->second;
}

std::set<std::string> OwnerGraph::dependents(const std::string& uid) const {
  return linked(dependents_, uid);
}

std::set<std::string> OwnerGraph::in_namespace(const std::string& name_space) const {
  return linked(namespaces_, name_space);
}

CollectPlan plan_collection(const GraphObject& object, const OwnerGraph& graph,
                            const std::set<std::string>& absent) {
  const kube::ObjectMeta& metadata = *object.metadata;
  if (metadata.deleting()) return plan_deleted(object, graph);
  std::vector<std::string> gone;
  std::vector<std::string> going;
  std::vector<std::string> unknown;
  for (const auto& reference : metadata.owner_references) {
    const GraphObject* const owner = graph.find(reference.uid);
    if (owner == nullptr)
      (absent.contains(reference.uid) ? gone : unknown).push_back(reference.uid);
    else if (!may_own(*owner->metadata, metadata))
      gone.push_back(reference.uid);
    else if (waits_for_dependents(*owner->metadata))
      going.push_back(reference.uid);
  }
  if (gone.empty() && going.empty() && unknown.empty()) return {};
  if (!unknown.empty()) return {.step = Step::kAskForOwners, .owners = std::move(unknown)};
  const bool some_stay = gone.size() + going.size() < metadata.owner_references.size();
  if (some_stay) {
    std::ranges::move(going, std::back_inserter(gone));
    return {.step = Step::kDropOwners, .owners = std::move(gone)};
  }
  CollectPlan plan{.step = Step::kRemove, .propagation = "Background"};
  if (!going.empty() && !graph.dependents(metadata.uid).empty()) plan.propagation = "Foreground";
  if (metadata.has_finalizer(kForegroundFinalizer)) plan.propagation = "Foreground";
  if (metadata.has_finalizer(kOrphanFinalizer)) plan.propagation = "Orphan";
  return plan;
}

}  // namespace dynamod::controllers::builtin
