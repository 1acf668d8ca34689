// To keep updates small, members that are false, 0 or empty are left out.
#include "protocol/placement/holdings.h"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cstring>

#include "base/document/json_fields.h"
#include "base/text/base64url.h"

namespace dynamod::placement {

namespace {

// Larger counts are cut, so that a gateway's sums cannot overflow.
constexpr std::int64_t kCountMax = 1'000'000;
constexpr std::int64_t kMicrosecondsMax = 600'000'000;
constexpr std::int64_t kWaitMicrosecondsMax = 86'400'000'000;
constexpr std::int64_t kReportedBytesMax = std::int64_t{1} << 40;

std::string_view state_word(CopyState state) {
  if (state == CopyState::kLoading) return "loading";
  return state == CopyState::kLoaded ? "loaded" : "gone";
}

CopyState parse_state(std::string_view word) {
  if (word == "loading") return CopyState::kLoading;
  return word == "loaded" ? CopyState::kLoaded : CopyState::kGone;
}

template <class T>
void put_unless_default(json::object& object, std::string_view name, const T& value) {
  if (value != T{}) object[name] = value;
}

std::uint32_t count_in(const json::object& object, std::string_view name) {
  return static_cast<std::uint32_t>(
      std::clamp<std::int64_t>(integer_in(object, name), 0, kCountMax));
}

json::object encode_copy(const Copy& copy) {
  json::object object{{"name", copy.name}, {"uid", copy.version.uid}};
  put_unless_default(object, "source", copy.version.source);
  put_unless_default(object, "revision", copy.version.revision);
  put_unless_default(object, "digest", copy.version.digest);
  object["state"] = state_word(copy.state);
  put_unless_default(object, "kept", copy.is_kept);
  put_unless_default(object, "requests", copy.requests);
  put_unless_default(object, "canary", copy.is_canary);
  put_unless_default(object, "content", copy.content);
  return object;
}

Copy read_copy(const json::object& object) {
  return {.version = {.uid = std::string(text_in(object, "uid")),
                      .source = std::string(text_in(object, "source")),
                      .revision = std::string(text_in(object, "revision")),
                      .digest = std::string(text_in(object, "digest"))},
          .name = std::string(text_in(object, "name")),
          .state = parse_state(text_in(object, "state")),
          .is_kept = true_in(object, "kept"),
          .requests = count_in(object, "requests"),
          .is_canary = true_in(object, "canary"),
          .content = std::string(text_in(object, "content"))};
}

constexpr std::array<std::string_view, 4> kProgressWords = {"normal", "suspect", "stalled",
                                                            "paused"};

json::object encode_models(const EngineModels& models) {
  json::object object;
  for (const std::string& name : models.served_names) {
    make_array(object, "servedNames").emplace_back(name);
  }
  put_unless_default(object, "maxModelLen", models.max_model_len);
  for (const std::string& name : models.unmanaged_adapters) {
    make_array(object, "unmanagedAdapters").emplace_back(name);
  }
  return object;
}

std::vector<std::string> names_in(const json::object& object, std::string_view member) {
  std::vector<std::string> names = texts_in(object, member);
  names.resize(std::min(names.size(), kEngineNamesMax));
  return names;
}

EngineModels read_models(const json::object& object) {
  return {.served_names = names_in(object, "servedNames"),
          .max_model_len = static_cast<std::uint32_t>(
              std::clamp<std::int64_t>(integer_in(object, "maxModelLen"), 0, UINT32_MAX)),
          .unmanaged_adapters = names_in(object, "unmanagedAdapters")};
}

// Keys are written as one string: eight little-endian bytes each, in base64url.
void put_keys(json::object& object, std::string_view name, const std::vector<std::uint64_t>& keys) {
  static_assert(std::endian::native == std::endian::little);
  if (keys.empty()) return;
  std::string bytes(keys.size() * sizeof(std::uint64_t), '\0');
  std::memcpy(bytes.data(), keys.data(), bytes.size());
  object[name] = encode_base64url(bytes);
}

std::vector<std::uint64_t> keys_in(const json::object& object, std::string_view name,
                                   std::size_t count_max) {
  const std::string bytes = decode_base64url(text_in(object, name)).value_or("");
  std::vector<std::uint64_t> keys(std::min(bytes.size() / sizeof(std::uint64_t), count_max));
  if (!keys.empty()) std::memcpy(keys.data(), bytes.data(), keys.size() * sizeof(std::uint64_t));
  return keys;
}

void put_microseconds(json::object& object, std::string_view name, Duration duration) {
  put_unless_default(object, name, std::chrono::ceil<std::chrono::microseconds>(duration).count());
}

Duration microseconds_in(const json::object& object, std::string_view name,
                         std::int64_t most = kMicrosecondsMax) {
  return std::chrono::microseconds(std::clamp<std::int64_t>(integer_in(object, name), 0, most));
}

std::uint64_t size_in(const json::object& object, std::string_view name) {
  return static_cast<std::uint64_t>(
      std::clamp<std::int64_t>(integer_in(object, name), 0, kReportedBytesMax));
}

json::object encode_work(const WorkReport& work) {
  json::object object;
  put_unless_default(object, "queuedBytes", work.queued_bytes);
  put_unless_default(object, "queuedLoads", work.queued_loads);
  put_microseconds(object, "delayUs", work.delay);
  put_unless_default(object, "prefillRate", work.speeds.prefill_bytes_per_second);
  put_microseconds(object, "loadUs", work.speeds.load);
  put_microseconds(object, "downloadUs", work.speeds.download);
  put_keys(object, "blocks", work.blocks.added);
  put_keys(object, "blocksGone", work.blocks.removed);
  put_keys(object, "files", work.files.added);
  put_keys(object, "filesGone", work.files.removed);
  put_keys(object, "sessions", work.sessions);
  put_unless_default(object, "waiting", work.queue.waiting);
  put_microseconds(object, "longestWaitUs", work.queue.longest_wait);
  return object;
}

WorkReport read_work(const json::object& object) {
  return {.queued_bytes = size_in(object, "queuedBytes"),
          .queued_loads = count_in(object, "queuedLoads"),
          .delay = microseconds_in(object, "delayUs"),
          .speeds = {size_in(object, "prefillRate"), microseconds_in(object, "loadUs"),
                     microseconds_in(object, "downloadUs")},
          .blocks = {keys_in(object, "blocks", kCachedBlocksMax),
                     keys_in(object, "blocksGone", kCachedBlocksMax)},
          .files = {keys_in(object, "files", kCachedFilesMax),
                    keys_in(object, "filesGone", kCachedFilesMax)},
          .sessions = keys_in(object, "sessions", kReportedSessionsMax),
          .queue = {count_in(object, "waiting"),
                    microseconds_in(object, "longestWaitUs", kWaitMicrosecondsMax)}};
}

}  // namespace

std::string_view to_string(EngineProgress progress) {
  return kProgressWords.at(static_cast<std::size_t>(progress));
}

EngineProgress parse_progress(std::string_view word) {
  const auto* found = std::ranges::find(kProgressWords, word);
  if (found == kProgressWords.end()) return EngineProgress::kNormal;
  return static_cast<EngineProgress>(found - kProgressWords.begin());
}

std::string encode_update(const HoldingsUpdate& update) {
  json::object object{{"epoch", update.epoch}, {"sequence", update.sequence}};
  put_unless_default(object, "snapshot", update.is_snapshot);
  put_unless_default(object, "ready", update.is_ready);
  put_unless_default(object, "draining", update.is_draining);
  put_unless_default(object, "closed", update.is_closed);
  put_unless_default(object, "hostSlots", update.slots.host);
  put_unless_default(object, "batchSlots", update.slots.batch);
  put_unless_default(object, "requests", update.requests);
  put_unless_default(object, "kept", update.kept_adapters);
  put_unless_default(object, "baseModel", update.base_model);
  put_unless_default(object, "engine", update.engine);
  put_unless_default(object, "engineVersion", update.engine_version);
  // The ID is sent as text, because not every JSON parser keeps 64 bits.
  if (update.instance.id != 0) object["instance"] = std::to_string(update.instance.id);
  put_unless_default(object, "sequences", update.instance.sequences);
  if (update.progress != EngineProgress::kNormal) object["progress"] = to_string(update.progress);
  if (update.models) object["models"] = encode_models(*update.models);
  object["work"] = encode_work(update.work);
  for (const std::string& word : update.capabilities) {
    make_array(object, "capabilities").emplace_back(word);
  }
  for (const Copy& copy : update.copies) {
    make_array(object, "copies").emplace_back(encode_copy(copy));
  }
  return encode_json(json::value(std::move(object))) + '\n';
}

Result<HoldingsUpdate> parse_update(std::string_view line) {
  TRY(const json::value value,
      decode_json(line, {.size_bytes_max = kUpdateSizeMax}, JsonMemory::kShortLived));
  const json::object* object = value.if_object();
  if (object == nullptr || text_in(*object, "epoch").empty()) {
    return fail(Error::Kind::kBadRequest, "a holdings update must be a JSON object with an epoch");
  }
  HoldingsUpdate update{
      .epoch = std::string(text_in(*object, "epoch")),
      .sequence =
          static_cast<std::uint64_t>(std::max<std::int64_t>(integer_in(*object, "sequence"), 0)),
      .is_snapshot = true_in(*object, "snapshot"),
      .is_ready = true_in(*object, "ready"),
      .is_draining = true_in(*object, "draining"),
      .slots = {.host = count_in(*object, "hostSlots"), .batch = count_in(*object, "batchSlots")},
      .requests = count_in(*object, "requests"),
      .kept_adapters = count_in(*object, "kept"),
      .capabilities = texts_in(*object, "capabilities"),
      .base_model = std::string(text_in(*object, "baseModel")),
      .progress = parse_progress(text_in(*object, "progress")),
      .engine = std::string(text_in(*object, "engine")),
      .engine_version = std::string(text_in(*object, "engineVersion")),
      .instance = {.sequences = count_in(*object, "sequences")},
      .is_closed = true_in(*object, "closed")};
  const std::string_view instance = text_in(*object, "instance");
  std::from_chars(instance.data(), instance.data() + instance.size(), update.instance.id);
  if (object->contains("models")) update.models = read_models(object_in(*object, "models"));
  update.work = read_work(object_in(*object, "work"));
  for (const json::value& item : array_in(*object, "copies")) {
    const json::object* copy = item.if_object();
    if (copy == nullptr || text_in(*copy, "uid").empty()) {
      return fail(Error::Kind::kBadRequest, "a copy in a holdings update has no uid");
    }
    update.copies.push_back(read_copy(*copy));
  }
  return update;
}

}  // namespace dynamod::placement
