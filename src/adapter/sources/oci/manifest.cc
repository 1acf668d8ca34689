// ORAS calls every layer a tar, even a plain file, so only ModelPack's media types are believed.
#include "adapter/sources/oci/manifest.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "adapter/download/archive.h"
#include "adapter/download/archive_layout.h"
#include "adapter/verify/inspect.h"
#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "protocol/lora/source_terms.h"

namespace dynamod::adapter {

namespace {

constexpr std::string_view kSha256Prefix = "sha256:";
constexpr const char* kTitleAnnotation = "org.opencontainers.image.title";
// Each archive has its own allowance for unpacking. ModelPack uses one for each file.
constexpr std::size_t kArchiveLayersMax = 32;
constexpr std::size_t kImageLayersMax = 128;  // container runtimes mount no more

std::unexpected<Error> bad_manifest(std::string message) {
  return fail(Error::Kind::kInvalid, std::move(message));
}

Result<std::string> descriptor_digest(const json::value& descriptor) {
  std::string digest = string_at(descriptor, "digest");
  if (lora::is_content_digest(digest)) return digest;
  return bad_manifest("has a manifest with a digest that is not SHA-256");
}

// ModelPack's annotations moved from cnai to cncf when it joined the CNCF.
std::string_view modelpack_path(const json::object& annotations) {
  const std::string_view path = text_in(annotations, "org.cncf.model.filepath");
  return path.empty() ? text_in(annotations, "org.cnai.model.filepath") : path;
}

Result<OciLayer> parse_layer(const json::value& descriptor) {
  TRY(const std::string digest, descriptor_digest(descriptor));
  const json::object& object = descriptor.get_object();
  const json::value* size = value_in(object, "size");
  if (size == nullptr || !size->is_int64() || size->get_int64() < 0) {
    return bad_manifest("has a manifest with a layer of no valid size");
  }
  const json::object& annotations = object_in(object, "annotations");
  const std::string_view title = text_in(annotations, kTitleAnnotation);
  const std::string_view path = modelpack_path(annotations);
  const bool is_from_oras = path.empty() && !title.empty();
  OciLayer layer{.sha256 = digest.substr(kSha256Prefix.size()),
                 .size_bytes = static_cast<std::uint64_t>(size->get_int64()),
                 .path = std::string(is_from_oras ? title : path)};
  const bool is_tar = is_from_oras ? text_in(annotations, "io.deis.oras.content.unpack") == "true"
                                   : text_in(object, "mediaType").contains(".tar");
  if (is_tar || is_archive_name(layer.path)) layer.packing = OciLayer::Packing::kArchive;
  return layer;
}

// ModelPack's other layers may be large, and never hold the adapter.
bool is_dataset_layer(const json::value& descriptor) {
  return string_at(descriptor, "mediaType").contains(".dataset.");
}

bool is_for_platform(const json::value* entry) {
  return !string_at(*entry, "platform.os").empty() && string_at(*entry, "artifactType").empty();
}

Result<OciManifest> parse_index(const json::array& entries) {
  std::vector<const json::value*> artifacts;
  for (const json::value& entry : entries) {
    // BuildKit's attestations have the platform unknown/unknown.
    if (string_at(entry, "platform.os") != "unknown") artifacts.push_back(&entry);
  }
  const bool has_platforms = !artifacts.empty() && std::ranges::all_of(artifacts, is_for_platform);
  if (artifacts.size() == 1 || has_platforms) {
    // Weights have no architecture, and every worker must choose the same image.
    const auto usual = std::ranges::find_if(artifacts, [](const json::value* entry) {
      return string_at(*entry, "platform.os") == "linux" &&
             string_at(*entry, "platform.architecture") == "amd64";
    });
    TRY(std::string digest,
        descriptor_digest(usual == artifacts.end() ? *artifacts.front() : **usual));
    return OciManifest{.child_digest = std::move(digest)};
  }
  return bad_manifest(
      fmt::format("is an index of {} artifacts: name one of them by its digest", artifacts.size()));
}

SourceFile blob_of(const OciLayer& layer, std::string name) {
  return {.name = std::move(name),
          .size = layer.size_bytes,
          .sha256 = layer.sha256,
          .locator = std::string(kSha256Prefix) + layer.sha256};
}

// Adds the layer under `name`, or as an archive.
void add_layer(Snapshot& snapshot, const OciLayer& layer, const std::string& name) {
  if (layer.packing == OciLayer::Packing::kFile) {
    snapshot.files.push_back(blob_of(layer, name));
    return;
  }
  snapshot.form = Snapshot::Form::kArchive;
  snapshot.files.push_back(blob_of(layer, fmt::format("layer-{}.tar", snapshot.files.size())));
}

struct SortedLayers {
  std::vector<ArchiveEntry> named;
  std::vector<ArchiveEntry> signatures;
  std::vector<std::size_t> other_archives;
  std::vector<std::string> names;  // Lists every layer that has a name.
};

SortedLayers sort_layers(const std::vector<OciLayer>& layers) {
  SortedLayers sorted;
  for (std::size_t i = 0; i < layers.size(); ++i) {
    ArchiveEntry entry = entry_at(i, layers[i].path);
    if (!entry.name.empty()) sorted.names.push_back(entry.name);
    if (is_adapter_file(entry.name)) {
      sorted.named.push_back(std::move(entry));
    } else if (entry.name == kSignatureName) {
      sorted.signatures.push_back(std::move(entry));
    } else if (layers[i].packing == OciLayer::Packing::kArchive && !is_pickle_file(entry.name)) {
      sorted.other_archives.push_back(i);
    }
  }
  return sorted;
}

json::object encode_descriptor(const char* type, std::string_view sha256, std::uint64_t size) {
  return {{"mediaType", type}, {"digest", fmt::format("sha256:{}", sha256)}, {"size", size}};
}

}  // namespace

Result<OciManifest> parse_oci_manifest(std::string_view text) {
  const auto value = decode_json(text, {.size_bytes_max = kManifestBytesMax});
  if (!value || !value->is_object())
    return bad_manifest("has a manifest that is not a JSON object");
  const json::object& object = value->get_object();
  if (object.contains("fsLayers"))
    return bad_manifest("is a container image in Docker's schema 1: build and push it again");
  if (object.contains("manifests")) return parse_index(array_in(object, "manifests"));
  OciManifest manifest;
  for (const json::value& descriptor : array_in(object, "layers")) {
    if (is_dataset_layer(descriptor)) continue;
    TRY(manifest.layers.emplace_back(), parse_layer(descriptor));
  }
  // Artifacts for old registries claim an image's config too, but their layers have names.
  const std::string_view config = text_at(object, "config.mediaType");
  const bool has_image_config = config == "application/vnd.oci.image.config.v1+json" ||
                                config == "application/vnd.docker.container.image.v1+json";
  const auto is_unnamed = [](const OciLayer& layer) { return layer.path.empty(); };
  manifest.is_image = has_image_config && std::ranges::all_of(manifest.layers, is_unnamed);
  if (const std::string_view digest = text_at(object, "config.digest");
      config.starts_with("application/vnd.kitops.modelkit.") && lora::is_content_digest(digest))
    manifest.kitfile_digest = digest;
  return manifest;
}

Result<Snapshot> image_layers(const std::string& place, const std::vector<OciLayer>& layers) {
  if (layers.empty() || layers.size() > kImageLayersMax) {
    return bad_manifest(fmt::format("{} is a container image of {} layers: it must have 1 to {}",
                                    place, layers.size(), kImageLayersMax));
  }
  Snapshot snapshot{.form = Snapshot::Form::kImage};
  for (const OciLayer& layer : layers)
    snapshot.files.push_back(blob_of(layer, fmt::format("image-{:03}.tar", snapshot.files.size())));
  return snapshot;
}

Result<Snapshot> file_layers(const std::string& place, const OciManifest& manifest) {
  Snapshot snapshot;
  bool has_archives = manifest.is_image;
  bool has_weights = false;
  for (const OciLayer& layer : manifest.layers) {
    const bool is_file = layer.packing == OciLayer::Packing::kFile && !layer.path.empty();
    const ArchiveEntry entry = entry_at(0, layer.path);
    if (is_file) snapshot.files.push_back(blob_of(layer, entry.directory + entry.name));
    if (!is_file) {
      const std::string name = layer.path.empty() ? "sha256:" + layer.sha256 : layer.path;
      snapshot.files.push_back({.name = name + std::string(kPackedMark)});
    }
    has_archives = has_archives || !is_file;
    has_weights = has_weights || (is_file && entry.name.ends_with(".safetensors"));
  }
  if (has_archives && !has_weights) return refuse_packed_model(place);
  return snapshot;
}

void name_kit_layers(std::vector<OciLayer>& layers, std::string_view kitfile) {
  const auto config = decode_json(kitfile, {.size_bytes_max = kManifestBytesMax});
  if (!config || !config->is_object()) return;
  const json::object& kit = config->get_object();
  json::array parts = array_at(kit, "model.parts");
  parts.emplace_back(object_in(kit, "model"));
  // `kit init` takes JSON files that it does not know for code or documents.
  for (const char* list : {"code", "docs"})
    std::ranges::copy(array_in(kit, list), std::back_inserter(parts));
  std::map<std::string, std::string> paths;  // The key is the layer's digest.
  int configs = 0;
  for (const json::value& part : parts) {
    const std::string path = string_at(part, "path");
    paths.emplace(string_at(part, "digest"), path);
    if (entry_at(0, path).name == kAdapterConfigFile) ++configs;
  }
  if (configs < 2) return;
  for (OciLayer& layer : layers) {
    const auto found = paths.find(std::string(kSha256Prefix) + layer.sha256);
    if (layer.path.empty() && found != paths.end()) layer.path = found->second;
  }
}

Result<Snapshot> select_layers(const std::string& place, const std::vector<OciLayer>& layers) {
  SortedLayers sorted = sort_layers(layers);
  const auto selected = select_adapter(std::move(sorted.named));
  if (!selected) return std::unexpected(Error(selected.error()).within(place));
  Snapshot snapshot;
  std::vector<SourceFile> known;  // the names that are there without unpacking
  std::string directory;
  for (const ArchiveEntry& entry : *selected) {
    add_layer(snapshot, layers[entry.index], entry.name);
    known.push_back({.name = entry.name});
    if (entry.name == kAdapterConfigFile) directory = entry.directory;
  }
  if (const Result<> complete = check_names(place, known, sorted.names); !complete) {
    const bool has_only_pickle =
        !has_file(known, kWeightsFile) && std::ranges::any_of(sorted.names, is_pickle_file);
    if (has_only_pickle) return refuse_pickle(place);
    if (sorted.other_archives.empty()) return std::unexpected(complete.error());
    if (sorted.other_archives.size() > kArchiveLayersMax) {
      return bad_manifest(fmt::format("{} has more than {} archives: push the adapter alone", place,
                                      kArchiveLayersMax));
    }
    for (const std::size_t index : sorted.other_archives) add_layer(snapshot, layers[index], "");
  }
  const auto signature = std::ranges::find(sorted.signatures, directory, &ArchiveEntry::directory);
  if (signature != sorted.signatures.end()) {
    add_layer(snapshot, layers[signature->index], signature->name);
    if (snapshot.form == Snapshot::Form::kFiles) {
      snapshot.signature = std::move(snapshot.files.back());
      snapshot.files.pop_back();
    }
  }
  std::ranges::sort(snapshot.files, {}, &SourceFile::name);
  return snapshot;
}

std::string encode_oci_manifest(std::vector<SourceFile> files) {
  std::ranges::sort(files, {}, &SourceFile::name);
  json::array layers;
  for (const SourceFile& file : files) {
    json::object layer = encode_descriptor("application/octet-stream", file.sha256, file.size);
    make_object(layer, "annotations")[kTitleAnnotation] = file.name;
    layers.emplace_back(std::move(layer));
  }
  json::object manifest;
  manifest["schemaVersion"] = 2;
  manifest["mediaType"] = kOciManifestType;
  manifest["artifactType"] = "application/vnd.dynamod.adapter.v1";
  manifest["config"] = encode_descriptor("application/vnd.oci.empty.v1+json",
                                         sha256_hex(kEmptyOciConfig), kEmptyOciConfig.size());
  manifest["layers"] = std::move(layers);
  return encode_json(manifest);
}

}  // namespace dynamod::adapter
