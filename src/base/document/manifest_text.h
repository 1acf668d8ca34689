// Turns the bytes of a manifest file into documents, in every encoding and stream format that
// kubectl reads. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"

namespace dynamod::base {

// This limits the size of one file. The largest published bundles of CRDs have a few megabytes.
inline constexpr std::size_t kManifestBytesMax = std::size_t{32} << 20;

struct ManifestDocuments {
  std::vector<json::value> documents = {};  // Empty documents are left out.
  std::vector<std::string> warnings = {};   // about text that may not mean what its author wanted
};

// The text of a file in UTF-8, or in UTF-16 with a byte order mark: as UTF-8, without such marks,
// and with LF for CRLF and CR. Other bytes are unchanged.
[[nodiscard]] std::string decode_text_file(std::string_view bytes);

// Accepts UTF-8, or UTF-16 with a byte order mark; LF, CRLF or CR; YAML documents, or JSON objects
// one after the other. Errors name the line.
[[nodiscard]] Result<ManifestDocuments> decode_manifest_text(std::string_view bytes);

}  // namespace dynamod::base
