// The events are those of vLLM 0.31 and SGLang 1.0, for OpenAI's and Anthropic's APIs.
#include "protocol/inference/stream_events.h"

#include <algorithm>
#include <array>

#include "base/document/json_fields.h"

namespace dynamod::inference {

namespace {

constexpr auto kServerPieces = std::to_array<std::string_view>(
    {":", "data: [DONE]", R"(data: {"error")", R"({"error")", "event: error", "event: ping",
     "event: message_start", "event: response.created", "event: response.in_progress",
     "event: response.failed"});

// `data` is the JSON of one `data:` line.
int status_of_event(std::string_view data) {
  const Result<json::value> event = decode_json(data, {}, JsonMemory::kShortLived);
  if (!event || !event->is_object()) return 200;
  if (text_in(event->get_object(), "type") == "response.failed") return 500;
  const json::object& error = object_in(event->get_object(), "error");
  if (error.empty()) return 200;
  if (const std::int64_t code = integer_in(error, "code"); code >= 400 && code < 600)
    return static_cast<int>(code);
  const std::string_view type = text_in(error, "type");
  if (type == "overloaded_error") return 503;
  return type == "api_error" || type == "internal_error" || type == "server_error" ? 500 : 400;
}

}  // namespace

int status_of_events(std::string_view events) {
  // Generated text has its quotes escaped, so ordinary events are not parsed. The search stops at
  // each first letter of the mark, and "e" is the most frequent.
  constexpr std::string_view kErrorMark = R"(rror")";
  constexpr std::string_view kData = "data:";
  while (!events.empty()) {
    const std::string_view line = events.substr(0, events.find('\n'));
    events.remove_prefix(std::min(events.size(), line.size() + 1));
    if (!line.starts_with(kData) || !line.contains(kErrorMark)) continue;
    if (const int status = status_of_event(line.substr(kData.size())); status != 200) return status;
  }
  return 200;
}

std::string_view without_comments(std::string_view events) {
  while (events.starts_with(':') || events.starts_with('\n') || events.starts_with('\r')) {
    const std::size_t end = events.find_first_of("\r\n");
    if (end == std::string_view::npos) break;
    events.remove_prefix(end + 1);
  }
  return events;
}

bool is_model_output(std::string_view piece) {
  return std::ranges::none_of(kServerPieces,
                              [piece](std::string_view start) { return piece.starts_with(start); });
}

}  // namespace dynamod::inference
