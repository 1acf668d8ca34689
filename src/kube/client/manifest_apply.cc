#include "kube/client/manifest_apply.h"

#include <iomanip>
#include <sstream>
#include <utility>

#include "base/document/json_fields.h"
#include "base/document/json_order.h"
#include "base/text/ascii.h"
#include "kube/documents.h"

namespace dynamod::client {

namespace {

constexpr std::string_view kLastApplied = "kubectl.kubernetes.io/last-applied-configuration";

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
      if (lower(name) == "warning")
        std::istringstream(value) >> code >> agent >> std::quoted(warnings.emplace_back());
    }
    co_return response;
  }

  std::vector<std::string> warnings;

 private:
  http::Transport& next_;
};

Async<> ensure_namespace(KubeClient* client, std::string ns) {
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
Async<json::value> create_or_patch(KubeClient* client, kube::ResourceType type,
                                   json::value object) {
  const kube::ObjectKey key{string_at(object, "metadata.namespace"),
                            string_at(object, "metadata.name")};
  const RawCall create{
      .method = "POST",
      .target = type.collection_path(key.ns) + "?fieldManager=dynamod-up&fieldValidation=Strict",
      .body = encode_json(object)};
  auto created = co_await client->call(create);
  if (created || created.error().kind != Error::Kind::kAlreadyExists) co_return created;
  const PatchOptions options;
  co_return co_await client->merge_patch(type, key, std::move(object), options);
}

// This write comes first, so that an annotation which the user has removed gets no further warning.
Async<> keep_annotations(ApplyTarget target, kube::ResourceType type, json::value object) {
  KubeClient client(target.transport, target.clock, target.access);
  const kube::ObjectKey key{string_at(object, "metadata.namespace"),
                            string_at(object, "metadata.name")};
  const auto stored = co_await client.get(type, key);
  if (!stored) co_return Result<>();
  json::object metadata{{"name", key.name}, {"namespace", key.ns}};
  metadata["annotations"] = object_at(object.get_object(), "metadata.annotations");
  json::value part = json::object{{"apiVersion", string_at(object, "apiVersion")},
                                  {"kind", string_at(object, "kind")},
                                  {"metadata", std::move(metadata)}};
  const ApplyOptions options{.field_manager = "dynamod-apply"};
  CO_CHECK(co_await client.apply(type, std::move(part), options));
  co_return Result<>();
}

Async<json::value> apply_object(ApplyTarget target, KubeClient* client, json::object object,
                                std::string default_namespace) {
  const std::string api_version(text_in(object, "apiVersion"));
  const std::string kind(text_in(object, "kind"));
  CO_TRY(const ServedKind resource,
         co_await target.kinds.find(client, &target.clock, api_version, kind));
  json::object& metadata = make_object(object, "metadata");
  if (resource.is_namespaced) {
    if (text_in(metadata, "namespace").empty()) metadata["namespace"] = default_namespace;
    std::string ns(text_in(metadata, "namespace"));
    if (!target.only_namespace.empty() && ns != target.only_namespace)
      co_return fail(Error::Kind::kInvalid,
                     "it is in the namespace " + ns + ", and -n names another: remove -n");
    if (target.creates_namespaces) CO_CHECK(co_await ensure_namespace(client, std::move(ns)));
  } else {
    metadata.erase("namespace");
  }
  json::object& annotations = make_object(metadata, "annotations");
  annotations.erase(kLastApplied);
  // Text for text what kubectl writes, so that it finds nothing to change.
  annotations[kLastApplied] = encode_json(in_key_order(object)) + "\n";
  const kube::ResourceType type{resource.group, resource.version, resource.plural, kind,
                                resource.is_namespaced};
  json::value wanted(std::move(object));
  const ApplyOptions options{.field_manager = "dynamod-up"};
  Result<> kept;
  if (target.keeps_annotations) kept = co_await keep_annotations(target, type, wanted);
  auto applied = co_await client->apply(type, wanted, options);
  // An annotation may be valid only together with the new spec.
  if (applied && !kept) CO_CHECK(co_await keep_annotations(target, type, wanted));
  if (applied || !applied.error().message.contains("duplicate entries for key")) co_return applied;
  co_return co_await create_or_patch(client, type, std::move(wanted));
}

}  // namespace

Async<AppliedManifest> apply_manifest(ApplyTarget target, std::string file, json::object object,
                                      std::string default_namespace) {
  const std::string what = file + ": " + std::string(text_in(object, "kind")) + " " +
                           std::string(text_at(object, "metadata.name"));
  WarningCollector collector(target.transport);
  KubeClient client(collector, target.clock, target.access);
  auto applied =
      co_await apply_object(target, &client, std::move(object), std::move(default_namespace));
  if (!applied) co_return std::unexpected(std::move(applied).error().within(what));
  const kube::ObjectKey key{string_at(*applied, "metadata.namespace"),
                            string_at(*applied, "metadata.name")};
  co_return AppliedManifest{
      {string_at(*applied, "kind"), key}, *std::move(applied), std::move(collector.warnings)};
}

}  // namespace dynamod::client
