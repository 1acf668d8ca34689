// How an agent asks another for the files of an adapter or a base model. Pure; both sides use this
// file.
//
//   GET /v1/files        200 with an offer; 202 while the holder is downloading it; else 404
//   GET /v1/files/NAME   one file of the offer, whole or one range of it
//
// Both have the query in a header, because its URI may hold a secret.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/cache/digest.h"
#include "adapter/cache/disk.h"
#include "adapter/copies/model_record.h"

namespace dynamod::adapter {

inline constexpr std::string_view kFilesPath = "/v1/files";
inline constexpr std::string_view kFileQueryHeader = "x-dynamod-files";
// The longest URI fits, with every byte escaped.
inline constexpr std::size_t kFileQueryBytesMax = std::size_t{56} << 10;
// Far more than the files that an adapter can have.
inline constexpr std::size_t kOfferBytesMax = std::size_t{16} << 10;
// 2,000 files with the longest names.
inline constexpr std::size_t kModelOfferBytesMax = std::size_t{1} << 20;

// Decides which files are chosen, and which names they may have.
enum class ContentKind : std::uint8_t { kAdapter, kBaseModel };

struct FileQuery {
  std::string uid = {};
  std::string uri = {};
  ContentRead like = {};  // as in matches(); its source is the hash of `uri`
  ContentKind kind = ContentKind::kAdapter;
  // Of a base model: asks for this file alone, which the holder may have before the others.
  std::string file = {};

  friend bool operator==(const FileQuery&, const FileQuery&) = default;
};

struct FileOffer {
  ContentRead read = {};               // from the holder's record
  std::vector<FileDigest> files = {};  // their content_digest() is that of `read`
  // Instead of both, while the holder is reading the source for this model: the bytes so far.
  std::optional<std::uint64_t> pending_bytes = {};
  bool has_ranges = false;  // released agents serve only whole files
  // Where the holder has the files, if not under their digest. It is not sent.
  std::shared_ptr<const DiskDirectory> directory = {};

  friend bool operator==(const FileOffer&, const FileOffer&) = default;
};

// kFilesPath, or a path below it.
[[nodiscard]] bool is_files_path(std::string_view path);

// The value of kFileQueryHeader.
[[nodiscard]] std::string encode_file_query(const FileQuery& query);
// Error kBadRequest unless it has a UID, a URI, and a digest or a revision.
[[nodiscard]] Result<FileQuery> parse_file_query(std::string_view header);

[[nodiscard]] std::string encode_offer(const FileOffer& offer);
[[nodiscard]] std::size_t offer_bytes_max(const FileQuery& query);
// Error kBadRequest for a file that no content of the query's kind has, and if the files do not
// give the digest, or are not the one that the query names.
[[nodiscard]] Result<FileOffer> parse_offer(std::string_view text, const FileQuery& query = {});

}  // namespace dynamod::adapter
