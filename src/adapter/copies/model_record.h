// What a cache has read for one model: the only proof that the model may have that content without
// its source. Pure; record_files.h stores it.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"

namespace dynamod::adapter {

// More than a model's history has sources.
inline constexpr std::size_t kReadsPerModelMax = 16;
// Of each member. A commit or a hash has at most 71 bytes.
inline constexpr std::size_t kReadMemberBytesMax = 128;

// One content that was read from a URI.
struct ContentRead {
  std::string source = {};    // SHA-256 of the URI, which may hold a secret
  std::string digest = {};    // in hexadecimal
  std::string revision = {};  // "" if it is unknown
  std::string trust = {};     // a hash of the signers that it has met; "" for none
  std::string bounds = {};    // a hash of the allow-lists that bound its redirects; "" for none
  bool had_secret = false;

  friend bool operator==(const ContentRead&, const ContentRead&) = default;
};

struct ModelRecord {
  std::vector<ContentRead> reads = {};   // newest first
  std::vector<std::string> served = {};  // the digests of the current and the previous version

  friend bool operator==(const ModelRecord&, const ModelRecord&) = default;
};

// `like.source` must be equal, and so must each other text that is not empty. With
// `like.had_secret` false, content that a Secret has read does not match.
[[nodiscard]] bool matches(const ContentRead& read, const ContentRead& like);
// Of the matches: the current version, else the previous one, else the newest.
[[nodiscard]] std::optional<ContentRead> find_read(const ModelRecord& record,
                                                   const ContentRead& like);

// At the limit it drops the oldest read that a served version does not depend on.
void add_read(ModelRecord& record, const ContentRead& read);
void add_served(ModelRecord& record, const std::string& digest);

[[nodiscard]] json::object encode_read(const ContentRead& read);
// Nothing if a member is too long, or the source or the digest is no SHA-256.
[[nodiscard]] std::optional<ContentRead> decode_read(const json::object& object);

[[nodiscard]] std::string encode_record(const ModelRecord& record);
// An empty record for damaged text and for another format.
[[nodiscard]] ModelRecord decode_record(std::string_view text);

}  // namespace dynamod::adapter
