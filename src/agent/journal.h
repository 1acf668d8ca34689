// What an agent must know after it was killed: which adapters its engine holds, from where, and
// what was being changed. A small JSON file, written before the engine is touched and after.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace dynamod::agent {

inline constexpr std::string_view kProven = "proven: the engine answers differently with it";

// One content of an adapter.
struct Version {
  std::string uri = {};     // redacted
  std::string source = {};  // SHA-256 of the URI as it came: it may hold a secret
  std::string digest = {};  // in the cache; "" for what somebody else gave the engine
  std::string revision = {};
  std::string proof = {};   // what asking the engine has shown; "" when nobody wanted to know
  std::string folder = {};  // of what is not in the cache, as the engine names it

  friend bool operator==(const Version&, const Version&) = default;
};

struct JournalEntry {
  std::optional<Version> held = {};  // by the engine
  std::optional<Version> next = {};  // it may hold this instead: the change has begun

  friend bool operator==(const JournalEntry&, const JournalEntry&) = default;
};

using Journal = std::map<std::string, JournalEntry>;  // by the adapter's name

[[nodiscard]] std::string encode_journal(const Journal& journal);
[[nodiscard]] Result<Journal> decode_journal(std::string_view text);

}  // namespace dynamod::agent
