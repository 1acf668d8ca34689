// The members are hashed after the scan, because clients send them in any order and a chat template
// has a fixed one. The scan has validated them, so this only looks for the ends of strings.
#include "protocol/inference/prompt_reader.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>
#include <utility>

#include "base/text/ascii.h"
#include "protocol/inference/usage_reader.h"

namespace dynamod::inference {

namespace {

// Of a string, to tell base64 from text.
constexpr std::size_t kSniffedBytes = 256;
// Claude Code's line has about 100.
constexpr std::size_t kAttributionBytesMax = 512;

// The contents of the string whose opening quote is at `quote`.
std::string_view string_from(std::string_view json, std::size_t quote) {
  for (std::size_t end = quote;;) {
    end = json.find('"', end + 1);
    DYN_ASSERT(end != std::string_view::npos);
    const std::size_t backslashes = end - 1 - json.find_last_not_of('\\', end - 1);
    if (backslashes % 2 == 0) return json.substr(quote + 1, end - quote - 1);
  }
}

// `text` is the contents of a JSON string.
std::string_view after_first_line(std::string_view text) {
  for (std::size_t at = text.find('\\'); at != std::string_view::npos;
       at = text.find('\\', at + 2)) {
    if (text[at + 1] == 'n') return text.substr(at + 2);
  }
  return {};
}

// A WAV file states its bytes for a second. Other formats are taken to have 128 kbit/s.
std::uint64_t estimated_seconds(std::string_view sound) {
  constexpr std::size_t kRateOffset = 28;
  constexpr std::uint32_t kRateMin = 8'000;    // a telephone's
  constexpr std::uint32_t kRateMax = 384'000;  // 48 kHz, 32 bits, two channels
  std::uint32_t rate = 16'000;
  if (sound.size() >= kRateOffset + sizeof rate && sound.substr(8).starts_with("WAVEfmt "))
    std::memcpy(&rate, sound.data() + kRateOffset, sizeof rate);
  rate = std::clamp(rate, kRateMin, kRateMax);
  return (sound.size() + rate - 1) / rate;
}

class PromptWalk {
 public:
  enum class Strings : std::uint8_t { kAny, kMedia };

  // `json` is empty, or one valid value.
  PromptWalk(std::string_view json, placement::PromptHasher& hasher, engines::Omissions omissions,
             Strings strings = Strings::kAny)
      : json_(json), hasher_(hasher), omissions_(omissions), strings_(strings) {}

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
    } else if (strings_ == Strings::kMedia || is_media(text)) {
      hasher_.add_media(text);
    } else {
      hasher_.add_text(kept_of(text));
    }
  }

  // A message's role may follow its text, so it is not read. The engine keeps such a text in other
  // roles than the system's, and so only a little may go uncounted.
  [[nodiscard]] std::string_view kept_of(std::string_view text) {
    if (!text.starts_with(engines::kAttribution)) return text;
    const bool is_block = omissions_.block && (key_ == "text" || key_ == "content");
    if (!is_block && !omissions_.line) return text;
    const std::string_view kept =
        is_block && text.size() <= omissible_bytes_ ? std::string_view() : after_first_line(text);
    if (text.size() - kept.size() > omissible_bytes_) return text;
    omissible_bytes_ -= text.size() - kept.size();
    return kept;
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
  engines::Omissions omissions_;
  Strings strings_;
  std::size_t at_ = 0;
  std::string_view key_;  // of the value at at_
  std::string_view parent_key_;
  std::size_t ignored_depth_ = 0;
  std::size_t omissible_bytes_ = kAttributionBytesMax;
};

}  // namespace

placement::Prompt read_prompt(const Route& route, const RequestFacts& facts,
                              std::string_view session, engines::Omissions omissions) {
  if (!runs_model(route.operation)) return {};
  const PromptMembers& members = facts.prompt;
  placement::PromptHasher hasher(members.cache_salt, session);
  if (!members.sound.empty()) {
    placement::Prompt prompt = std::move(hasher).finish();
    prompt.size_bytes = estimated_seconds(members.sound) * kTokensPerSecond * kBytesPerToken;
    return prompt;
  }
  PromptWalk(members.images, hasher, {}, PromptWalk::Strings::kMedia).run();
  for (const std::string_view json : {members.tools, members.system, members.input}) {
    PromptWalk(json, hasher, omissions).run();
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
