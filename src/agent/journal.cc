// The JSON of both formats.
#include "agent/journal.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "agent/storage.h"
#include "base/document/json_fields.h"

namespace dynamod::agent {

namespace {

constexpr std::int64_t kFormat = 2;
// In the order of the enum.
constexpr std::array<std::string_view, 4> kProofNames{"", "proven", "unavailable", "noEffect"};

json::value encode(const std::optional<Version>& version) {
  if (!version) return nullptr;
  json::object object{{"uri", version->uri},
                      {"source", version->source},
                      {"digest", version->digest},
                      {"revision", version->revision},
                      {"proofState", kProofNames.at(std::to_underlying(version->proof))},
                      {"proof", version->proof_message},
                      {"folder", version->folder}};
  if (!version->notes.empty()) {
    object["notes"] = json::array(version->notes.begin(), version->notes.end());
  }
  if (!version->uid.empty()) object["uid"] = version->uid;
  if (version->moves) object["moves"] = true;
  if (!version->terms.empty()) object["terms"] = version->terms;
  if (!version->integrity.empty()) object["integrity"] = version->integrity;
  lora::put_summary(version->summary, object);
  return object;
}

// Format 1 has only the message.
Proof decode_proof(const json::object& version) {
  if (version.contains("proofState")) {
    const auto* found = std::ranges::find(kProofNames, text_in(version, "proofState"));
    return found == kProofNames.end() ? Proof::kNotRequested
                                      : static_cast<Proof>(found - kProofNames.begin());
  }
  const std::string_view message = text_in(version, "proof");
  if (message.empty()) return Proof::kNotRequested;
  if (message.starts_with("proven:")) return Proof::kProven;
  return message.starts_with("not proven:") ? Proof::kUnavailable : Proof::kNoEffect;
}

std::optional<Version> decode(const json::object& version) {
  if (version.empty()) return std::nullopt;
  const auto text = [&version](std::string_view name) {
    return std::string(text_in(version, name));
  };
  return Version{text("uri"),           text("source"), text("digest"), text("revision"),
                 decode_proof(version), text("proof"),  text("folder"), texts_in(version, "notes"),
                 text("uid"),           true_in(version, "moves"), text("terms"), text("integrity"),
                 lora::read_summary(version)};
}

void apply_change(Journal& journal, const std::string& name, const json::object& change) {
  JournalEntry entry{decode(object_in(change, "held")), decode(object_in(change, "next")),
                     true_in(change, "mustRestore")};
  if (entry.empty()) {
    journal.erase(name);
  } else {
    journal[name] = std::move(entry);
  }
}

Result<json::object> decode_line(std::string_view line) {
  auto value = decode_json(line, {.size_bytes_max = kJournalSizeMax});
  if (!value) return fail(Error::Kind::kInvalid, value.error().message);
  if (!value->is_object()) return fail(Error::Kind::kInvalid, "a line is not a JSON object");
  return std::move(value->get_object());
}

}  // namespace

std::string encode_change(const std::string& name, const JournalEntry& entry) {
  json::object change{{"name", name}, {"held", encode(entry.held)}, {"next", encode(entry.next)}};
  if (entry.must_restore) change["mustRestore"] = true;
  return encode_json(change) + "\n";
}

std::string encode_journal(const Journal& journal) {
  std::string text = encode_json(json::object{{"format", kFormat}}) + "\n";
  for (const auto& [name, entry] : journal) text += encode_change(name, entry);
  return text;
}

Result<Journal> decode_journal(std::string_view text) {
  Journal journal;
  if (text.empty()) return journal;
  std::size_t end = text.find('\n');
  TRY(const json::object header, decode_line(text.substr(0, end)));
  if (const std::int64_t format = integer_in(header, "format", 1); format > kFormat) {
    return fail(Error::Kind::kConflict,
                fmt::format("it has format {}, and this release reads up to {}: run the newer "
                            "release, or give this agent another --name",
                            format, kFormat));
  }
  for (const auto& member : object_in(header, "adapters")) {  // format 1
    if (member.value().is_object())
      apply_change(journal, member.key(), member.value().get_object());
  }
  while (end != std::string_view::npos) {
    text.remove_prefix(end + 1);
    end = text.find('\n');
    if (end == std::string_view::npos) break;
    // A power cut can leave anything behind the last synced line.
    const auto change = decode_line(text.substr(0, end));
    if (!change) break;
    apply_change(journal, std::string(text_in(*change, "name")), *change);
  }
  return journal;
}

}  // namespace dynamod::agent
