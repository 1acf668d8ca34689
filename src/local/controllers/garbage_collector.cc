// Watching everything, and the writes of each step.
#include "local/controllers/garbage_collector.h"

#include <algorithm>
#include <utility>

#include "kube/encode.h"
#include "local/controllers/owned.h"

namespace dynamod::controllers::builtin {

namespace {

using Step = CollectPlan::Step;

// A cluster that has just begun has better things to do than to look for garbage.
constexpr Duration kStartDelay = std::chrono::seconds(1);
// An owner that was created a moment ago may come after what it owns.
constexpr Duration kOwnerDelay = std::chrono::milliseconds(500);
// CustomResourceDefinitions change several times while they are taken in.
constexpr Duration kDefinitionsDelay = std::chrono::milliseconds(200);
constexpr Duration kDiscoveryRetry = std::chrono::seconds(5);
// Uids known to have gone; without one of them the API server is asked again.
constexpr std::size_t kAbsentMax = 4096;

// Only the metadata of an object is kept.
struct AnyObject {
  kube::ObjectMeta metadata = {};

  static constexpr void fields(auto&& field) { field("metadata", &AnyObject::metadata); }
};

runtime::ErasedEntry decode(const json::value& document, std::vector<kube::Problem>& problems,
                            TextPool& /*texts*/) {
  const auto object =
      std::make_shared<const AnyObject>(kube::from_json<AnyObject>(document, problems));
  const std::shared_ptr<const kube::ObjectMeta> metadata(object, &object->metadata);
  return {metadata, metadata.get()};
}

bool is_definition(const ServedResource& resource) {
  return resource.plural == "customresourcedefinitions";
}

}  // namespace

GarbageCollector::GarbageCollector(runtime::InformerServices services, OnNamespaceChange on_gone)
    : services_(services),
      on_gone_(std::move(on_gone)),
      controller_(services.context(), *this,
                  {.resource_type = "GarbageCollector", .log_key = "uid"}),
      tasks_(services.executor) {}

void GarbageCollector::start() {
  tasks_.spawn("garbage collector", run());
}

Task<> GarbageCollector::stop() {
  co_await tasks_.stop();
  co_await controller_.stop();
  for (Watched& each : watched_) co_await each.informer->stop();
}

// ---- what there is ----

Async<> GarbageCollector::run() {
  co_await services_.clock.sleep_for(kStartDelay);
  while (true) {
    definitions_changed_ = false;
    const auto followed = co_await follow_resources();
    if (!followed) {
      services_.log.warning("Garbage collection could not discover the API resources",
                            {{"error", followed.error().message}});
      co_await services_.clock.sleep_for(kDiscoveryRetry);
      continue;
    }
    if (!ready_) {
      ready_ = true;
      controller_.start();
    }
    look_at_all();
    while (!definitions_changed_) co_await changed_.wait();
    co_await services_.clock.sleep_for(kDefinitionsDelay);
  }
}

// Watches what is new, and forgets what is not served any more.
Async<> GarbageCollector::follow_resources() {
  CO_TRY(Resources found, co_await discover(&services_.client));
  const auto is_served = [&](const Watched& watched) {
    return std::ranges::any_of(found, [&](const auto& each) { return *each == *watched.resource; });
  };
  for (auto each = watched_.begin(); each != watched_.end();) {
    if (is_served(*each)) {
      ++each;
      continue;
    }
    co_await each->informer->stop();
    for (const auto& object : each->informer->all())
      graph_.erase(std::static_pointer_cast<const kube::ObjectMeta>(object)->uid);
    each = watched_.erase(each);
  }
  for (const ResourcePtr& resource : found) {
    const bool known = std::ranges::any_of(
        watched_, [&](const Watched& watched) { return *watched.resource == *resource; });
    if (!known) watch(resource);
  }
  resources_ = std::move(found);
  for (Watched& each : watched_) co_await each.informer->wait_synced();
  co_return Result<>{};
}

void GarbageCollector::watch(const ResourcePtr& resource) {
  auto informer = std::make_unique<runtime::InformerCore>(services_, resource->type(),
                                                          client::ListQuery{}, decode);
  informer->on_change([this, resource](const auto& before, const auto& now) {
    object_changed(resource, before, now);
  });
  informer->start();
  watched_.push_back({resource, std::move(informer)});
}

void GarbageCollector::object_changed(const ResourcePtr& resource,
                                      const runtime::ErasedObject& before,
                                      const runtime::ErasedObject& now) {
  const auto old = std::static_pointer_cast<const kube::ObjectMeta>(before);
  const auto metadata = std::static_pointer_cast<const kube::ObjectMeta>(now);
  if (is_definition(*resource)) {
    definitions_changed_ = true;
    changed_.notify_all();
  }
  if (old && (!metadata || metadata->uid != old->uid)) object_gone(*old);
  if (!metadata) return;
  graph_.put({resource, metadata});
  if (!ready_ || !needs_a_look(*metadata)) return;
  if (metadata->deleting())
    look_at(metadata->uid);
  else
    controller_.queue().add_after({"", metadata->uid}, kOwnerDelay);
}

void GarbageCollector::object_gone(const kube::ObjectMeta& metadata) {
  graph_.erase(metadata.uid);
  remember_absent(metadata.uid);
  if (!metadata.ns.empty()) on_gone_(metadata.ns);
  if (!ready_) return;
  for (const std::string& dependent : graph_.dependents(metadata.uid)) look_at(dependent);
  for (const auto& reference : metadata.owner_references) {
    const GraphObject* const owner = graph_.find(reference.uid);
    if (owner != nullptr && waits_for_dependents(*owner->metadata)) look_at(reference.uid);
  }
}

// Most objects have an owner that is there, or none.
bool GarbageCollector::needs_a_look(const kube::ObjectMeta& metadata) const {
  if (metadata.deleting())
    return metadata.has_finalizer(kForegroundFinalizer) || metadata.has_finalizer(kOrphanFinalizer);
  return std::ranges::any_of(metadata.owner_references, [&](const auto& reference) {
    const GraphObject* const owner = graph_.find(reference.uid);
    return owner == nullptr || waits_for_dependents(*owner->metadata);
  });
}

void GarbageCollector::look_at(const std::string& uid) {
  controller_.queue().add({"", uid});
}

void GarbageCollector::look_at_all() {
  for (const Watched& watched : watched_)
    for (const auto& object : watched.informer->all()) {
      const auto metadata = std::static_pointer_cast<const kube::ObjectMeta>(object);
      if (needs_a_look(*metadata)) look_at(metadata->uid);
    }
}

void GarbageCollector::remember_absent(const std::string& uid) {
  if (!absent_.insert(uid).second) return;
  absent_order_.push_back(uid);
  if (absent_order_.size() <= kAbsentMax) return;
  absent_.erase(absent_order_.front());
  absent_order_.pop_front();
}

// ---- what is done ----

Async<runtime::Requeue> GarbageCollector::reconcile(kube::ObjectKey key) {
  const GraphObject* const found = graph_.find(key.name);
  if (found == nullptr) co_return runtime::Requeue{};
  const GraphObject object = *found;
  const CollectPlan plan = plan_collection(object, graph_, absent_);
  switch (plan.step) {
    case Step::kNone:
      break;
    case Step::kAskForOwners:
      CO_CHECK(co_await ask_for_owners(object, plan.owners));
      break;
    case Step::kVisitDependents:
      for (const std::string& dependent : graph_.dependents(key.name)) look_at(dependent);
      break;
    case Step::kFinishForeground:
      CO_CHECK(co_await remove_finalizer(object, kForegroundFinalizer));
      break;
    case Step::kOrphanDependents:
      CO_CHECK(co_await orphan_dependents(object));
      break;
    case Step::kDropOwners: {
      kube::ObjectMeta rest = *object.metadata;
      for (std::size_t i = 1; i < plan.owners.size(); ++i)
        std::erase_if(rest.owner_references,
                      [&](const auto& each) { return each.uid == plan.owners[i]; });
      json::value change = release_patch(plan.owners.front(), rest);
      CO_CHECK(co_await patch(object, std::move(change)));
      break;
    }
    case Step::kRemove:
      CO_CHECK(co_await remove(object, plan.propagation));
      break;
  }
  co_return runtime::Requeue{};
}

// An owner that the graph does not have may be of a kind that is not served: then nobody knows, and
// the object stays until somebody does.
Async<> GarbageCollector::ask_for_owners(GraphObject object, std::vector<std::string> owners) {
  bool news = false;
  for (const auto& reference : object.metadata->owner_references) {
    if (std::ranges::find(owners, reference.uid) == owners.end()) continue;
    const ResourcePtr resource = find_kind(resources_, reference.api_version, reference.kind);
    if (!resource) continue;
    const kube::ObjectKey key{resource->namespaced ? object.metadata->ns : "", reference.name};
    const auto owner = co_await services_.client.get(resource->type(), key);
    if (!owner && owner.error().kind != Error::Kind::kNotFound)
      co_return std::unexpected(owner.error());
    if (owner && string_at(*owner, "metadata.uid") == reference.uid) continue;
    remember_absent(reference.uid);
    news = true;
  }
  if (news) look_at(object.metadata->uid);
  co_return Result<>{};
}

Async<> GarbageCollector::orphan_dependents(GraphObject object) {
  const std::string uid = object.metadata->uid;
  for (const std::string& dependent : graph_.dependents(uid)) {
    const GraphObject* const found = graph_.find(dependent);
    if (found == nullptr) continue;
    const GraphObject copy = *found;
    json::value change = release_patch(uid, *copy.metadata);
    CO_CHECK(co_await patch(copy, std::move(change)));
  }
  co_return co_await remove_finalizer(std::move(object), kOrphanFinalizer);
}

Async<> GarbageCollector::remove_finalizer(GraphObject object, std::string_view finalizer) {
  std::vector<std::string> rest = object.metadata->finalizers;
  std::erase(rest, finalizer);
  json::object metadata{{"uid", object.metadata->uid},
                        {"resourceVersion", object.metadata->resource_version}};
  metadata["finalizers"] = rest.empty() ? json::value() : kube::to_json(rest);
  json::value change = {{"metadata", std::move(metadata)}};
  return patch(std::move(object), std::move(change));
}

Async<> GarbageCollector::patch(GraphObject object, json::value patch) {
  const client::PatchOptions options;
  const auto patched = co_await services_.client.merge_patch(
      object.resource->type(), object.metadata->key(), std::move(patch), options);
  if (!patched && patched.error().kind != Error::Kind::kNotFound)
    co_return std::unexpected(patched.error());
  co_return Result<>{};
}

// Only the object as it was judged: a new owner would come with another version.
Async<> GarbageCollector::remove(GraphObject object, std::string propagation) {
  const client::RemoveOptions options{.uid = object.metadata->uid,
                                      .resource_version = object.metadata->resource_version,
                                      .propagation = std::move(propagation)};
  const auto removed =
      co_await services_.client.remove(object.resource->type(), object.metadata->key(), options);
  if (!removed && removed.error().kind != Error::Kind::kNotFound)
    co_return std::unexpected(removed.error());
  co_return Result<>{};
}

}  // namespace dynamod::controllers::builtin
