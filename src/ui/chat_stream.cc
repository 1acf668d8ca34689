// Server-sent events as far as inference servers use them: `data:` lines, ended by an empty line.
#include "ui/chat_stream.h"

#include <utility>

#include <fmt/format.h>

#include "base/document/json.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::ui {

Result<std::string> ChatStream::put(std::string_view bytes) {
  std::string text;
  while (!bytes.empty()) {
    const std::size_t end = bytes.find('\n');
    line_ += bytes.substr(0, end);
    if (line_.size() + data_.size() > kChatEventBytesMax) {
      return fail(Error::Kind::kTooLarge,
                  fmt::format("an event of the answer exceeds {} bytes", kChatEventBytesMax));
    }
    if (end == std::string_view::npos) break;
    bytes.remove_prefix(end + 1);
    TRY(const std::string piece, end_line());
    text += piece;
  }
  return text;
}

Result<std::string> ChatStream::end_line() {
  constexpr std::string_view kData = "data:";
  std::string line = std::exchange(line_, {});
  if (line.ends_with('\r')) line.pop_back();
  if (line.starts_with(kData)) {
    data_ += line.substr(kData.size() + (line.starts_with("data: ") ? 1 : 0)) + "\n";
  }
  if (!line.empty() || data_.empty()) return "";
  const std::string data = std::exchange(data_, {});
  if (data == "[DONE]\n") done_ = true;
  if (done_ || data == "\n") return "";
  return put_document(data);
}

Result<std::string> ChatStream::put_document(std::string_view document) {
  const auto decoded = decode_json(document);
  if (!decoded)
    return fail(Error::Kind::kInternal, "the answer is not JSON: " + lora::worker_text(document));
  const json::value* error = find_json(*decoded, "error");
  if ((error != nullptr && !error->is_null()) || string_at(*decoded, "object") == "error")
    return fail(Error::Kind::kUnavailable, "the server reports: " + refusal_text(document));
  if (std::string reason = string_at(*decoded, "choices[0].finish_reason"); !reason.empty())
    finish_reason_ = std::move(reason);
  return string_at(*decoded, "choices[0].delta.content") +
         string_at(*decoded, "choices[0].message.content");
}

std::string refusal_text(std::string_view body) {
  if (const auto decoded = decode_json(body)) {
    for (const char* path : {"error.message", "message", "error", "detail"}) {
      const std::string message = string_at(*decoded, path);
      if (!message.empty()) return lora::worker_text(message);
    }
  }
  return lora::worker_text(body);
}

}  // namespace dynamod::ui
