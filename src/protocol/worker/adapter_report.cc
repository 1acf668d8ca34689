// The member "adapters" on the wire.
#include "protocol/worker/adapter_report.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "base/document/json_fields.h"

namespace dynamod::worker {

namespace {

// Notes must not make the list of 10,000 adapters too long for the operator.
constexpr std::size_t kListedNotesBytesMax = std::size_t{1} << 20;

constexpr std::array<std::pair<AdapterState, std::string_view>, 7> kStates = {{
    {AdapterState::kWaiting, "Waiting"},
    {AdapterState::kFetching, "Fetching"},
    {AdapterState::kVerifying, "Verifying"},
    {AdapterState::kLoading, "Loading"},
    {AdapterState::kLoaded, "Loaded"},
    {AdapterState::kUnloading, "Unloading"},
    {AdapterState::kFailed, "Failed"},
}};

std::optional<AdapterState> parse_state(std::string_view word) {
  for (const auto& [state, name] : kStates) {
    if (name == word) return state;
  }
  return std::nullopt;
}

std::uint64_t bytes_in(const json::object& object, std::string_view name) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(integer_in(object, name), 0));
}

json::object encode_adapter(const AdapterReport& adapter) {
  json::object object{{"name", adapter.name}};
  const auto put = [&](std::string_view name, const std::string& text) {
    if (!text.empty()) object[name] = text;
  };
  const auto put_bytes = [&](std::string_view name, std::uint64_t bytes) {
    if (bytes != 0) object[name] = static_cast<std::int64_t>(bytes);
  };
  put("uri", adapter.uri);
  put("source", adapter.source);
  put("uid", adapter.uid);
  if (adapter.moves) object["moves"] = true;
  put("revision", adapter.revision);
  put("digest", adapter.digest);
  put("integrity", adapter.integrity);
  object["state"] = to_string(adapter.state);
  if (adapter.is_busy) object["busy"] = true;
  put_bytes("bytesDone", adapter.bytes_done);
  put_bytes("bytesTotal", adapter.bytes_total);
  put_bytes("bytesPerSecond", adapter.bytes_per_second);
  put("message", adapter.message);
  put("warning", adapter.warning);
  return object;
}

}  // namespace

std::string_view to_string(AdapterState state) {
  return std::ranges::find(kStates, state, &std::pair<AdapterState, std::string_view>::first)
      ->second;
}

json::array encode_adapters(const std::vector<AdapterReport>& adapters) {
  json::array array;
  array.reserve(adapters.size());
  std::size_t notes_bytes = 0;
  std::size_t warnings_bytes = 0;
  for (const AdapterReport& adapter : adapters) {
    json::object object = encode_adapter(adapter);
    for (const std::string& note : adapter.notes) notes_bytes += note.size();
    if (!adapter.notes.empty() && notes_bytes <= kListedNotesBytesMax) {
      object["notes"] = json::array(adapter.notes.begin(), adapter.notes.end());
    }
    lora::AdapterSummary summary = adapter.summary;
    for (lora::AnswerWarning& warning : summary.warnings) {
      warnings_bytes += warning.message.size();
      if (warnings_bytes > kListedNotesBytesMax) warning.message.clear();
    }
    lora::put_summary(summary, object);
    array.emplace_back(std::move(object));
  }
  return array;
}

std::vector<AdapterReport> read_adapters(const json::object& answer) {
  std::vector<AdapterReport> adapters;
  for (const json::value& item : array_in(answer, "adapters")) {
    const json::object* object = item.if_object();
    if (object == nullptr) continue;
    const auto state = parse_state(text_in(*object, "state"));
    const std::string_view name = text_in(*object, "name");
    if (!state || name.empty()) continue;
    adapters.push_back({.name = std::string(name),
                        .uri = std::string(text_in(*object, "uri")),
                        .source = std::string(text_in(*object, "source")),
                        .revision = std::string(text_in(*object, "revision")),
                        .digest = std::string(text_in(*object, "digest")),
                        .state = *state,
                        .bytes_done = bytes_in(*object, "bytesDone"),
                        .bytes_total = bytes_in(*object, "bytesTotal"),
                        .bytes_per_second = bytes_in(*object, "bytesPerSecond"),
                        .message = std::string(text_in(*object, "message")),
                        .warning = std::string(text_in(*object, "warning")),
                        .notes = texts_in(*object, "notes"),
                        .uid = std::string(text_in(*object, "uid")),
                        .moves = true_in(*object, "moves"),
                        .integrity = std::string(text_in(*object, "integrity")),
                        .is_busy = true_in(*object, "busy"),
                        .summary = lora::read_summary(*object)});
  }
  std::ranges::sort(adapters, {}, &AdapterReport::name);
  return adapters;
}

}  // namespace dynamod::worker
