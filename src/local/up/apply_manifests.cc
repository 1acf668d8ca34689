// One server-side apply an object.
#include "local/up/apply_manifests.h"

#include <iomanip>
#include <sstream>
#include <utility>

#include "base/document/json_fields.h"
#include "base/document/json_order.h"
#include "base/text/ascii.h"
#include "kube/documents.h"

namespace dynamod::cli {

namespace {

constexpr std::string_view kLastApplied = "kubectl.kubernetes.io/last-applied-configuration";
constexpr Duration kKindLimit = std::chrono::seconds(10);
constexpr Duration kKindPeriod = std::chrono::milliseconds(5);

// Collects the Warning headers that kubectl would print.
class WarningCollector final : public http::Transport {
 public:
  explicit WarningCollector(http::Transport& next) : next_(next) {}

  Async<http::Response> send(Url peer, http::Request request, http::SendOptions options) override {
    CO_TRY(http::Response response,
           co_await next_.send(std::move(peer), std::move(request), std::move(options)));
    for (const auto& [name, value] : response.headers.fields()) {
      std::string code;
      std::string agent;
      if (name == "Warning")
        std::istringstream(value) >> code >> agent >> std::quoted(warnings.emplace_back());
    }
    co_return response;
  }

  std::vector<std::string> warnings;

 private:
  http::Transport& next_;
};

std::string unknown_kind_advice(const apiserver::Registry& registry, const std::string& kind) {
  std::string served;
  for (const apiserver::ResourcePtr& resource : registry.all()) {
    if (lower(resource->kind) != lower(kind)) continue;
    const kube::ResourceType type{resource->group, resource->version};
    served += (served.empty() ? "use " : " or ") + resource->kind + " in " + type.api_version();
  }
  return served.empty() ? "check the spelling, or add its CustomResourceDefinition with -f"
                        : served;
}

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
                     "no kind " + kind + " in " + api_version +
                         " is served: " + unknown_kind_advice(doors.registry, kind));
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

// Server-side apply refuses a list that repeats a key, such as a variable's name in `env`, which
// kubectl's client-side apply accepts.
Async<json::value> create_or_patch(client::KubeClient* client, kube::ResourceType type,
                                   json::value object) {
  const kube::ObjectKey key{string_at(object, "metadata.namespace"),
                            string_at(object, "metadata.name")};
  const client::RawCall create{
      .method = "POST",
      .target = type.collection_path(key.ns) + "?fieldManager=dynamod-up&fieldValidation=Strict",
      .body = encode_json(object)};
  auto created = co_await client->call(create);
  if (created || created.error().kind != Error::Kind::kAlreadyExists) co_return created;
  const client::PatchOptions options;
  co_return co_await client->merge_patch(type, key, std::move(object), options);
}

Async<json::value> apply_object(ApplyDoors doors, client::KubeClient* client, json::object object,
                                std::string default_namespace) {
  const std::string api_version(text_in(object, "apiVersion"));
  const std::string kind(text_in(object, "kind"));
  CO_TRY(const apiserver::ResourcePtr resource, co_await find_resource(doors, api_version, kind));
  json::object& metadata = make_object(object, "metadata");
  if (resource->namespaced) {
    if (text_in(metadata, "namespace").empty()) metadata["namespace"] = default_namespace;
    std::string ns(text_in(metadata, "namespace"));
    CO_CHECK(co_await ensure_namespace(client, std::move(ns)));
  } else {
    metadata.erase("namespace");
  }
  json::object& annotations = make_object(metadata, "annotations");
  annotations.erase(kLastApplied);
  // Text for text what kubectl writes, so that it finds nothing to change.
  annotations[kLastApplied] = encode_json(in_key_order(object)) + "\n";
  const kube::ResourceType type{resource->group, resource->version, resource->plural,
                                resource->kind, resource->namespaced};
  json::value wanted(std::move(object));
  const client::ApplyOptions options{.field_manager = "dynamod-up"};
  auto applied = co_await client->apply(type, wanted, options);
  if (applied || !applied.error().message.contains("duplicate entries for key")) co_return applied;
  co_return co_await create_or_patch(client, type, std::move(wanted));
}

}  // namespace

Async<AppliedManifest> apply_manifest(ApplyDoors doors, local::Manifest manifest,
                                      std::string default_namespace) {
  const std::string what = manifest.file + ": " + std::string(text_in(manifest.object, "kind")) +
                           " " + std::string(text_at(manifest.object, "metadata.name"));
  WarningCollector collector(doors.transport);
  client::KubeClient client(collector, doors.clock, doors.access);
  auto applied = co_await apply_object(doors, &client, std::move(manifest.object),
                                       std::move(default_namespace));
  if (!applied) co_return std::unexpected(std::move(applied).error().within(what));
  co_return AppliedManifest{*std::move(applied), std::move(collector.warnings)};
}

}  // namespace dynamod::cli
