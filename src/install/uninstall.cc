// The steps of an uninstall.
#include "install/uninstall.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/json_fields.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/names.h"
#include "kube/documents.h"
#include "kube/service.h"

namespace dynamod::install {

namespace {

constexpr Duration kPollPeriod = std::chrono::milliseconds(500);
// An operator outside the cluster that holds no lease cannot be detected, so it gets this long.
constexpr Duration kUndetectedOperatorLimit = std::chrono::seconds(10);
// Kubernetes and other controllers get this long to finish their part of a deletion.
constexpr Duration kFinalizerLimit = std::chrono::minutes(1);
constexpr int kConflictRetries = 5;

constexpr std::string_view kComponentSelector = "nvidia.com/dynamo-component";
constexpr std::string_view kAccountSelector = "app.kubernetes.io/managed-by=dynamo-operator";
// What the operator creates for graphs, with its label. Claims hold data, and are not listed.
constexpr auto kGraphParts = std::to_array<std::pair<kube::ResourceType, std::string_view>>({
    {kube::kDeployments, kComponentSelector},
    {kube::Service::kType, kComponentSelector},
    {{"networking.k8s.io", "v1", "ingresses", "Ingress"}, kComponentSelector},
    {{"rbac.authorization.k8s.io", "v1", "rolebindings", "RoleBinding"}, kAccountSelector},
    {{"rbac.authorization.k8s.io", "v1", "roles", "Role"}, kAccountSelector},
    {{"", "v1", "serviceaccounts", "ServiceAccount"}, kAccountSelector},
});

bool is_owned_only_by(const kube::ObjectMeta& object,
                      const std::vector<kube::ResourceType>& types) {
  const auto is_listed = [&types](const kube::OwnerReference& owner) {
    return owner.api_version.starts_with(fmt::format("{}/", kinds::kGroup)) &&
           std::ranges::count(types, owner.kind, &kube::ResourceType::kind) > 0;
  };
  return !object.owner_references.empty() &&
         std::ranges::all_of(object.owner_references, is_listed);
}

Result<> ignore_missing(Result<> result) {
  if (!result && result.error().kind == Error::Kind::kNotFound) return {};
  return result;
}

Error held_error(const kube::ResourceType& type, const std::vector<kube::ObjectMeta>& objects) {
  const kube::ObjectMeta& first = objects.front();
  return {Error::Kind::kTimeout,
          fmt::format("{} object(s) of kind {} remain; {} is held by the finalizers [{}]. Let "
                      "their controller finish or remove them, then run this command again",
                      objects.size(), type.kind, first.key().text(),
                      fmt::join(first.finalizers, ", "))};
}

bool has_operator_finalizer(const kube::ObjectMeta& object) {
  return object.has_finalizer(kinds::kFinalizer) || object.has_finalizer(kinds::kWeightsFinalizer);
}

}  // namespace

Uninstaller::Uninstaller(client::KubeClient& client, Clock& clock, Installation installation,
                         std::function<void(const std::string&)> report)
    : client_(client),
      clock_(clock),
      installation_(std::move(installation)),
      report_(std::move(report)) {}

Async<> Uninstaller::remove_all(Inventory inventory, Duration unload_limit) {
  if (!inventory.operator_runs) unload_limit = std::min(unload_limit, kUndetectedOperatorLimit);
  for (const kube::ResourceType& type : custom_types(installation_))
    CO_CHECK(co_await drain(type, unload_limit));
  CO_CHECK(co_await remove_each(std::move(inventory.operator_objects)));
  CO_CHECK(co_await remove_model_services());
  if (installation_.has_graphs) CO_CHECK(co_await remove_graph_parts());
  CO_CHECK(co_await remove_each(inventory.definitions));
  for (const ObjectRef& definition : inventory.definitions)
    CO_CHECK(co_await wait_until_gone(definition));
  co_return Result<>();
}

Async<> Uninstaller::remove_operator(Inventory inventory) {
  CO_CHECK(co_await remove_each(std::move(inventory.operator_objects)));
  // First, because every write to an object that was created as v1alpha1 calls the webhook.
  for (const ObjectRef& definition : inventory.definitions)
    CO_CHECK(co_await stop_conversion(definition));
  // A write of the operator that was in flight may still add a finalizer.
  co_await clock_.sleep_for(kPollPeriod);
  for (const kube::ResourceType& type : custom_types(installation_))
    CO_CHECK(co_await release_all(type));
  co_return Result<>();
}

// Lists again in each round: objects may be created meanwhile, by users or by the operator.
Async<> Uninstaller::drain(kube::ResourceType type, Duration unload_limit) {
  const client::ListQuery query{.ns = installation_.served_ns};
  const client::RemoveOptions background{.propagation = "Background"};
  std::optional<SteadyTime> force_at;
  std::size_t reported = 0;
  for (;;) {
    CO_TRY(const auto objects, co_await list_metadata(client_, type, query));
    if (objects.empty()) co_return Result<>();
    if (force_at && clock_.now() >= *force_at + kFinalizerLimit)
      co_return std::unexpected(held_error(type, objects));
    if (std::exchange(reported, objects.size()) != objects.size())
      report_(fmt::format("deleting {}: {} left", type.plural, objects.size()));
    const bool forces = force_at && clock_.now() >= *force_at;
    for (const kube::ObjectMeta& object : objects) {
      if (!object.deleting()) {
        CO_CHECK(ignore_missing(co_await client_.remove(type, object.key(), background)));
      } else if (forces && has_operator_finalizer(object)) {
        CO_CHECK(co_await release(type, object));
        const bool is_model =
            type == kinds::DynamoModel::kType && object.has_finalizer(kinds::kFinalizer);
        report_(fmt::format("warning: no operator finished {} {}; removed its finalizer{}",
                            type.kind, object.key().text(),
                            is_model ? ". Its adapter may stay loaded until workers restart" : ""));
      }
    }
    if (!force_at) force_at = clock_.now() + unload_limit;
    co_await clock_.sleep_for(kPollPeriod);
  }
}

// Removes the operator's finalizers and keeps all others.
Async<> Uninstaller::release(kube::ResourceType type, kube::ObjectMeta object) {
  for (int attempt = 0; has_operator_finalizer(object); ++attempt) {
    std::erase(object.finalizers, kinds::kFinalizer);
    std::erase(object.finalizers, kinds::kWeightsFinalizer);
    json::value patch{{"metadata", json::object{{"finalizers", kube::to_json(object.finalizers)}}}};
    const client::PatchOptions unchanged{.resource_version = object.resource_version};
    const auto patched =
        co_await client_.merge_patch(type, object.key(), std::move(patch), unchanged);
    if (patched) break;
    if (patched.error().kind != Error::Kind::kConflict || attempt == kConflictRetries)
      co_return ignore_missing(std::unexpected(patched.error()));
    const client::ListQuery query{.ns = object.ns,
                                  .field_selector = "metadata.name=" + object.name};
    CO_TRY(auto current, co_await list_metadata(client_, type, query));
    if (current.empty()) break;
    object = std::move(current.front());
  }
  co_return Result<>();
}

Async<> Uninstaller::release_all(kube::ResourceType type) {
  const client::ListQuery query{.ns = installation_.served_ns};
  CO_TRY(const auto objects, co_await list_metadata(client_, type, query));
  for (const kube::ObjectMeta& object : objects) CO_CHECK(co_await release(type, object));
  if (!objects.empty()) report_(fmt::format("kept {} {}", objects.size(), type.plural));
  co_return Result<>();
}

Async<> Uninstaller::remove_each(std::vector<ObjectRef> objects) {
  const client::RemoveOptions background{.propagation = "Background"};
  for (const ObjectRef& object : objects) {
    CO_CHECK(ignore_missing(co_await client_.remove(object.type, object.key, background)));
    report_(fmt::format("deleted {} {}", object.type.kind, object.key.text()));
  }
  co_return Result<>();
}

// The Services of base models have no owner, so only the operator or this step deletes them.
Async<> Uninstaller::remove_model_services() {
  const client::ListQuery query{
      .ns = installation_.served_ns,
      .label_selector = fmt::format("{}={},{}", kinds::kManagedByLabel, kinds::kManagedByOperator,
                                    kinds::kBaseModelHashLabel)};
  CO_TRY(const auto services, co_await list_metadata(client_, kube::Service::kType, query));
  std::vector<ObjectRef> ownerless;
  for (const kube::ObjectMeta& service : services) {
    if (service.owner_references.empty())
      ownerless.push_back({kube::Service::kType, service.key()});
  }
  co_return co_await remove_each(std::move(ownerless));
}

// The garbage collector needs up to a minute to watch a new CRD, and cannot look up an owner whose
// CRD is gone. It would then leave gateways and workers running.
Async<> Uninstaller::remove_graph_parts() {
  const std::vector<kube::ResourceType> owners = custom_types(installation_);
  for (const auto& [type, selector] : kGraphParts) {
    const client::ListQuery query{.ns = installation_.served_ns,
                                  .label_selector = std::string(selector)};
    const auto parts = co_await list_metadata(client_, type, query);
    // Without the permission, this type is left to the garbage collector.
    if (!parts && parts.error().kind == Error::Kind::kForbidden) continue;
    if (!parts) co_return std::unexpected(parts.error());
    std::vector<ObjectRef> orphans;
    for (const kube::ObjectMeta& part : *parts) {
      if (!part.deleting() && is_owned_only_by(part, owners)) orphans.push_back({type, part.key()});
    }
    CO_CHECK(co_await remove_each(std::move(orphans)));
  }
  co_return Result<>();
}

Async<> Uninstaller::wait_until_gone(ObjectRef object) {
  const SteadyTime limit = clock_.now() + kFinalizerLimit;
  while (clock_.now() < limit) {
    const auto live = co_await client_.get(object.type, object.key);
    if (!live) co_return ignore_missing(std::unexpected(live.error()));
    co_await clock_.sleep_for(kPollPeriod);
  }
  co_return fail(Error::Kind::kTimeout,
                 fmt::format("{0} {1} is still being deleted; `kubectl describe {2} {1}` says why",
                             object.type.kind, object.key.name, object.type.plural));
}

// Without conversion only the storage version may be served: an object written in another version
// would be stored with the wrong fields.
Async<> Uninstaller::stop_conversion(ObjectRef definition) {
  CO_TRY(const json::value live, co_await client_.get(definition.type, definition.key));
  if (string_at(live, "spec.conversion.strategy") != "Webhook") co_return Result<>();
  if (array_at(live.as_object(), "status.storedVersions").size() > 1) {
    report_(
        fmt::format("warning: {} may hold objects in an older version, so it keeps its "
                    "conversion webhook; those cannot be read until an operator runs again",
                    definition.key.name));
    co_return Result<>();
  }
  json::array versions = array_at(live.as_object(), "spec.versions");
  for (json::value& version : versions)
    version.as_object()["served"] = true_in(version.as_object(), "storage");
  const json::object conversion{{"strategy", "None"}, {"webhook", nullptr}};
  json::value patch{
      {"spec", json::object{{"conversion", conversion}, {"versions", std::move(versions)}}}};
  const client::PatchOptions same_object{.uid = string_at(live, "metadata.uid")};
  CO_CHECK(
      co_await client_.merge_patch(definition.type, definition.key, std::move(patch), same_object));
  report_(fmt::format("{} now serves its storage version only", definition.key.name));
  co_return Result<>();
}

}  // namespace dynamod::install
