// The forms are those of vLLM 0.31 and 0.36, and of SGLang 1.0. Some APIs hide an abort: Cohere's
// and Ollama's, SGLang's for Anthropic, and vLLM's Responses API except for gpt-oss.
#include "protocol/inference/aborted_answer.h"

#include <algorithm>

#include "base/document/json_fields.h"

namespace dynamod::inference {

namespace {

enum class AbortForm : std::uint8_t { kNone, kFinishReason, kResponseStatus, kNoStopReason };

AbortForm abort_form(Operation operation) {
  using enum Operation;
  switch (operation) {
    case kChat:
    case kChatBatch:
    case kCompletions:
    case kGenerateTokens:
    case kInvocations:
    case kNative:
    case kVertex:
      return AbortForm::kFinishReason;
    case kResponses:
      return AbortForm::kResponseStatus;
    case kMessages:
      return AbortForm::kNoStopReason;
    default:
      return AbortForm::kNone;
  }
}

// This search spares nearly all answers the parser. Each mark starts with a rare letter.
bool may_be_aborted(AbortForm form, AnswerFormat format, std::string_view text) {
  if (form == AbortForm::kFinishReason)
    return text.contains(R"(bort")") || text.contains(R"(ver_interrupted")");
  if (form == AbortForm::kResponseStatus)
    return text.contains(R"(cancelled")") || text.contains(R"(failed")");
  if (form == AbortForm::kNone) return false;
  return format == AnswerFormat::kEvents ? text.contains(R"(ge_delta")")
                                         : !text.contains(R"("stop_reason":")");
}

// SGLang also ends a request in this way when it refuses it, and then gives another status.
bool is_aborted_generation(const json::value& generation) {
  if (!generation.is_object()) return false;
  const json::object& reason = object_at(generation.get_object(), "meta_info.finish_reason");
  return is_abort_reason(text_in(reason, "type")) && integer_in(reason, "status_code", 500) == 500;
}

bool has_abort_reason(const json::value& document) {
  if (document.is_array()) return std::ranges::any_of(document.get_array(), is_aborted_generation);
  const auto is_aborted_choice = [](const json::value& choice) {
    return choice.is_object() && is_abort_reason(text_in(choice.get_object(), "finish_reason"));
  };
  const json::object& answer = document.get_object();
  return is_aborted_generation(document) ||
         std::ranges::any_of(array_in(answer, "choices"), is_aborted_choice) ||
         std::ranges::any_of(array_in(answer, "predictions"), is_aborted_generation);
}

// Only a response in the background can have been cancelled by its client. A stream that fails has
// an error event of its own.
bool has_abort_status(const json::object& document, AnswerFormat format) {
  const bool is_event = format == AnswerFormat::kEvents;
  const json::object& response = is_event ? object_in(document, "response") : document;
  const std::string_view status = text_in(response, "status");
  return !true_in(response, "background") &&
         (status == "cancelled" || (status == "failed" && !is_event));
}

// Anthropic's API has no word for an abort, so vLLM ends the message without a reason.
bool lacks_stop_reason(const json::object& document, AnswerFormat format) {
  const std::string_view type = text_in(document, "type");
  if (format == AnswerFormat::kEvents) {
    // An event that only reports the usage says nothing about the message's end.
    return type == "message_delta" && document.contains("delta") &&
           text_at(document, "delta.stop_reason").empty();
  }
  return type == "message" && text_in(document, "stop_reason").empty();
}

bool is_aborted_document(AbortForm form, AnswerFormat format, std::string_view text) {
  if (!may_be_aborted(form, format, text)) return false;
  const Result<json::value> document = decode_json(text, {}, JsonMemory::kShortLived);
  if (!document || !document->is_structured()) return false;
  if (form == AbortForm::kFinishReason) return has_abort_reason(*document);
  if (!document->is_object()) return false;
  return form == AbortForm::kResponseStatus ? has_abort_status(document->get_object(), format)
                                            : lacks_stop_reason(document->get_object(), format);
}

}  // namespace

// SGLang uses the second word for Kimi K3.
bool is_abort_reason(std::string_view word) {
  return word == "abort" || word == "server_interrupted";
}

bool has_finish_reason(Operation operation) {
  return abort_form(operation) == AbortForm::kFinishReason;
}

bool is_aborted(Operation operation, AnswerFormat format, std::string_view body) {
  return format == AnswerFormat::kEvents ? find_abort_event(operation, body).has_value()
                                         : is_aborted_document(abort_form(operation), format, body);
}

std::optional<std::size_t> find_abort_event(Operation operation, std::string_view events) {
  constexpr std::string_view kData = "data:";
  const AbortForm form = abort_form(operation);
  if (!may_be_aborted(form, AnswerFormat::kEvents, events)) return std::nullopt;
  std::size_t event_start = 0;
  for (std::size_t at = 0; at < events.size();) {
    const std::string_view line = events.substr(at, events.find('\n', at) - at);
    at += line.size() + 1;
    if (line.empty() || line == "\r") event_start = at;
    if (line.starts_with(kData) &&
        is_aborted_document(form, AnswerFormat::kEvents, line.substr(kData.size())))
      return event_start;
  }
  return std::nullopt;
}

}  // namespace dynamod::inference
