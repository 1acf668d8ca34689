// {"format":1,"adapters":{"NAME":{"uri":"...","stamp":"...","digest":"...","left":true}}}
#include "local/serve/last_start.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "kinds/model/local_source.h"
#include "kinds/model/proposal.h"
#include "kinds/names.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::serve {

namespace {

constexpr std::int64_t kLastStartFormat = 1;

// The user's own digest or interval says which files serve, or a canary is about to read them.
bool decides_its_files(const kinds::DynamoModel& model, const std::string& uri) {
  const kinds::ModelSource& source = *model.spec.source;
  if (source.uri == uri && (!source.digest.empty() || !source.interval.empty())) return true;
  return model.spec.canary && model.spec.canary->source.uri == uri &&
         kinds::has_pending_proposal(model) &&
         kinds::proposal_of(model).kind == kinds::Proposal::Kind::kCanaryFiles;
}

// Returns the digest of the files that the operator has last had read from the URI, or "".
std::string last_read(const kinds::DynamoModel& model, const std::string& uri) {
  if (model.spec.source && model.spec.source->uri == uri) return kinds::last_seen(model).digest;
  const std::vector<kinds::SeenFiles> seen = kinds::seen_of(model);
  const auto entry = std::ranges::find(seen, sha256_hex(uri), &kinds::SeenFiles::source);
  return entry == seen.end() ? "" : entry->digest;
}

std::string canary_digest(const kinds::DynamoModel& model) {
  if (!model.spec.canary) return "";
  const auto& canary = model.status.canary;
  return canary && canary->accepted ? canary->accepted->digest : model.spec.canary->source.digest;
}

}  // namespace

std::string encode_last_start(const LastStart& start) {
  json::object adapters;
  for (const auto& [name, one] : start) {
    json::object fields{{"uri", one.uri}, {"stamp", one.stamp}, {"digest", one.digest}};
    if (one.has_left) fields["left"] = true;
    adapters[name] = std::move(fields);
  }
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
                          std::string(text_in(*one, "digest")), true_in(*one, "left")};
  }
  return start;
}

LastStart infer_last_start(std::span<const RememberedModel> models) {
  LastStart start;
  for (const RememberedModel& one : models) {
    const auto& source = one.model.spec.source;
    if (!one.is_from_command_line || !source) continue;
    start[one.model.spec.model_name] = {
        .uri = one.history.empty() ? source->uri : one.history.front().data.source.uri,
        .has_left = kinds::is_parked(one.model.metadata)};
  }
  return start;
}

SeenFiles seen_files(const FoundAdapter& adapter, const LastStart& start,
                     const kinds::DynamoModel* model,
                     std::span<const kinds::SourceRevision> history) {
  if (model != nullptr && decides_its_files(*model, adapter.uri))
    return {.is_same_source = true, .accepts_any = true};
  const auto named = start.find(adapter.name);
  if (named == start.end() || named->second.uri != adapter.uri) return {};
  SeenFiles seen{.is_same_source = true, .stamp = named->second.stamp};
  const std::string last = model == nullptr ? "" : last_read(*model, adapter.uri);
  seen.digests = {last.empty() ? named->second.digest : last};
  if (model != nullptr && model->spec.canary && model->spec.canary->source.uri == adapter.uri)
    seen.digests.insert(canary_digest(*model));
  // Nothing says which of these versions the directory had last.
  for (const kinds::SourceRevision& past : history) {
    if (past.data.source.uri == adapter.uri && (last.empty() || seen.stamp.empty()))
      seen.digests.insert(past.data.digest);
  }
  seen.digests.erase("");
  seen.accepts_any = adapter.path.empty() || (seen.stamp.empty() && seen.digests.empty());
  return seen;
}

WatchStep watch_step(const kinds::DynamoModel& model, const std::string& uri,
                     const std::string& digest) {
  const bool is_pending = kinds::has_pending_proposal(model);
  const kinds::Proposal proposal = kinds::proposal_of(model);
  const bool is_own = proposal.kind == kinds::Proposal::Kind::kFiles && !proposal.digest.empty();
  if (is_pending && !is_own && !kinds::is_parked(model.metadata)) return WatchStep::kWait;
  const std::optional<kinds::ModelSource>& source = model.spec.source;
  const bool has_uri = source && source->uri == uri;
  if (has_uri && !source->digest.empty())
    return source->digest == digest ? WatchStep::kKeep : WatchStep::kPinned;
  const bool was_read = last_read(model, uri) == digest || canary_digest(model) == digest;
  return was_read && !is_pending ? WatchStep::kKeep : WatchStep::kPropose;
}

Absent absent_adapters(const LastStart& start, const AdapterSearch& search,
                       const std::function<bool(const std::string&)>& awaits_files) {
  std::set<std::string_view> found;
  for (const FoundAdapter& adapter : search.adapters) found.insert(adapter.name);
  std::set<std::string> new_and_empty(search.without_adapters.begin(),
                                      search.without_adapters.end());
  Absent absent;
  for (const auto& [name, one] : start) {
    // An empty parent says nothing about an adapter that had left it.
    if (one.has_left && !found.contains(name) &&
        std::ranges::count(search.without_adapters, one.uri) == 0)
      continue;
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
  if (kinds::is_parked(model.metadata)) return "is not served until you name or add it again";
  const std::string last = kinds::last_seen(model).digest;
  const std::string digest = accepted_digest(model);
  const std::string path = kinds::local_path(source.uri);
  const std::string place = path.empty() ? lora::source_text(source.uri) : path;
  const bool is_older = !path.empty() && !last.empty() && !digest.empty() && last != digest &&
                        last != canary_digest(model);
  const auto named = start.find(model.spec.model_name);
  std::vector<std::string> parts;
  if (is_published(model)) {
    parts.emplace_back("published");
  } else if (named == start.end()) {
    parts.push_back("added from " + place);
  } else if (named->second.uri != source.uri) {
    parts.push_back("serves " + place);
  }
  if (named != start.end() && !source.digest.empty())
    parts.emplace_back("has the digest that you gave");
  if (is_older) parts.emplace_back("stays at an earlier version than its directory has");
  if (model.spec.canary)
    parts.push_back(fmt::format("has a canary at {} %", model.spec.canary->weight));
  if (model.spec.suspend) parts.emplace_back("is suspended");
  return fmt::format("{}", fmt::join(parts, ", "));
}

}  // namespace dynamod::serve
