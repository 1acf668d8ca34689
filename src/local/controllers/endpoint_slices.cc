// Writes of slices.
#include "local/controllers/endpoint_slices.h"

#include <utility>

#include "kube/wire/merge_difference.h"

namespace dynamod::controllers::builtin {

namespace {

// null would be read as absent: an empty slice has no endpoints, not none that are known.
json::value document_of(const EndpointSlice& slice) {
  json::value document = kube::to_json(slice);
  document.as_object().emplace("endpoints", json::array());
  return document;
}

bool is_ours(const EndpointSlice& slice) {
  return slice.metadata.label(kManagedByLabel) == kSliceController;
}

}  // namespace

Async<runtime::Requeue> EndpointSlices::reconcile(kube::ObjectKey key) {
  if (caches_.is_ending(key.ns)) co_return runtime::Requeue{};
  const auto service = caches_.services.find(key);
  // Without the Service its slices are garbage; without a selector they are the user's.
  const bool ours = service && !service->metadata.deleting() && !service->spec.selector.empty() &&
                    service->spec.type != "ExternalName";
  if (!service) CO_CHECK(co_await forget_endpoints(key));
  if (!ours) co_return runtime::Requeue{};
  Pods pods = caches_.pods.by_index(kByNamespace, key.ns);
  std::erase_if(pods, [&](const PodPtr& pod) { return !selects(*service, *pod); });
  std::vector<SlicePtr> slices = caches_.slices.by_index(kByService, key.text());
  std::erase_if(slices, [](const SlicePtr& slice) { return !is_ours(*slice); });
  const SlicePlan plan = plan_slices(*service, pods, slices);
  for (const SlicePlan::Change& each : plan.change) CO_CHECK(co_await change(each));
  for (const EndpointSlice& each : plan.create) CO_CHECK(co_await create(each));
  for (const SlicePtr& each : plan.remove) CO_CHECK(co_await remove(each));
  CO_CHECK(co_await sync_endpoints(service, pods));
  co_return runtime::Requeue{};
}

Async<> EndpointSlices::create(EndpointSlice slice) {
  CO_TRY(const json::value made, co_await client_.create(EndpointSlice::kType, document_of(slice)));
  caches_.slices.note_write(made);
  co_return Result<>{};
}

Async<> EndpointSlices::change(SlicePlan::Change change) {
  const json::value before = document_of(*change.before);
  const json::value now = document_of(change.now);
  json::value patch = kube::merge_difference(before.get_object(), now.get_object());
  const client::PatchOptions options{.subresource = "",
                                     .resource_version = change.before->metadata.resource_version,
                                     .uid = change.before->metadata.uid};
  CO_TRY(const json::value patched,
         co_await client_.merge_patch(EndpointSlice::kType, change.before->metadata.key(),
                                      std::move(patch), options));
  caches_.slices.note_write(patched);
  co_return Result<>{};
}

Async<> EndpointSlices::sync_endpoints(std::shared_ptr<const Service> service, Pods pods) {
  const Endpoints wanted = plan_endpoints(*service, pods);
  const kube::ObjectKey key = service->metadata.key();
  const auto known = caches_.endpoints.find(key);
  if (!known) {
    const auto made = co_await client_.create(Endpoints::kType, kube::to_json(wanted));
    if (made) caches_.endpoints.note_write(*made);
    if (!made && made.error().kind != Error::Kind::kAlreadyExists)
      co_return std::unexpected(made.error());
    co_return Result<>{};
  }
  if (known->subsets == wanted.subsets && known->metadata.labels == wanted.metadata.labels)
    co_return Result<>{};
  json::value patch = {{"subsets", kube::to_json(wanted.subsets)}};
  const json::value before = kube::to_json(known->metadata.labels);
  const json::value now = kube::to_json(wanted.metadata.labels);
  patch.as_object()["metadata"] = {
      {"labels", kube::merge_difference(before.get_object(), now.get_object())}};
  const client::PatchOptions options{
      .subresource = "", .resource_version = known->metadata.resource_version, .uid = ""};
  CO_TRY(const json::value patched,
         co_await client_.merge_patch(Endpoints::kType, key, std::move(patch), options));
  caches_.endpoints.note_write(patched);
  co_return Result<>{};
}

// They have no owner that would take them along.
Async<> EndpointSlices::forget_endpoints(kube::ObjectKey key) {
  const auto known = caches_.endpoints.find(key);
  if (!known || known->metadata.label(kEndpointsManagedBy) != kEndpointsController)
    co_return Result<>{};
  const client::RemoveOptions options{
      .uid = known->metadata.uid, .resource_version = "", .propagation = ""};
  const auto removed = co_await client_.remove(Endpoints::kType, key, options);
  if (!removed && removed.error().kind != Error::Kind::kNotFound)
    co_return std::unexpected(removed.error());
  co_return Result<>{};
}

Async<> EndpointSlices::remove(SlicePtr slice) {
  const client::RemoveOptions options{
      .uid = slice->metadata.uid, .resource_version = "", .propagation = ""};
  const auto removed =
      co_await client_.remove(EndpointSlice::kType, slice->metadata.key(), options);
  if (!removed && removed.error().kind != Error::Kind::kNotFound)
    co_return std::unexpected(removed.error());
  co_return Result<>{};
}

}  // namespace dynamod::controllers::builtin
