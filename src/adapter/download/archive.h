// Adapters that come as one archive. Only an adapter's own files are taken out of it, by their last
// name, so nothing in it can reach another folder. Blocking.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "adapter/cache/digest.h"
#include "adapter/signature/signature_file.h"

namespace dynamod::adapter {

[[nodiscard]] bool is_archive_name(std::string_view path);

// Writes the files into `folder`, with their digests taken on the way. Error kInvalid: no archive,
// a damaged one, no single adapter (archive_layout.h) or pickle in it, or more than `bytes_max` in
// it, other files included. `signature`, if given, receives the model.sig beside the config; that
// file is not written.
[[nodiscard]] Result<std::vector<FileDigest>> unpack_adapter(const std::string& archive,
                                                             const std::string& folder,
                                                             std::uint64_t bytes_max,
                                                             SignatureFile* signature = nullptr);

}  // namespace dynamod::adapter
