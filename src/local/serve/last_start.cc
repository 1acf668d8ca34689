// {"format":1,"adapters":{"NAME":{"uri":"...","stamp":"...","digest":"..."}}}
#include "local/serve/last_start.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/json_fields.h"
#include "kinds/names.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::serve {

namespace {

constexpr std::int64_t kLastStartFormat = 1;

}  // namespace

std::string encode_last_start(const LastStart& start) {
  json::object adapters;
  for (const auto& [name, one] : start)
    adapters[name] = json::object{{"uri", one.uri}, {"stamp", one.stamp}, {"digest", one.digest}};
  return encode_json(json::object{{"format", kLastStartFormat}, {"adapters", std::move(adapters)}});
}

Result<LastStart> decode_last_start(std::string_view text) {
  const Result<json::value> document = decode_json(text);
  const json::object* object = document ? document->if_object() : nullptr;
  if (object == nullptr) return fail(Error::Kind::kInvalid, "it is damaged");
  const auto format = integer_in(*object, "format");
  if (format > kLastStartFormat)
    return fail(Error::Kind::kInvalid, "a later release of dynamod has written it");
  const json::value* adapters = value_in(*object, "adapters");
  if (format != kLastStartFormat || adapters == nullptr || !adapters->is_object())
    return fail(Error::Kind::kInvalid, "it is damaged");
  LastStart start;
  for (const auto& entry : adapters->get_object()) {
    const json::object* one = entry.value().if_object();
    if (one == nullptr || text_in(*one, "uri").empty())
      return fail(Error::Kind::kInvalid, "it is damaged");
    start[entry.key()] = {std::string(text_in(*one, "uri")), std::string(text_in(*one, "stamp")),
                          std::string(text_in(*one, "digest"))};
  }
  return start;
}

LastStart infer_last_start(std::span<const RememberedModel> models) {
  LastStart start;
  for (const RememberedModel& one : models) {
    const auto& source = one.model.spec.source;
    if (!one.is_from_command_line || !source) continue;
    start[one.model.spec.model_name].uri =
        one.history.empty() ? source->uri : one.history.front().data.source.uri;
  }
  return start;
}

SeenFiles seen_files(const FoundAdapter& adapter, const LastStart& start,
                     const kinds::DynamoModel* model,
                     std::span<const kinds::SourceRevision> history) {
  const auto named = start.find(adapter.name);
  if (named == start.end() || named->second.uri != adapter.uri) return {};
  SeenFiles seen{.is_same_source = true, .stamp = named->second.stamp};
  const kinds::Snapshots snapshots =
      (model == nullptr ? std::nullopt : kinds::snapshots_of(*model)).value_or(kinds::Snapshots());
  // The user's own digest or interval says which files this directory serves.
  const kinds::ModelSource* source = model && model->spec.source ? &*model->spec.source : nullptr;
  const bool is_decided = source != nullptr && source->uri == adapter.uri &&
                          (!kinds::takes_snapshots(*source) ||
                           (!source->digest.empty() && !snapshots.has_pinned(*source)));
  const kinds::Snapshot* last = snapshots.last_seen(adapter.uri);
  if (seen.stamp.empty()) {
    for (const kinds::Snapshot& one : snapshots.entries) {
      if (one.uri == adapter.uri) seen.digests.insert(one.digest);
    }
  } else if (last != nullptr) {
    seen.stamp = last->stamp;
    seen.digests = {last->digest.empty() ? snapshots.digest_of({.uri = adapter.uri})
                                         : last->digest};
  } else {
    seen.digests = {named->second.digest};
  }
  // The snapshots do not record the digests that the user has written.
  const auto add_given = [&](const kinds::ModelSource& one) {
    if (one.uri == adapter.uri && !snapshots.has_pinned(one)) seen.digests.insert(one.digest);
  };
  if (model != nullptr && model->spec.canary) add_given(model->spec.canary->source);
  for (const kinds::SourceRevision& past : history) add_given(past.data.source);
  seen.digests.erase("");
  seen.accepts_any = is_decided || (named->second.stamp.empty() && seen.digests.empty());
  return seen;
}

Absent absent_adapters(const LastStart& start, const AdapterSearch& search,
                       const std::function<bool(const std::string&)>& awaits_files) {
  std::set<std::string_view> found;
  for (const FoundAdapter& adapter : search.adapters) found.insert(adapter.name);
  std::set<std::string> new_and_empty(search.without_adapters.begin(),
                                      search.without_adapters.end());
  Absent absent;
  for (const auto& [name, one] : start) {
    bool has_empty_argument = false;
    for (const std::string& uri : search.without_adapters) {
      if (!is_at_or_below(one.uri, uri)) continue;
      has_empty_argument = true;
      new_and_empty.erase(uri);
    }
    if (has_empty_argument || (!found.contains(name) && awaits_files(one.uri))) {
      absent.stranded.insert(name);
    } else if (!found.contains(name)) {
      absent.leaving.insert(name);
    }
  }
  if (!search.problems.empty() || !new_and_empty.empty()) std::swap(absent.leaving, absent.spared);
  return absent;
}

std::string kept_text(const kinds::DynamoModel& model, const LastStart& start) {
  if (!model.spec.source) return "added";
  const kinds::ModelSource& source = *model.spec.source;
  const kinds::Snapshots snapshots = kinds::snapshots_of(model).value_or(kinds::Snapshots());
  const kinds::Snapshot* last = snapshots.last_seen(source.uri);
  const std::string digest = snapshots.digest_of(source);
  const std::string path = kinds::local_path(source.uri);
  const std::string place = path.empty() ? lora::source_text(source.uri) : path;
  const bool is_canary =
      last != nullptr && model.spec.canary && model.spec.canary->source.digest == last->digest;
  const bool is_older = last != nullptr && !last->digest.empty() && !digest.empty() &&
                        last->digest != digest && !is_canary;
  const auto named = start.find(model.spec.model_name);
  std::vector<std::string> parts;
  if (!model.metadata.annotation(kinds::kPublisherAnnotation).empty()) {
    parts.emplace_back("published");
  } else if (named == start.end()) {
    parts.push_back("added from " + place);
  } else if (named->second.uri != source.uri) {
    parts.push_back("serves " + place);
  }
  if (named != start.end() && !source.digest.empty() && !snapshots.has_pinned(source))
    parts.emplace_back("has the digest that you gave");
  if (is_older) parts.emplace_back("stays at an earlier version than its directory has");
  if (model.spec.canary)
    parts.push_back(fmt::format("has a canary at {} %", model.spec.canary->weight));
  if (model.spec.suspend) parts.emplace_back("is suspended");
  return fmt::format("{}", fmt::join(parts, ", "));
}

}  // namespace dynamod::serve
