// The journal's JSON.
#include "agent/journal.h"

#include "agent/storage.h"
#include "base/document/json.h"
#include "base/document/json_fields.h"

namespace dynamod::agent {

namespace {

json::value encode(const std::optional<Version>& version) {
  if (!version) return nullptr;
  return json::object{{"uri", version->uri},       {"source", version->source},
                      {"digest", version->digest}, {"revision", version->revision},
                      {"proof", version->proof},   {"folder", version->folder}};
}

std::optional<Version> decode(const json::object& entry, std::string_view field) {
  const json::object& object = object_in(entry, field);
  if (object.empty()) return std::nullopt;
  const auto text = [&object](std::string_view name) { return std::string(text_in(object, name)); };
  return Version{text("uri"),      text("source"), text("digest"),
                 text("revision"), text("proof"),  text("folder")};
}

}  // namespace

std::string encode_journal(const Journal& journal) {
  json::object adapters;
  for (const auto& [name, entry] : journal) {
    adapters[name] = json::object{{"held", encode(entry.held)}, {"next", encode(entry.next)}};
  }
  return encode_json(json::object{{"adapters", std::move(adapters)}});
}

Result<Journal> decode_journal(std::string_view text) {
  TRY(const json::value value, decode_json(text, {.size_bytes_max = kJournalSizeMax}));
  Journal journal;
  if (!value.is_object()) return fail(Error::Kind::kInvalid, "the journal is no JSON object");
  for (const auto& member : object_in(value.get_object(), "adapters")) {
    if (!member.value().is_object()) continue;
    const json::object& entry = member.value().get_object();
    journal[member.key()] = {decode(entry, "held"), decode(entry, "next")};
  }
  return journal;
}

}  // namespace dynamod::agent
