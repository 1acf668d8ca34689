// A search for the key suffices: within a generated text, its quotes are escaped.
#include "protocol/inference/finish_reader.h"

#include <algorithm>
#include <cstddef>

#include "protocol/inference/aborted_answer.h"

namespace dynamod::inference {

namespace {

constexpr std::size_t kFinishTailBytes = 96;  // holds any key with its value
// It is null in a response that is complete.
constexpr std::string_view kIncompleteKey = R"("incomplete_details")";

std::string_view finish_key(Operation operation) {
  if (operation == Operation::kMessages) return R"("stop_reason")";
  if (operation == Operation::kResponses) return kIncompleteKey;
  return operation == Operation::kOllama ? R"("done_reason")" : R"("finish_reason")";
}

FinishReason finish_reason_of(std::string_view word) {
  if (word == "stop" || word == "end_turn" || word == "stop_sequence") return FinishReason::kStop;
  if (word == "length" || word == "max_tokens" || word == "max_output_tokens")
    return FinishReason::kLength;
  if (is_abort_reason(word)) return FinishReason::kAbort;
  const bool calls_tool = word == "tool_calls" || word == "tool_use" || word == "function_call";
  return calls_tool ? FinishReason::kToolCalls : FinishReason::kOther;
}

void skip_to_value(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \n:{"), text.size()));
}

// `text` follows the key. The word stands alone, or is the first member of an object.
std::optional<FinishReason> read_finish_value(std::string_view key, std::string_view text) {
  skip_to_value(text);
  if (key == kIncompleteKey && text.starts_with("null")) return FinishReason::kStop;
  for (const std::string_view member : {R"("type")", R"("reason")"}) {
    if (text.starts_with(member)) text.remove_prefix(member.size());
  }
  skip_to_value(text);
  if (!text.starts_with('"')) return std::nullopt;
  const std::size_t end = text.substr(0, kFinishTailBytes).find('"', 1);
  if (end == std::string_view::npos) return std::nullopt;
  return finish_reason_of(text.substr(1, end - 1));
}

}  // namespace

FinishReader::FinishReader(Operation operation) : key_(finish_key(operation)) {}

void FinishReader::put(std::string_view piece) {
  const auto search = [this](std::string_view text) {
    for (std::size_t at = text.find(key_); at != std::string_view::npos; at = text.find(key_, at)) {
      at += key_.size();
      const auto reason = read_finish_value(key_, text.substr(at));
      if (reason && reason_ != FinishReason::kAbort) reason_ = reason;
    }
  };
  search(tail_.append(piece.substr(0, kFinishTailBytes)));
  if (piece.size() > kFinishTailBytes) {
    search(piece);
    tail_ = piece.substr(piece.size() - kFinishTailBytes);
  } else {
    tail_.erase(0, tail_.size() - std::min(tail_.size(), kFinishTailBytes));
  }
}

}  // namespace dynamod::inference
