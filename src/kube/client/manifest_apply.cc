#include "kube/client/manifest_apply.h"

#include <iomanip>
#include <sstream>
#include <utility>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "kube/client/apply_plan.h"
#include "kube/documents.h"
#include "kube/patch/merge_patch.h"

namespace dynamod::client {

namespace {

// A controller may write an object's status between the read and the patch.
constexpr int kApplyAttemptsMax = 10;
// A refusal may quote an object of the largest size, with its copy in the annotation.
constexpr std::size_t kRefusalBytesMax = std::size_t{16} << 20;

Async<http::Response> with_short_refusal(http::Response response) {
  CO_TRY(std::string body, co_await http::read_all(std::move(response.body), kRefusalBytesMax));
  auto status = decode_json(body, {.size_bytes_max = kRefusalBytesMax});
  if (status && status->is_object()) {
    status->get_object()["message"] = without_patched_object(string_at(*status, "message"));
    status->get_object().erase("details");
    body = encode_json(*status);
  }
  response.body = http::text_body(std::move(body));
  co_return response;
}

// Collects the Warning headers that kubectl would print. It also shortens a refusal before the
// client does, which would keep the quoted object and cut off the cause.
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
    if (response.status != 400 && response.status != 422) co_return response;
    co_return co_await with_short_refusal(std::move(response));
  }

  std::vector<std::string> warnings;

 private:
  http::Transport& next_;
};

// Returns how the objects in the namespace can be written. A dry run leaves a missing one missing,
// so the server cannot validate them.
Async<DryRun> ensure_namespace(KubeClient* client, std::string ns, DryRun dry_run) {
  const kube::ObjectKey key{.name = ns};
  const auto known = co_await client->get(kube::kNamespaces, key);
  if (known || known.error().kind != Error::Kind::kNotFound) co_return dry_run;
  if (dry_run != DryRun::kNone) co_return DryRun::kClient;
  json::value object = {{"apiVersion", "v1"}, {"kind", "Namespace"}, {"metadata", {{"name", ns}}}};
  const auto created = co_await client->create(kube::kNamespaces, std::move(object));
  if (created || created.error().kind == Error::Kind::kAlreadyExists) co_return dry_run;
  co_return std::unexpected(created.error());
}

// Creates the object, or patches the one that is stored now.
Async<AppliedManifest> write_manifest(ApplyTarget target, KubeClient* client,
                                      kube::ResourceType type, json::object object) {
  const kube::ObjectKey key{std::string(text_at(object, "metadata.namespace")),
                            std::string(text_at(object, "metadata.name"))};
  const Result<json::value> live = co_await client->get(type, key);
  if (!live && live.error().kind != Error::Kind::kNotFound) co_return std::unexpected(live.error());
  if (live && target.keeps_annotations) adopt_applied_annotations(object, live->get_object());
  const json::object manifest = with_last_applied(std::move(object));
  const json::object body = live ? apply_patch_for(manifest, live->get_object()) : manifest;
  AppliedManifest applied{.key = {std::string(type.kind), key}, .stored = {}, .warnings = {}};
  if (live) applied.effect = body.empty() ? ApplyEffect::kUnchanged : ApplyEffect::kConfigured;
  if (target.dry_run == DryRun::kClient) {
    applied.stored = kube::merge_patch(live.value_or(json::object()), body);
    co_return applied;
  }
  // An empty patch is sent too. It changes nothing, and brings the warnings of admission.
  const RawCall call{.method = live ? "PATCH" : "POST",
                     .target = (live ? type.object_path(key) : type.collection_path(key.ns)) +
                               "?fieldValidation=Strict&fieldManager=" + target.field_manager +
                               (target.dry_run == DryRun::kServer ? "&dryRun=All" : ""),
                     .body = encode_json(body)};
  CO_TRY(applied.stored, co_await client->call(call));
  co_return applied;
}

Async<AppliedManifest> apply_object(ApplyTarget target, KubeClient* client, json::object object,
                                    std::string default_namespace) {
  const std::string api_version(text_in(object, "apiVersion"));
  const std::string kind(text_in(object, "kind"));
  CO_CHECK(check_manifest_strings(object));
  CO_TRY(const ServedKind resource,
         co_await target.kinds.find(client, &target.clock, api_version, kind));
  json::object& metadata = make_object(object, "metadata");
  if (resource.is_namespaced) {
    if (text_in(metadata, "namespace").empty()) metadata["namespace"] = default_namespace;
    std::string ns(text_in(metadata, "namespace"));
    if (!target.only_namespace.empty() && ns != target.only_namespace)
      co_return fail(Error::Kind::kInvalid,
                     "it is in the namespace " + ns + ", and -n names another: remove -n");
    if (target.creates_namespaces) {
      CO_TRY(target.dry_run, co_await ensure_namespace(client, std::move(ns), target.dry_run));
    }
  } else {
    metadata.erase("namespace");
  }
  const kube::ResourceType type{resource.group, resource.version, resource.plural, kind,
                                resource.is_namespaced};
  for (int attempt = 1;; ++attempt) {
    Result<AppliedManifest> applied = co_await write_manifest(target, client, type, object);
    const bool has_raced = !applied && (applied.error().kind == Error::Kind::kConflict ||
                                        applied.error().kind == Error::Kind::kAlreadyExists);
    if (!has_raced || attempt == kApplyAttemptsMax) co_return applied;
  }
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
  applied->warnings = std::move(collector.warnings);
  co_return applied;
}

}  // namespace dynamod::client
