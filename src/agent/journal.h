// What an agent must know after it was killed: which adapters its engine holds, from where, and
// what was being changed. Pure; journal_file.h writes it.
//
// Format 2 is a log of JSON lines: a header, then one line for each change of one adapter. The last
// line for a name counts. Format 1 was a single JSON document, and is still read.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "protocol/lora/adapter_summary.h"

namespace dynamod::agent {

// What probing the engine has shown about an adapter.
enum class Proof : std::uint8_t {
  kNotRequested,
  kProven,
  kUnavailable,  // the engine could not be asked
  kNoEffect,     // and the engine would not unload it
};

// One content of an adapter.
struct Version {
  std::string uri = {};     // redacted
  std::string source = {};  // SHA-256 of the URI as it was sent, which may hold a secret
  std::string digest = {};  // in the cache; "" for an adapter that the agent did not load
  std::string revision = {};
  Proof proof = Proof::kNotRequested;
  std::string proof_message = {};  // for the user; never compared
  std::string folder = {};         // as the engine names it, if it is not in the cache
  std::vector<std::string> notes = {};  // of the adapter's verification
  std::string uid = {};                 // of the DynamoModel, if the operator has sent it
  bool moves = false;                   // see worker::LoadRequest
  // Hashes, because keys and prefixes would multiply the journal's size; "" without such terms.
  std::string terms = {};      // of all its source's terms
  std::string integrity = {};  // lora::integrity_hash() of those that its content has met
  lora::AdapterSummary summary = {};

  friend bool operator==(const Version&, const Version&) = default;
};

struct JournalEntry {
  std::optional<Version> held = {};
  std::optional<Version> next = {};  // the engine may hold this instead
  bool must_restore = false;         // `held` goes back into an engine that lacks it

  [[nodiscard]] bool empty() const { return !held && !next; }

  friend bool operator==(const JournalEntry&, const JournalEntry&) = default;
};

using Journal = std::map<std::string, JournalEntry>;  // by adapter name; no entry is empty

// A whole file.
[[nodiscard]] std::string encode_journal(const Journal& journal);
// One line to append. An empty entry removes the name.
[[nodiscard]] std::string encode_change(const std::string& name, const JournalEntry& entry);

// Ignores a last line that a crash cut short. Error kConflict for the format of a newer release,
// kInvalid for text that is not a journal.
[[nodiscard]] Result<Journal> decode_journal(std::string_view text);

}  // namespace dynamod::agent
