// OCI manifests: which layers of an artifact or a container image are the adapter, and the manifest
// that `dynamod push` writes. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "adapter/sources/source.h"

namespace dynamod::adapter {

// The size that the distribution specification asks clients and registries to support.
inline constexpr std::size_t kManifestBytesMax = std::size_t{4} << 20;
inline constexpr const char* kOciManifestType = "application/vnd.oci.image.manifest.v1+json";
// The config blob of an artifact that needs none.
inline constexpr std::string_view kEmptyOciConfig = "{}";

struct OciLayer {
  enum class Packing : std::uint8_t { kFile, kArchive };

  std::string sha256;  // hexadecimal
  std::uint64_t size_bytes = 0;
  std::string path = {};  // Names the file or directory in the layer; "" if the layer does not say.
  Packing packing = Packing::kFile;
};

struct OciManifest {
  std::string child_digest = {};      // In an index, it identifies the one artifact.
  std::vector<OciLayer> layers = {};  // Only an artifact or an image has layers.
  bool is_image = false;
  // In a ModelKit, it identifies the config, which has the layers' paths.
  std::string kitfile_digest = {};
};

// Error kInvalid: malformed, or an index of several artifacts. The message
// continues a sentence that starts with the URI.
[[nodiscard]] Result<OciManifest> parse_oci_manifest(std::string_view text);

// The layers that hold the adapter, without a revision. Each locator is a blob's digest. If a layer
// is packed, the form is kArchive and the signature is among the files (download/layers.h).
// Error kInvalid, which names `place`.
[[nodiscard]] Result<Snapshot> select_layers(const std::string& place,
                                             const std::vector<OciLayer>& layers);

// The plain files of an artifact, for Source::list_tree(). Error kInvalid if its weights are
// packed.
[[nodiscard]] Result<Snapshot> file_layers(const std::string& place, const OciManifest& manifest);

// All layers of a container image, without a revision. Error kInvalid, which names `place`.
[[nodiscard]] Result<Snapshot> image_layers(const std::string& place,
                                            const std::vector<OciLayer>& layers);

// Gives a ModelKit's layers the paths from its config if it has checkpoints, so that only the final
// adapter is downloaded. A config that cannot be read changes nothing.
void name_kit_layers(std::vector<OciLayer>& layers, std::string_view kitfile);

// An ORAS artifact with a layer for each file. It depends on nothing but the files' names, sizes
// and digests, so equal adapters have equal manifests.
[[nodiscard]] std::string encode_oci_manifest(std::vector<SourceFile> files);

}  // namespace dynamod::adapter
