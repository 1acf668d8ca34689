#include "adapter/download/layers.h"

#include <algorithm>
#include <utility>

#include "adapter/cache/disk.h"
#include "adapter/download/archive.h"
#include "adapter/download/archive_layout.h"
#include "adapter/sources/source.h"

namespace dynamod::adapter {

namespace {

// Weights hardly shrink, so an archive that grows tenfold is not an adapter.
constexpr std::uint64_t kLayerGrowthMax = 10;
constexpr std::uint64_t kLayerSpareBytes = std::uint64_t{64} << 20;

Result<SignatureFile> take_signature_layer(const std::string& path, std::uint64_t size_bytes) {
  SignatureFile signature{.size_bytes = size_bytes};
  if (size_bytes <= kSignatureBytesMax) {
    TRY(signature.bytes, read_small(path, kSignatureBytesMax));
  }
  CHECK_OK(remove_tree(path));
  return signature;
}

}  // namespace

Result<std::vector<FileDigest>> unpack_layers(const std::string& folder,
                                              const std::vector<FileDigest>& layers,
                                              Layering layering, SignatureFile& signature) {
  std::vector<FileDigest> files;
  std::vector<Archive> archives;
  for (const FileDigest& layer : layers) {
    const std::string path = folder + "/" + layer.name;
    if (layer.name == kSignatureName) {
      TRY(signature, take_signature_layer(path, layer.size));
    } else if (is_archive_name(layer.name)) {
      archives.push_back({path, layer.size * kLayerGrowthMax + kLayerSpareBytes});
    } else {
      files.push_back(layer);
    }
  }
  std::ranges::sort(archives, {}, &Archive::path);
  SignatureFile* const unread = signature.size_bytes == 0 ? &signature : nullptr;
  TRY(std::vector<FileDigest> unpacked, unpack_archives(archives, layering, folder, unread));
  for (FileDigest& file : unpacked) {
    // One has overwritten the other, so a digest would not describe what is on disk.
    if (std::ranges::find(files, file.name, &FileDigest::name) != files.end())
      return refuse_repeated_file(file.name);
    files.push_back(std::move(file));
  }
  for (const Archive& archive : archives) CHECK_OK(remove_tree(archive.path));
  return files;
}

}  // namespace dynamod::adapter
