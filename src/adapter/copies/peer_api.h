// How an agent asks another for an adapter's files. Pure; both sides use this file.
//
//   GET /v1/files        200 with an offer; 202 while the holder is downloading it; else 404
//   GET /v1/files/NAME   one file of the offer, whole
//
// Both have the query in a header, because its URI may hold a secret.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/cache/digest.h"
#include "adapter/copies/model_record.h"

namespace dynamod::adapter {

inline constexpr std::string_view kFilesPath = "/v1/files";
inline constexpr std::string_view kFileQueryHeader = "x-dynamod-files";
// The longest URI fits, with every byte escaped.
inline constexpr std::size_t kFileQueryBytesMax = std::size_t{56} << 10;
// Far more than the files that an adapter can have.
inline constexpr std::size_t kOfferBytesMax = std::size_t{16} << 10;

struct FileQuery {
  std::string uid = {};
  std::string uri = {};
  ContentRead like = {};  // as in matches(); its source is the hash of `uri`

  friend bool operator==(const FileQuery&, const FileQuery&) = default;
};

struct FileOffer {
  ContentRead read = {};               // from the holder's record
  std::vector<FileDigest> files = {};  // their content_digest() is that of `read`
  // Instead of both, while the holder is reading the source for this model: the bytes so far.
  std::optional<std::uint64_t> pending_bytes = {};

  friend bool operator==(const FileOffer&, const FileOffer&) = default;
};

// kFilesPath, or a path below it.
[[nodiscard]] bool is_files_path(std::string_view path);

// The value of kFileQueryHeader.
[[nodiscard]] std::string encode_file_query(const FileQuery& query);
// Error kBadRequest unless it has a UID, a URI, and a digest or a revision.
[[nodiscard]] Result<FileQuery> parse_file_query(std::string_view header);

[[nodiscard]] std::string encode_offer(const FileOffer& offer);
// Error kBadRequest for a file that no adapter has, and if the files do not give the digest.
[[nodiscard]] Result<FileOffer> parse_offer(std::string_view text);

}  // namespace dynamod::adapter
