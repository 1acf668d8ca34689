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
// This fits an offer of 2,000 files with the longest names.
inline constexpr std::size_t kModelOfferBytesMax = std::size_t{1} << 20;

// Decides which files are chosen, and which names they may have.
enum class ContentKind : std::uint8_t { kAdapter, kBaseModel };

// Asks for content that the peer has read for the same model UID and URI.
struct FileQuery {
  std::string uid = {};
  std::string uri = {};
  ContentRead like = {};  // It is a pattern for matches(). Its source is the hash of `uri`.
  ContentKind kind = ContentKind::kAdapter;
  // For a base model, this selects a single file, which the peer may have before the others.
  std::string file = {};

  friend bool operator==(const FileQuery&, const FileQuery&) = default;
};

struct FileOffer {
  ContentRead read = {};               // It comes from the holder's record.
  std::vector<FileDigest> files = {};  // their content_digest() is that of `read`
  // The bytes received so far, while the peer is still downloading the content itself. `read` and
  // `files` are then empty.
  std::optional<std::uint64_t> pending_bytes = {};
  bool has_ranges = false;  // released agents serve only whole files
  // Where the holder has the files, if not under their digest. It is not sent.
  std::shared_ptr<const DiskDirectory> directory = {};

  friend bool operator==(const FileOffer&, const FileOffer&) = default;
};

// Returns whether `path` is kFilesPath or lies below it.
[[nodiscard]] bool is_files_path(std::string_view path);

// The value of kFileQueryHeader.
[[nodiscard]] std::string encode_file_query(const FileQuery& query);
// Fails with kBadRequest unless the query has a UID, a URI, and a digest or a revision.
[[nodiscard]] Result<FileQuery> parse_file_query(std::string_view header);

[[nodiscard]] std::string encode_offer(const FileOffer& offer);
[[nodiscard]] std::size_t offer_bytes_max(const FileQuery& query);
// Fails with kBadRequest if a file's name is not allowed for the query's kind of content, or if the
// files do not add up to the offered digest. A query for one file must get exactly that file.
[[nodiscard]] Result<FileOffer> parse_offer(std::string_view text, const FileQuery& query = {});

}  // namespace dynamod::adapter
