// {"format":1,"reads":[{"source":"...","digest":"...","revision":"...",...}],"served":["..."],
//  "names":{...},"namedAt":MS,"retired":["..."],"uid":"...","fleet":"..."}
#include "adapter/copies/model_record.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "adapter/cache/digest.h"
#include "base/document/json_fields.h"

namespace dynamod::adapter {

namespace {

constexpr std::int64_t kRecordFormat = 1;
constexpr std::size_t kServedVersionsMax = 2;
// A copy that is forgotten here is swept later, as one that was never named.
constexpr std::size_t kRetiredDigestsMax = 32;
// No message is under way for this long, so a larger difference means that a clock was set back.
constexpr Duration kNamesReorderedWithin = std::chrono::seconds(30);

std::vector<std::string> named_hexes(const ModelRecord& record) {
  if (!record.names) return record.served;
  std::vector<std::string> digests = record.names->all();
  for (std::string& digest : digests) digest = hex_of_digest(digest);
  return digests;
}

// The operator's messages skip a version that has served only for a moment. Such a version was
// read before the one that has replaced it, whereas an update that is under way was read after it.
void retire_reads_before(ModelRecord& record, const std::string& accepted) {
  std::set<std::string> seen(record.retired.begin(), record.retired.end());
  bool is_earlier = false;
  for (const ContentRead& read : record.reads) {
    if (seen.insert(read.digest).second && is_earlier) record.retired.push_back(read.digest);
    is_earlier |= read.digest == accepted;
  }
}

}  // namespace

bool matches(const ContentRead& read, const ContentRead& like) {
  const auto fits = [&](std::string ContentRead::* member) {
    return (like.*member).empty() || like.*member == read.*member;
  };
  return read.source == like.source && fits(&ContentRead::digest) && fits(&ContentRead::revision) &&
         fits(&ContentRead::trust) && fits(&ContentRead::bounds) &&
         (like.had_secret || !read.had_secret);
}

std::optional<ContentRead> find_read(const ModelRecord& record, const ContentRead& like) {
  for (const std::string& digest : record.served) {
    for (const ContentRead& read : record.reads) {
      if (read.digest == digest && matches(read, like)) return read;
    }
  }
  for (const ContentRead& read : record.reads) {
    if (matches(read, like)) return read;
  }
  return std::nullopt;
}

void add_read(ModelRecord& record, ContentRead read) {
  std::vector<ContentRead>& reads = record.reads;
  std::erase(record.retired, read.digest);
  for (ContentRead& earlier : reads) {
    if (earlier.source != read.source || earlier.digest != read.digest) continue;
    if (!read.chat_template) read.chat_template = earlier.chat_template;
    earlier.chat_template = read.chat_template;
  }
  if (read.revision.empty() && find_read(record, read)) return;  // it adds nothing
  std::erase(reads, read);
  reads.insert(reads.begin(), read);
  const std::vector<std::string> named = named_hexes(record);
  for (auto last = reads.end(); reads.size() > kReadsPerModelMax && last != reads.begin();) {
    --last;
    const bool is_needed = std::ranges::count(named, last->digest) > 0 &&
                           std::ranges::find(reads, last->digest, &ContentRead::digest) == last;
    if (!is_needed) last = reads.erase(last);
  }
}

void add_load(ModelRecord& record, const std::string& uid, const std::string& digest) {
  if (record.names) return;
  record.loaded_for = uid;
  std::erase(record.served, digest);
  record.served.insert(record.served.begin(), digest);
  record.served.resize(std::min(record.served.size(), kServedVersionsMax));
}

void set_names(ModelRecord& record, placement::NamedDigests names, WallTime at) {
  names.probe = {};
  const bool is_late = at < record.named_at && record.named_at - at < kNamesReorderedWithin;
  if (record.names == names || is_late) return;
  std::vector<std::string>& retired = record.retired;
  if (record.names) {
    for (std::string& digest : named_hexes(record)) retired.push_back(std::move(digest));
  }
  const std::vector<std::string> served_before = std::exchange(record.served, {});
  for (const std::vector<std::string>* list : {&names.serving, &names.previous}) {
    if (!list->empty()) record.served.push_back(hex_of_digest(list->front()));
  }
  if (record.names && !names.serving.empty() &&
      std::ranges::count(record.names->serving, names.serving.front()) == 0)
    retire_reads_before(record, record.served.front());
  record.names = std::move(names);
  record.loaded_for.clear();
  record.named_at = std::chrono::floor<std::chrono::milliseconds>(at);
  for (const std::string& digest : named_hexes(record)) std::erase(retired, digest);
  // The history may lack a version that has served before the operator knew its digest.
  for (const std::string& digest : served_before) {
    if (record.names->previous.empty() && record.served.size() < kServedVersionsMax &&
        std::ranges::count(retired, digest) == 0 && std::ranges::count(record.served, digest) == 0)
      record.served.push_back(digest);
  }
  while (retired.size() > kRetiredDigestsMax) retired.erase(retired.begin());
}

std::set<std::string> digests_in_record(const ModelRecord& record) {
  std::set<std::string> digests(record.retired.begin(), record.retired.end());
  for (std::string& digest : named_hexes(record)) digests.insert(std::move(digest));
  for (const ContentRead& read : record.reads) digests.insert(read.digest);
  return digests;
}

json::object encode_read(const ContentRead& read) {
  json::object object{{"source", read.source},     {"digest", read.digest},
                      {"revision", read.revision}, {"trust", read.trust},
                      {"bounds", read.bounds},     {"secret", read.had_secret}};
  if (read.chat_template) object["chatTemplate"] = *read.chat_template;
  return object;
}

std::optional<ContentRead> decode_read(const json::object& object) {
  const auto text = [&object](std::string_view name) { return std::string(text_in(object, name)); };
  ContentRead read{text("source"), text("digest"), text("revision"),
                   text("trust"),  text("bounds"), true_in(object, "secret")};
  if (object.contains("chatTemplate")) read.chat_template = text("chatTemplate");
  const std::size_t longest = std::max(
      {read.revision.size(), read.trust.size(), read.bounds.size(), text("chatTemplate").size()});
  if (!is_digest(read.source) || !is_digest(read.digest) || longest > kReadMemberBytesMax) {
    return std::nullopt;
  }
  return read;
}

std::string encode_record(const ModelRecord& record) {
  json::array reads;
  for (const ContentRead& read : record.reads) reads.emplace_back(encode_read(read));
  json::object object{{"format", kRecordFormat},
                      {"reads", std::move(reads)},
                      {"served", json::array(record.served.begin(), record.served.end())}};
  if (record.names) {
    object["names"] = placement::encode_named(*record.names);
    object["namedAt"] = record.named_at.time_since_epoch() / std::chrono::milliseconds(1);
    object["retired"] = json::array(record.retired.begin(), record.retired.end());
  }
  if (!record.loaded_for.empty()) object["loadedFor"] = record.loaded_for;
  if (!record.owner.fleet.empty()) {
    object["uid"] = record.owner.uid;
    object["fleet"] = record.owner.fleet;
  }
  return encode_json(object);
}

ModelRecord decode_record(std::string_view text) {
  const Result<json::value> value = decode_json(text);
  const json::object* object = value ? value->if_object() : nullptr;
  if (object == nullptr || integer_in(*object, "format") != kRecordFormat) return {};
  ModelRecord record{.served = texts_in(*object, "served"),
                     .names = placement::decode_named(object_in(*object, "names"))};
  if (record.names) {
    record.named_at += std::chrono::milliseconds(std::clamp<std::int64_t>(
        integer_in(*object, "namedAt"), 0, Duration::max() / std::chrono::milliseconds(1)));
    record.retired = texts_in(*object, "retired");
  }
  record.loaded_for = text_in(*object, "loadedFor");
  record.owner.uid = text_in(*object, "uid");
  record.owner.fleet = text_in(*object, "fleet");
  record.served.resize(std::min(record.served.size(), kServedVersionsMax));
  for (const json::value& entry : array_in(*object, "reads")) {
    auto read = entry.is_object() ? decode_read(entry.get_object()) : std::nullopt;
    if (read && record.reads.size() < kReadsPerModelMax) record.reads.push_back(*std::move(read));
  }
  return record;
}

}  // namespace dynamod::adapter
