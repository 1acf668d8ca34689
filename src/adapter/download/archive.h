// Adapters that come in archives. Only an adapter's own files are taken out of them, by their last
// name, so nothing in it can reach another folder. Blocking.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "adapter/cache/digest.h"
#include "adapter/signature/signature_file.h"

namespace dynamod::adapter {

[[nodiscard]] bool is_archive_name(std::string_view path);
[[nodiscard]] std::string_view without_archive_ending(std::string_view path);

struct Archive {
  std::string path;
  std::uint64_t bytes_max = 0;  // of its contents, other files included
};

enum class Layering : std::uint8_t {
  kSideBySide,  // parts of one directory tree
  kStacked,     // a container image: a later archive replaces and deletes files of earlier ones
};

// Writes the adapter's files into `folder`, with their digests taken on the way. Error kInvalid: no
// archive, a damaged or oversize one, no single adapter (archive_layout.h), or pickle. `signature`,
// if given, receives the model.sig beside the config; that file is not written.
[[nodiscard]] Result<std::vector<FileDigest>> unpack_archives(const std::vector<Archive>& archives,
                                                              Layering layering,
                                                              const std::string& folder,
                                                              SignatureFile* signature = nullptr);

}  // namespace dynamod::adapter
