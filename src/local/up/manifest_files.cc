// Reading, taking lists apart, and the order.
#include "local/up/manifest_files.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <system_error>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"

namespace dynamod::cli {

namespace {

Result<std::vector<std::string>> files_at(const std::string& path) {
  std::error_code code;
  const auto status = std::filesystem::status(path, code);
  if (!std::filesystem::exists(status))
    return fail(Error::Kind::kInvalid, "-f " + path + ": no such file or directory");
  if (!std::filesystem::is_directory(status)) return std::vector<std::string>{path};
  std::vector<std::string> found;
  for (std::filesystem::directory_iterator entry(path, code), end; !code && entry != end;
       entry.increment(code)) {
    const std::string extension = entry->path().extension();
    if (extension == ".yaml" || extension == ".yml" || extension == ".json")
      found.push_back(entry->path());
  }
  if (code) return fail(Error::Kind::kInvalid, "-f " + path + ": " + code.message());
  if (found.empty())
    return fail(Error::Kind::kInvalid, "-f " + path + ": no .yaml, .yml or .json file in it");
  std::ranges::sort(found);
  return found;
}

Result<> take(const std::string& file, const json::value& document, std::vector<Manifest>& out) {
  const auto* object = document.if_object();
  if (!object) return fail(Error::Kind::kInvalid, file + ": a document is no object");
  for (const std::string_view field : {"apiVersion", "kind"})
    if (text_in(*object, field).empty())
      return fail(Error::Kind::kInvalid, file + ": an object has no " + std::string(field));
  if (text_in(*object, "kind").ends_with("List") && object->contains("items")) {
    for (const json::value& item : array_in(*object, "items")) CHECK_OK(take(file, item, out));
    return {};
  }
  if (text_at(*object, "metadata.name").empty())
    return fail(Error::Kind::kInvalid,
                file + ": a " + std::string(text_in(*object, "kind")) + " has no metadata.name");
  out.push_back({file, *object});
  return {};
}

constexpr std::size_t kRanks = 3;

std::size_t rank(const Manifest& manifest) {
  const std::string_view kind = text_in(manifest.object, "kind");
  if (kind == "CustomResourceDefinition") return 0;
  return kind == "Namespace" ? 1 : 2;
}

}  // namespace

Result<std::vector<Manifest>> read_manifests(const Files& files, const std::string& path) {
  TRY(const std::vector<std::string> paths, files_at(path));
  std::vector<Manifest> manifests;
  for (const std::string& file : paths) {
    TRY(const std::string text, files.read(file, kJsonSizeMax));
    auto documents = decode_yaml_stream(text);
    if (!documents) return std::unexpected(std::move(documents).error().within(file));
    for (const json::value& document : *documents) CHECK_OK(take(file, document, manifests));
  }
  std::array<std::vector<Manifest>, kRanks> ranks;
  for (Manifest& manifest : manifests) ranks.at(rank(manifest)).push_back(std::move(manifest));
  manifests.clear();
  for (std::vector<Manifest>& same : ranks) std::ranges::move(same, std::back_inserter(manifests));
  return manifests;
}

}  // namespace dynamod::cli
