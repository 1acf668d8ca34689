// Archives are recognised by their names, which the source chooses.
#include "adapter/download/layers.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "adapter/cache/disk.h"
#include "adapter/download/archive.h"
#include "adapter/sources/source.h"

namespace dynamod::adapter {

namespace {

// Weights hardly shrink, so an archive that grows tenfold is not an adapter.
constexpr std::uint64_t kLayerGrowthMax = 10;
constexpr std::uint64_t kLayerSpareBytes = std::uint64_t{64} << 20;

Result<std::vector<FileDigest>> unpack_layer(const std::string& folder, const FileDigest& layer,
                                             SignatureFile& signature) {
  const std::string path = folder + "/" + layer.name;
  std::vector<FileDigest> files;
  if (layer.name == kSignatureName) {
    signature = {.size_bytes = layer.size};
    if (layer.size <= kSignatureBytesMax) {
      TRY(signature.bytes, read_small(path, kSignatureBytesMax));
    }
  } else if (is_archive_name(layer.name)) {
    const std::uint64_t limit = layer.size * kLayerGrowthMax + kLayerSpareBytes;
    TRY(files, unpack_adapter(path, folder, limit, &signature));
  } else {
    return std::vector{layer};
  }
  CHECK_OK(remove_tree(path));
  return files;
}

}  // namespace

Result<std::vector<FileDigest>> unpack_layers(const std::string& folder,
                                              const std::vector<FileDigest>& layers,
                                              SignatureFile& signature) {
  std::vector<FileDigest> files;
  for (const FileDigest& layer : layers) {
    TRY(std::vector<FileDigest> unpacked, unpack_layer(folder, layer, signature));
    for (FileDigest& file : unpacked) {
      // One has overwritten the other, so a digest would not describe what is on disk.
      if (std::ranges::find(files, file.name, &FileDigest::name) != files.end()) {
        return fail(Error::Kind::kInvalid,
                    fmt::format("two layers have {}: push one adapter alone", file.name));
      }
      files.push_back(std::move(file));
    }
  }
  return files;
}

}  // namespace dynamod::adapter
