// One server-side apply an object.
#include "local/up/apply_manifests.h"

#include <utility>

#include "base/document/json_fields.h"
#include "base/document/json_order.h"
#include "kube/documents.h"

namespace dynamod::cli {

namespace {

constexpr std::string_view kLastApplied = "kubectl.kubernetes.io/last-applied-configuration";
constexpr Duration kKindLimit = std::chrono::seconds(10);
constexpr Duration kKindPeriod = std::chrono::milliseconds(5);

Async<apiserver::ResourcePtr> find_resource(ApplyDoors doors, std::string api_version,
                                            std::string kind) {
  // A definition may bring it any moment, but not a kind of Kubernetes' own.
  const bool may_come = api_version.substr(0, api_version.find('/')).contains('.');
  const SteadyTime limit = doors.clock.now() + (may_come ? kKindLimit : Duration::zero());
  for (;;) {
    apiserver::ResourcePtr resource = doors.registry.find_kind(api_version, kind);
    if (resource) co_return resource;
    if (doors.clock.now() >= limit)
      co_return fail(Error::Kind::kInvalid,
                     "no kind " + kind + " in " + api_version + " is served: is it misspelt?");
    co_await doors.clock.sleep_for(kKindPeriod);
  }
}

Async<> ensure_namespace(client::KubeClient* client, std::string ns) {
  const kube::ObjectKey key{.name = ns};
  const auto known = co_await client->get(kube::kNamespaces, key);
  if (known || known.error().kind != Error::Kind::kNotFound) co_return Result<>();
  json::value object = {{"apiVersion", "v1"}, {"kind", "Namespace"}, {"metadata", {{"name", ns}}}};
  const auto created = co_await client->create(kube::kNamespaces, std::move(object));
  if (created || created.error().kind == Error::Kind::kAlreadyExists) co_return Result<>();
  co_return std::unexpected(created.error());
}

Async<json::value> apply_object(ApplyDoors doors, json::object object,
                                std::string default_namespace) {
  const std::string api_version(text_in(object, "apiVersion"));
  const std::string kind(text_in(object, "kind"));
  CO_TRY(const apiserver::ResourcePtr resource, co_await find_resource(doors, api_version, kind));
  json::object& metadata = make_object(object, "metadata");
  if (resource->namespaced) {
    if (text_in(metadata, "namespace").empty()) metadata["namespace"] = default_namespace;
    std::string ns(text_in(metadata, "namespace"));
    CO_CHECK(co_await ensure_namespace(&doors.client, std::move(ns)));
  }
  json::object& annotations = make_object(metadata, "annotations");
  // Text for text what kubectl writes, so that it finds nothing to change.
  annotations[kLastApplied] = encode_json(in_key_order(object)) + "\n";
  const kube::ResourceType type{resource->group, resource->version, resource->plural,
                                resource->kind, resource->namespaced};
  json::value wanted(std::move(object));
  const client::ApplyOptions options{.field_manager = "dynamod-up"};
  co_return co_await doors.client.apply(type, std::move(wanted), options);
}

}  // namespace

Async<json::value> apply_manifest(ApplyDoors doors, Manifest manifest,
                                  std::string default_namespace) {
  const std::string what = manifest.file + ": " + std::string(text_in(manifest.object, "kind")) +
                           " " + std::string(text_at(manifest.object, "metadata.name"));
  auto applied =
      co_await apply_object(doors, std::move(manifest.object), std::move(default_namespace));
  if (!applied) co_return std::unexpected(std::move(applied).error().within(what));
  co_return std::move(*applied);
}

}  // namespace dynamod::cli
