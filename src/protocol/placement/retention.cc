// {"uids":[...],"retention":{"named":[{"uid":"...","serving":[...],...}],"at":MS,"pods":[...],...}}
#include "protocol/placement/retention.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "base/document/json_fields.h"

namespace dynamod::placement {

namespace {

// A model has an accepted version, a canary, five earlier versions and a few that are asked for.
constexpr std::size_t kNamedDigestsMax = 16;
constexpr std::int64_t kStopDelayMillisecondsMax = 600'000;

json::array text_array(const std::vector<std::string>& texts) {
  json::array array(texts.begin(), texts.end());
  return array;
}

}  // namespace

std::vector<std::string> NamedDigests::all() const {
  std::vector<std::string> digests = serving;
  digests.insert(digests.end(), previous.begin(), previous.end());
  digests.insert(digests.end(), history.begin(), history.end());
  return digests;
}

json::object encode_named(const NamedDigests& named) {
  return {{"uid", named.uid},
          {"serving", text_array(named.serving)},
          {"previous", text_array(named.previous)},
          {"history", text_array(named.history)},
          {"source", named.source},
          {"onlyCopy", named.is_only_copy},
          {"evictedLast", named.is_evicted_last}};
}

std::optional<NamedDigests> decode_named(const json::object& object) {
  NamedDigests named{.uid = std::string(text_in(object, "uid")),
                     .serving = texts_in(object, "serving"),
                     .previous = texts_in(object, "previous"),
                     .history = texts_in(object, "history"),
                     .source = std::string(text_in(object, "source")),
                     .is_only_copy = true_in(object, "onlyCopy"),
                     .is_evicted_last = true_in(object, "evictedLast")};
  const std::vector<std::string> digests = named.all();
  if (named.uid.empty() || digests.size() > kNamedDigestsMax ||
      !std::ranges::all_of(digests, lora::is_content_digest))
    return std::nullopt;
  return named;
}

std::string encode_retention(const RetentionUpdate& update) {
  json::array named;
  for (const NamedDigests& model : update.named) {
    json::object entry = encode_named(model);
    entry["probe"] = json::object{{"uri", model.probe.uri},
                                  {"terms", lora::encode_source_terms(model.probe.terms)},
                                  {"revision", model.probe.revision}};
    named.emplace_back(std::move(entry));
  }
  json::object retention{{"named", std::move(named)},
                         {"at", update.at.time_since_epoch() / std::chrono::milliseconds(1)},
                         {"first", update.is_first},
                         {"current", update.is_current},
                         {"fleet", update.fleet},
                         {"pod", update.pod},
                         {"pods", text_array(update.pods)},
                         {"stopDelayMs", update.stop_delay / std::chrono::milliseconds(1)},
                         {"wantsUnnamed", update.wants_unnamed}};
  return encode_json(
      json::object{{"uids", text_array(update.deleted)}, {"retention", std::move(retention)}});
}

Result<std::optional<RetentionUpdate>> read_retention(const json::object& body) {
  if (!body.contains("retention")) return std::nullopt;
  const json::object& retention = object_in(body, "retention");
  const std::chrono::milliseconds at(integer_in(retention, "at"));
  if (at.count() < 0 ||
      at > std::chrono::floor<std::chrono::milliseconds>(WallTime::duration::max()))
    return fail(Error::Kind::kBadRequest, "retention.at must be milliseconds since 1970");
  RetentionUpdate update{.deleted = texts_in(body, "uids"),
                         .at = WallTime(at),
                         .is_first = true_in(retention, "first"),
                         .is_current = true_in(retention, "current"),
                         .fleet = std::string(text_in(retention, "fleet")),
                         .pod = std::string(text_in(retention, "pod")),
                         .pods = texts_in(retention, "pods"),
                         .stop_delay = std::chrono::milliseconds(std::clamp<std::int64_t>(
                             integer_in(retention, "stopDelayMs"), 0, kStopDelayMillisecondsMax)),
                         .wants_unnamed = true_in(retention, "wantsUnnamed")};
  for (const json::value& entry : array_in(retention, "named")) {
    auto named = entry.is_object() ? decode_named(entry.get_object()) : std::nullopt;
    if (!named)
      return fail(Error::Kind::kBadRequest, "retention.named must have UIDs and their digests");
    // A source is not read under terms that this agent does not understand.
    const json::object& probe = object_in(entry.get_object(), "probe");
    if (auto terms = lora::parse_source_terms(object_in(probe, "terms"))) {
      named->probe = {.uri = std::string(text_in(probe, "uri")),
                      .terms = *std::move(terms),
                      .revision = std::string(text_in(probe, "revision"))};
    }
    update.named.push_back(*std::move(named));
  }
  return update;
}

std::string encode_retention_answer(const RetentionAnswer& answer) {
  json::array evicted;
  for (const EvictedVersion& version : answer.evicted)
    evicted.emplace_back(json::object{{"uid", version.uid}, {"digest", version.digest}});
  return encode_json(json::object{{"status", "success"},
                                  {"needsAll", answer.needs_all},
                                  {"evicted", std::move(evicted)},
                                  {"unnamed", text_array(answer.unnamed)}});
}

RetentionAnswer parse_retention_answer(std::string_view text) {
  const Result<json::value> value = decode_json(text);
  const json::object* object = value ? value->if_object() : nullptr;
  if (object == nullptr) return {};
  RetentionAnswer answer{.needs_all = true_in(*object, "needsAll"),
                         .unnamed = texts_in(*object, "unnamed")};
  answer.unnamed.resize(std::min(answer.unnamed.size(), kUnnamedModelsMax));
  for (const json::value& entry : array_in(*object, "evicted")) {
    const json::object* version = entry.if_object();
    if (version == nullptr || !lora::is_content_digest(text_in(*version, "digest"))) continue;
    answer.evicted.push_back(
        {std::string(text_in(*version, "uid")), std::string(text_in(*version, "digest"))});
  }
  return answer;
}

}  // namespace dynamod::placement
