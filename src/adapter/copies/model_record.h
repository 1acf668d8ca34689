// What a cache has read for one model: the only proof that the model may have that content without
// its source. It also has the versions that the operator has named. Pure; record_files.h stores it.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "protocol/placement/retention.h"

namespace dynamod::adapter {

// This exceeds the number of sources in a model's history, so that a rollback finds its record.
inline constexpr std::size_t kReadsPerModelMax = 16;
// Limits each string of a ContentRead. A commit or a hash has at most 71 bytes.
inline constexpr std::size_t kReadMemberBytesMax = 128;

// Records that some content was read from a URI, and under which terms. A parameter named `like`
// uses the same type as a search pattern; see matches().
struct ContentRead {
  std::string source = {};    // SHA-256 of the URI, which may hold a secret
  std::string digest = {};    // It is hexadecimal.
  std::string revision = {};  // "" if it is unknown
  std::string trust = {};     // a hash of the signers that it has met; "" for none
  std::string bounds = {};    // a hash of the allow-lists that bound its redirects; "" for none
  bool had_secret = false;
  // The chat_template.jinja that was beside the content, as encode_template() writes it. It is ""
  // if there was none, and absent if that is not known.
  std::optional<std::string> chat_template = {};

  friend bool operator==(const ContentRead&, const ContentRead&) = default;
};

// It lets a cache ask an operator whether the model still exists.
struct RecordOwner {
  std::string uid = {};
  std::string fleet = {};  // See placement::RetentionUpdate::fleet.

  friend bool operator==(const RecordOwner&, const RecordOwner&) = default;
};

struct ModelRecord {
  std::vector<ContentRead> reads = {};   // newest first
  std::vector<std::string> served = {};  // the digests of the current and the previous version
  std::optional<placement::NamedDigests> names = {};
  WallTime named_at = {};                 // The operator sent those names then.
  std::vector<std::string> retired = {};  // These were named or replaced, and not read since.
  std::string loaded_for = {};  // This is the model's UID, from add_load() until it has names.
  RecordOwner owner = {};       // It is empty until an operator has called the cache.

  friend bool operator==(const ModelRecord&, const ModelRecord&) = default;
};

// Returns whether `read` has the source of `like`, and agrees with each of its other non-empty
// strings. Content that was read with a Secret matches only if `like.had_secret` is true.
[[nodiscard]] bool matches(const ContentRead& read, const ContentRead& like);
// Returns a matching read, or nothing. It prefers the currently served version, then the previous
// one, and then the newest read.
[[nodiscard]] std::optional<ContentRead> find_read(const ModelRecord& record,
                                                   const ContentRead& like);

// Records `read` as the newest. At the limit, it drops the oldest read that no named version
// depends on. All reads of one content from one source share the last known chat template.
void add_read(ModelRecord& record, ContentRead read);
// Records that the model with this UID serves the content, unless an operator has named its
// versions.
void add_load(ModelRecord& record, const std::string& uid, const std::string& digest);
// Does nothing if the record has names that were sent a moment later, as when two agents of one
// cache get their messages out of order.
void set_names(ModelRecord& record, placement::NamedDigests names, WallTime at);
// Returns the hexadecimal digests that the record has read, names or has named.
[[nodiscard]] std::set<std::string> digests_in_record(const ModelRecord& record);

[[nodiscard]] json::object encode_read(const ContentRead& read);
// Returns nothing if a string is too long, or if the source or the digest is not a SHA-256.
[[nodiscard]] std::optional<ContentRead> decode_read(const json::object& object);

[[nodiscard]] std::string encode_record(const ModelRecord& record);
// Returns an empty record if the text is damaged or has another format.
[[nodiscard]] ModelRecord decode_record(std::string_view text);

}  // namespace dynamod::adapter
