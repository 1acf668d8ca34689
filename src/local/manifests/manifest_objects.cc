// Validates documents, flattens lists and orders the result.
#include "local/manifests/manifest_objects.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/document/manifest_text.h"
#include "base/text/ascii.h"

namespace dynamod::local {

namespace {

constexpr std::array kServerMetadata{"uid",        "resourceVersion", "creationTimestamp",
                                     "generation", "managedFields",   "selfLink"};

std::unexpected<Error> invalid_document(std::string message) {
  return fail(Error::Kind::kInvalid, std::move(message));
}

// Files of other tools that people keep beside their manifests.
Result<> check_not_a_template(const std::string& file, const json::object& object,
                              std::string_view command) {
  const std::filesystem::path path(file);
  const std::string directory = path.has_parent_path() ? path.parent_path().string() : ".";
  const bool has_kind = object.contains("kind");
  if (text_in(object, "apiVersion").starts_with("kustomize.config.k8s.io/") ||
      (!has_kind && lower(path.stem().string()) == "kustomization")) {
    return invalid_document(
        fmt::format("this is input for kustomize; render it first: kubectl kustomize {} | {} -f -",
                    directory, command));
  }
  if (!has_kind && path.filename() == "Chart.yaml") {
    return invalid_document(fmt::format(
        "this is a Helm chart; render it first: helm template {} | {} -f -", directory, command));
  }
  if (!has_kind && object.contains("images"))
    return invalid_document("this is an image map: pass it with --image-map, not with -f");
  return {};
}

Result<> check_name(const json::object& object) {
  const json::value* name = value_in(object_in(object, "metadata"), "name");
  const std::string_view kind = text_in(object, "kind");
  if (name != nullptr && !name->is_string())
    return invalid_document(fmt::format("the name of a {} is not a string: quote it", kind));
  if (!text_at(object, "metadata.name").empty()) return {};
  const bool is_generated = !text_at(object, "metadata.generateName").empty();
  return invalid_document(fmt::format(
      "a {} has no metadata.name{}", kind,
      is_generated ? ", and generateName cannot be applied: name it, or use `kubectl create`"
                   : ""));
}

Result<> add_document(const std::string& file, json::value document, Manifests& out);

// The items of a typed list, such as a PodList from the API, have no type of their own.
Result<> add_items(const std::string& file, json::object list, Manifests& out) {
  const std::string_view list_kind = text_in(list, "kind");
  const std::string kind(list_kind.substr(0, list_kind.rfind("List")));
  const std::string api_version(text_in(list, "apiVersion"));
  json::value& items = list.at("items");
  if (items.is_null()) return {};
  if (!items.is_array()) return invalid_document("the items of a list are not an array");
  std::size_t index = 0;
  for (json::value& item : items.get_array()) {
    json::object* object = item.if_object();
    if (object != nullptr && !object->contains("kind") && !object->contains("apiVersion")) {
      (*object)["apiVersion"] = api_version;
      (*object)["kind"] = kind;
    }
    auto added = add_document(file, std::move(item), out);
    if (!added)
      return std::unexpected(std::move(added).error().within(fmt::format("items[{}]", index)));
    ++index;
  }
  return {};
}

Result<> add_document(const std::string& file, json::value document, Manifests& out) {
  if (document.is_array())
    return invalid_document("an array is not a manifest: make it the items of a `kind: List`");
  if (!document.is_object())
    return invalid_document("this is plain text, not an object with apiVersion and kind");
  json::object& object = document.get_object();
  CHECK_OK(check_not_a_template(file, object, out.command));
  for (const std::string_view field : {"apiVersion", "kind"}) {
    if (text_in(object, field).empty())
      return invalid_document(fmt::format("an object has no {}", field));
  }
  if (text_in(object, "kind").ends_with("List") && object.contains("items"))
    return add_items(file, std::move(object), out);
  CHECK_OK(check_name(object));
  for (const char* field : kServerMetadata) make_object(object, "metadata").erase(field);
  out.objects.push_back({file, std::move(object)});
  return {};
}

int apply_rank(const Manifest& manifest) {
  const std::string_view kind = text_in(manifest.object, "kind");
  if (kind == "CustomResourceDefinition") return 0;
  return kind == "Namespace" ? 1 : 2;
}

// Returns a key that is the same for all API versions of one object.
std::string identity_of(const json::object& object, std::string_view default_namespace) {
  const std::string_view api_version = text_in(object, "apiVersion");
  const std::string_view ns = text_at(object, "metadata.namespace");
  return fmt::format("{} {} {} {}", api_version.substr(0, api_version.find('/')),
                     text_in(object, "kind"), ns.empty() ? default_namespace : ns,
                     text_at(object, "metadata.name"));
}

}  // namespace

Result<> add_manifests(const std::string& file, std::string_view bytes, Manifests& manifests) {
  auto decoded = decode_manifest_text(bytes);
  if (!decoded) return std::unexpected(std::move(decoded).error().within(file));
  for (const std::string& warning : decoded->warnings)
    manifests.warnings.push_back(file + ": " + warning);
  const std::size_t known = manifests.objects.size();
  std::vector<json::value>& documents = decoded->documents;
  for (std::size_t i = 0; i < documents.size(); ++i) {
    auto added = add_document(file, std::move(documents[i]), manifests);
    if (added) continue;
    return std::unexpected(std::move(added).error().within(
        documents.size() == 1 ? file : fmt::format("{}, document {}", file, i + 1)));
  }
  if (manifests.objects.size() == known) manifests.warnings.push_back(file + " has no objects");
  return {};
}

void order_manifests(Manifests& manifests, std::string_view default_namespace) {
  std::map<std::string, std::string> files;  // Maps an object's identity to its file.
  std::map<int, std::vector<Manifest>> ranks;
  for (Manifest& manifest : std::exchange(manifests.objects, {})) {
    const auto [known, is_first] =
        files.try_emplace(identity_of(manifest.object, default_namespace), manifest.file);
    if (!is_first) {
      manifests.warnings.push_back(fmt::format(
          "{}/{} is defined twice: the one in {} replaces the one in {}",
          lower(text_in(manifest.object, "kind")), text_at(manifest.object, "metadata.name"),
          manifest.file, std::exchange(known->second, manifest.file)));
    }
    ranks[apply_rank(manifest)].push_back(std::move(manifest));
  }
  for (auto& [rank, same] : ranks) std::ranges::move(same, std::back_inserter(manifests.objects));
}

}  // namespace dynamod::local
