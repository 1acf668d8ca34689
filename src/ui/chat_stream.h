// Reads the answer of OpenAI's chat completions route: server-sent events, or one JSON document.
// No I/O.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace dynamod::ui {

// Limits the size of one event, and of an answer that is not streamed.
inline constexpr std::size_t kChatEventBytesMax = std::size_t{1} << 20;

class ChatStream {
 public:
  // Returns the text of the events that `bytes` completes. Errors are final: kUnavailable for an
  // error event, kInternal for an event that is not JSON, kTooLarge.
  [[nodiscard]] Result<std::string> put(std::string_view bytes);
  // Takes an answer that was not streamed; the errors are the same.
  [[nodiscard]] Result<std::string> put_document(std::string_view document);

  // Whether the server has said that the answer is complete.
  [[nodiscard]] bool finished() const { return done_ || !finish_reason_.empty(); }

  // "stop", "length", or "" before the end.
  [[nodiscard]] const std::string& finish_reason() const { return finish_reason_; }

 private:
  Result<std::string> end_line();

  std::string line_;
  std::string data_;  // Holds the data of the current event.
  std::string finish_reason_;
  bool done_ = false;
};

// The cause in the body of a refusal, in the shapes of OpenAI, vLLM, SGLang and Dynamo: one
// printable line of limited length.
[[nodiscard]] std::string refusal_text(std::string_view body);

}  // namespace dynamod::ui
