// The members are hashed after the scan, because clients send them in any order and a chat template
// has a fixed one. The scan has validated them, so this only looks for the ends of strings.
#include "protocol/inference/prompt_reader.h"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>

#include "base/text/ascii.h"

namespace dynamod::inference {

namespace {

// Of a string, to tell base64 from text.
constexpr std::size_t kSniffedBytes = 256;

// The contents of the string whose opening quote is at `quote`.
std::string_view string_from(std::string_view json, std::size_t quote) {
  for (std::size_t end = quote;;) {
    end = json.find('"', end + 1);
    DYN_ASSERT(end != std::string_view::npos);
    const std::size_t backslashes = end - 1 - json.find_last_not_of('\\', end - 1);
    if (backslashes % 2 == 0) return json.substr(quote + 1, end - quote - 1);
  }
}

class PromptWalk {
 public:
  // `json` is empty, or one valid value.
  PromptWalk(std::string_view json, placement::PromptHasher& hasher)
      : json_(json), hasher_(hasher) {}

  void run() {
    while (at_ < json_.size()) {
      const char next = json_[at_];
      if (next == '"') {
        read_string();
      } else if (is_digit(next)) {  // such as the ID of a token
        const std::size_t start = at_;
        while (at_ < json_.size() && is_digit(json_[at_])) ++at_;
        if (ignored_depth_ == 0) hasher_.add_text(json_.substr(start, at_ - start));
      } else {
        read_mark(next);
      }
    }
  }

 private:
  void read_mark(char mark) {
    ++at_;
    if (mark == '{' && (ignored_depth_ > 0 || key_ == "cache_control")) ++ignored_depth_;
    if (mark == '{') parent_key_ = key_;
    if (mark == '}' && ignored_depth_ > 0) --ignored_depth_;
    if (mark == '}') parent_key_ = {};
    if (mark == '{' || mark == ',') key_ = {};
  }

  void read_string() {
    const std::string_view text = string_from(json_, at_);
    at_ = std::min(json_.find_first_not_of(" \t\r\n", at_ + text.size() + 2), json_.size());
    if (at_ < json_.size() && json_[at_] == ':') {
      key_ = text;
    } else if (ignored_depth_ > 0 || key_ == "type") {
      return;
    } else if (is_media(text)) {
      hasher_.add_media(text);
    } else {
      hasher_.add_text(text);
    }
  }

  [[nodiscard]] bool is_media(std::string_view text) const {
    if (key_ == "content" || key_ == "text") return false;
    const std::string_view start = text.substr(0, kSniffedBytes);
    if (!key_.empty() && start.starts_with("data:") && start.contains(";base64,")) return true;
    if (key_ == "image_url" || (key_ == "url" && parent_key_.ends_with("_url"))) return true;
    const bool may_be_base64 = key_ == "data" || key_ == "file_data" || key_ == "images";
    return may_be_base64 && text.size() > kSniffedBytes && !start.contains(' ');
  }

  std::string_view json_;
  placement::PromptHasher& hasher_;
  std::size_t at_ = 0;
  std::string_view key_;  // of the value at at_
  std::string_view parent_key_;
  std::size_t ignored_depth_ = 0;
};

}  // namespace

placement::Prompt read_prompt(const Route& route, const http::Headers& headers,
                              const RequestFacts& facts) {
  if (!runs_model(route.operation)) return {};
  const PromptMembers& members = facts.prompt;
  const std::string_view session = headers.find(placement::kSessionHeader).value_or("");
  placement::PromptHasher hasher(members.cache_salt, session.empty() ? members.cache_key : session);
  for (const std::string_view json : {members.tools, members.system, members.input}) {
    PromptWalk(json, hasher).run();
  }
  return std::move(hasher).finish();
}

// The other APIs open their streams before the prefill.
bool streams_first_token(const Route& route, const RequestFacts& facts) {
  using enum Operation;
  return facts.is_stream && (route.operation == kChat || route.operation == kCompletions ||
                             route.operation == kMessages);
}

}  // namespace dynamod::inference
