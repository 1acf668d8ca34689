// Deleting what the collector's graph knows, then asking the API server whether that was all.
#include "local/controllers/namespaces.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "kube/runtime/status_write.h"

namespace dynamod::controllers::builtin {

namespace {

using kube::ConditionStatus;

constexpr std::string_view kFinalizer = "kubernetes";
constexpr Duration kNotReadyYet = std::chrono::milliseconds(200);
// Objects that go wake us; this is for those that were created while we looked.
constexpr Duration kLookAgain = std::chrono::seconds(5);

struct Aspect {
  const char* type;
  const char* reason;
  const char* message;
};

// As they are said when all is well.
constexpr Aspect kAspects[] = {
    {"NamespaceDeletionDiscoveryFailure", "ResourcesDiscovered",
     "All resources successfully discovered"},
    {"NamespaceDeletionGroupVersionParsingFailure", "ParsedGroupVersions",
     "All legacy kube types successfully parsed"},
    {"NamespaceDeletionContentFailure", "ContentDeleted",
     "All content successfully deleted, may be waiting on finalization"},
    {"NamespaceContentRemaining", "ContentRemoved", "All content successfully removed"},
    {"NamespaceFinalizersRemaining", "ContentHasNoFinalizers",
     "All content-preserving finalizers finished"},
};

std::string counts_text(const std::map<std::string, int>& counts, std::string_view between) {
  std::string text;
  for (const auto& [name, count] : counts)
    text += fmt::format("{}{} {} {} resource instances", text.empty() ? "" : ", ", name, between,
                        count);
  return text;
}

bool is_ending(const Namespace& space) {
  return space.metadata.deleting() &&
         std::ranges::find(space.spec.finalizers, kFinalizer) != space.spec.finalizers.end();
}

}  // namespace

WorkloadConditions report_namespace(const WorkloadConditions& known, const NamespaceRest& rest,
                                    WallTime now) {
  WorkloadConditions conditions;
  for (const Aspect& aspect : kAspects) {
    WorkloadCondition condition{.type = aspect.type,
                                .status = ConditionStatus::kFalse,
                                .last_transition_time = now,
                                .reason = aspect.reason,
                                .message = aspect.message};
    if (condition.type == "NamespaceContentRemaining" && !rest.resources.empty()) {
      condition.status = ConditionStatus::kTrue;
      condition.reason = "SomeResourcesRemain";
      condition.message = "Some resources are remaining: " + counts_text(rest.resources, "has");
    }
    if (condition.type == "NamespaceFinalizersRemaining" && !rest.finalizers.empty()) {
      condition.status = ConditionStatus::kTrue;
      condition.reason = "SomeFinalizersRemain";
      condition.message = "Some content in the namespace has finalizers remaining: " +
                          counts_text(rest.finalizers, "in");
    }
    const WorkloadCondition* const old = find_condition(known, condition.type);
    if (old != nullptr && old->status == condition.status)
      condition.last_transition_time = old->last_transition_time;
    conditions.push_back(std::move(condition));
  }
  return conditions;
}

Async<runtime::Requeue> Namespaces::reconcile(kube::ObjectKey key) {
  const NamespacePtr space = caches_.namespaces.find(key);
  if (!space || !is_ending(*space)) co_return runtime::Requeue{};
  if (!collector_.ready()) co_return runtime::Requeue{kNotReadyYet};
  CO_TRY(const bool removed, co_await remove_contents(space));
  if (!removed) co_return runtime::Requeue{kLookAgain};
  CO_TRY(const bool empty, co_await is_empty(key.name));
  if (!empty) co_return runtime::Requeue{kNotReadyYet};
  CO_CHECK(co_await finish(space));
  co_return runtime::Requeue{};
}

// Whether nothing is left.
Async<bool> Namespaces::remove_contents(NamespacePtr space) {
  NamespaceRest rest;
  for (const std::string& uid : collector_.graph().in_namespace(space->metadata.name)) {
    const GraphObject* const found = collector_.graph().find(uid);
    if (found == nullptr) continue;
    const GraphObject object = *found;
    if (!object.metadata->deleting()) {
      const client::RemoveOptions options{
          .uid = uid, .resource_version = "", .propagation = "Background"};
      const auto removed =
          co_await client_.remove(object.resource->type(), object.metadata->key(), options);
      const bool gone = !removed && removed.error().kind == Error::Kind::kNotFound;
      if (!removed && !gone) co_return std::unexpected(removed.error());
    }
    if (collector_.graph().find(uid) == nullptr) continue;
    ++rest.resources[object.resource->plural + "." + object.resource->group];
    for (const std::string& finalizer : object.metadata->finalizers) ++rest.finalizers[finalizer];
  }
  if (rest.resources.empty()) co_return true;
  CO_CHECK(co_await write_status(std::move(space), std::move(rest)));
  co_return false;
}

// The graph may be behind, and knows no events.
Async<bool> Namespaces::is_empty(std::string name) {
  const kube::ResourceType events{"", "v1", "events", "Event"};
  client::RawCall forget{.method = "DELETE", .target = events.collection_path(name)};
  CO_CHECK(co_await client_.call(std::move(forget)));
  const Resources resources = collector_.resources();
  for (const ResourcePtr& resource : resources) {
    if (!resource->namespaced) continue;
    client::RawCall call{.method = "GET",
                         .target = resource->type().collection_path(name) + "?limit=1"};
    const auto list = co_await client_.call(std::move(call));
    if (!list && list.error().kind == Error::Kind::kNotFound) continue;
    if (!list) co_return std::unexpected(list.error());
    if (!array_in(list->as_object(), "items").empty()) co_return false;
  }
  co_return true;
}

Async<> Namespaces::write_status(NamespacePtr space, NamespaceRest rest) {
  NamespaceStatus status = space->status;
  status.conditions = report_namespace(status.conditions, rest, clock_.wall());
  CO_CHECK(co_await runtime::write_status(client_, caches_.namespaces, std::move(space),
                                          std::move(status)));
  co_return Result<>{};
}

// /finalize takes a whole object and looks at spec.finalizers alone.
Async<> Namespaces::finish(NamespacePtr space) {
  Namespace rest{.metadata = {.name = space->metadata.name,
                              .uid = space->metadata.uid,
                              .resource_version = space->metadata.resource_version},
                 .spec = space->spec};
  std::erase(rest.spec.finalizers, kFinalizer);
  json::value document = kube::to_json(rest);
  document.as_object().erase("status");
  client::RawCall call{.method = "PUT",
                       .target = Namespace::kType.object_path(space->metadata.key(), "finalize"),
                       .body = encode_json(document)};
  const auto finished = co_await client_.call(std::move(call));
  if (!finished && finished.error().kind != Error::Kind::kNotFound)
    co_return std::unexpected(finished.error());
  co_return Result<>{};
}

}  // namespace dynamod::controllers::builtin
