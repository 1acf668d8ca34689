// The finalizer that Dynamo's operator leaves on graphs and components. We need none: what is made
// for them goes by its owner references. So it is taken away when the object is deleted.
#pragma once

#include "kinds/names.h"
#include "kube/client/kube_client.h"

namespace dynamod::controllers::graph {

template <class T>
Async<> drop_finalizer(client::KubeClient& client, std::shared_ptr<const T> object) {
  const kube::ObjectMeta& meta = object->metadata;
  if (!meta.has_finalizer(kinds::kFinalizer)) co_return Result<>{};
  json::array others;
  for (const std::string& finalizer : meta.finalizers)
    if (finalizer != kinds::kFinalizer) others.emplace_back(finalizer);
  json::value patch{{"metadata", json::object{{"finalizers", std::move(others)}}}};
  const client::PatchOptions options{
      .subresource = "", .resource_version = meta.resource_version, .uid = meta.uid};
  const auto patched = co_await client.merge_patch<T>(meta.key(), std::move(patch), options);
  if (patched || patched.error().kind == Error::Kind::kNotFound) co_return Result<>{};
  co_return std::unexpected(patched.error());
}

}  // namespace dynamod::controllers::graph
