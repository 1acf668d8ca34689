// Any bytes as an engine's answer: the rewriter's and the framer's output does not depend on where
// the input is split, and of valid JSON only the top-level `model` changes. Nor does
// the usage, which is the top-level one.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/document/json.h"
#include "protocol/inference/aborted_answer.h"
#include "protocol/inference/event_framer.h"
#include "protocol/inference/model_rewriter.h"
#include "protocol/inference/stream_events.h"
#include "protocol/inference/usage_reader.h"

namespace {

using namespace dynamod;
using namespace dynamod::inference;

template <class Filter>
std::string in_pieces(Filter& filter, std::string_view input, std::size_t size) {
  std::string output;
  for (std::size_t at = 0; at < input.size(); at += size) {
    output += filter.put(std::string(input.substr(at, size)));
  }
  return output;
}

std::string mark_value(ResponseMember /*member*/, std::string_view value) {
  return std::string(value) + "+";
}

void check_splitting(std::string_view input, std::size_t size) {
  for (const AnswerFormat format : {AnswerFormat::kJson, AnswerFormat::kEvents}) {
    ModelRewriter split("new", format);
    DYN_ASSERT(in_pieces(split, input, size) ==
               ModelRewriter("new", format).put(std::string(input)));
    ModelRewriter editing(mark_value, format);
    DYN_ASSERT(in_pieces(editing, input, size) ==
               ModelRewriter(mark_value, format).put(std::string(input)));
  }
  EventFramer framer;
  const std::string events = in_pieces(framer, input, size);
  DYN_ASSERT(events == EventFramer().put(std::string(input)));
  DYN_ASSERT(events + framer.finish() == input);
}

void compare_with_decoder(std::string_view input) {
  // No engine escapes the letters of a key, and the rewriter does not decode them.
  auto expected = decode_json(input);
  if (!expected || input.contains("\\u006")) return;
  json::value* model =
      expected->is_object() ? expected->get_object().if_contains("model") : nullptr;
  if (model != nullptr && model->is_string()) *model = "new";
  const auto actual =
      decode_json(ModelRewriter("new", AnswerFormat::kJson).put(std::string(input)));
  DYN_ASSERT(actual && equal_json(*actual, *expected));
}

void compare_edits_with_decoder(std::string_view input) {
  auto expected = decode_json(input);
  if (!expected || !expected->is_object() || input.contains("\\u00") ||
      input.size() > ModelRewriter::kHeldBytesMax)
    return;
  for (const char* key : {"id", "model", "previous_response_id", "response_id"}) {
    json::value* value = expected->get_object().if_contains(key);
    if (value != nullptr && value->is_string()) value->get_string().append("+");
  }
  const auto actual =
      decode_json(ModelRewriter(mark_value, AnswerFormat::kJson).put(std::string(input)));
  DYN_ASSERT(actual && equal_json(*actual, *expected));
}

// Later lines change neither an error that was found nor the kind of the piece.
void check_events(std::string_view input) {
  const std::string_view line = input.substr(0, input.find('\n'));
  const int first = status_of_events(line);
  const int status = status_of_events(input);
  DYN_ASSERT(status == 200 || (status >= 400 && status < 600));
  DYN_ASSERT(first == 200 || status == first);
  DYN_ASSERT(is_model_output(input) == is_model_output(line));
  for (const auto operation : {Operation::kChat, Operation::kResponses, Operation::kMessages}) {
    (void)is_aborted(operation, AnswerFormat::kJson, input);
    const std::optional<std::size_t> at = find_abort_event(operation, input);
    if (at) DYN_ASSERT(*at < input.size() && !find_abort_event(operation, input.substr(0, *at)));
  }
}

Usage usage_in_pieces(std::string_view input, std::size_t size,
                      std::string_view path = "/v1/embeddings") {
  UsageReader reader(*find_route(path), AnswerFormat::kJson);
  for (std::size_t at = 0; at < input.size(); at += size) {
    std::string piece(input.substr(at, size));
    reader.put(piece);
    DYN_ASSERT(piece == input.substr(at, size));
  }
  return reader.usage(0);
}

void check_usage(std::string_view input) {
  const Usage whole = usage_in_pieces(input, input.size() + 1);
  const Usage split = usage_in_pieces(input, 1);
  DYN_ASSERT(whole.cached <= whole.input && split.cached <= split.input);
  for (const char* path : {"/v1/audio/transcriptions", "/v2/embed", "/generate", "/api/chat"})
    DYN_ASSERT(usage_in_pieces(input, input.size() + 1, path) == usage_in_pieces(input, 1, path));
  std::string events(input);
  UsageReader reader(*find_route("/v1/chat/completions"), AnswerFormat::kEvents,
                     UsageEvent::kRemoved);
  reader.put(events);
  DYN_ASSERT(events == input || (events.size() < input.size() && input.contains("choices")));

  const auto decoded = decode_json_strict(input);
  if (!decoded || !decoded->duplicates.empty() || !decoded->value.is_object() ||
      input.contains("\\u00") || input.size() > UsageReader::kUsageBytesMax / 8) {
    return;
  }
  json::object alone;
  if (const json::value* usage = decoded->value.get_object().if_contains("usage"))
    alone["usage"] = *usage;
  DYN_ASSERT(whole == split);
  DYN_ASSERT(whole.is_estimate || !usage_in_pieces(encode_json(alone), SIZE_MAX / 2).is_estimate);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  if (size > EventFramer::kHeldBytesMax) return 0;
  check_splitting(input, 1);
  check_splitting(input, 2 + size % 23);
  compare_with_decoder(input);
  compare_edits_with_decoder(input);
  check_events(input);
  check_usage(input);
  return 0;
}
