// The members are hashed after the scan, because clients send them in any order and a chat template
// has a fixed one. The scan has validated them, so this only looks for the ends of strings.
#include "protocol/inference/prompt_reader.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string_view>
#include <utility>

#include "base/text/ascii.h"
#include "protocol/inference/media_members.h"
#include "protocol/inference/usage_reader.h"

namespace dynamod::inference {

namespace {

// A key, a `type` or a `cache_control` that is longer than this has text in it, and counts.
constexpr std::size_t kSyntaxBytesMax = 256;
// The deepest part is an image's source, in a document's source, in a tool's result, in a message.
constexpr std::size_t kPartDepthMax = 6;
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

std::size_t skip_json_blanks(std::string_view json, std::size_t at) {
  return std::min(json.find_first_not_of(" \t\r\n", at), json.size());
}

// Returns the string, list or object that starts at `start`, or the first byte of any other value.
std::string_view value_from(std::string_view json, std::size_t start) {
  std::size_t at = start;
  std::size_t depth = 0;
  do {
    const char next = json[at];
    if (next == '{' || next == '[') ++depth;
    if (next == '}' || next == ']') --depth;
    at += next == '"' ? string_from(json, at).size() + 2 : 1;
  } while (depth > 0);
  return json.substr(start, at - start);
}

// The last member `name` of the object that starts at `start`, or "" without one. It is "?" if it
// is no string, or if an escaped key might be another.
std::string_view string_member(std::string_view json, std::size_t start, std::string_view name) {
  std::string_view found;
  for (std::size_t at = json.find_first_of("\"}", start); json[at] == '"';) {
    const std::string_view key = string_from(json, at);
    if (key.contains('\\')) return "?";
    at = skip_json_blanks(json, json.find(':', at + key.size() + 2) + 1);
    const std::string_view value = value_from(json, at);
    if (key == name) found = value.starts_with('"') ? value.substr(1, value.size() - 2) : "?";
    at = json.find_first_of("\"}", at + value.size());
  }
  return found;
}

// Whether a value has only encoded strings, and numbers and names beside them.
bool has_only_tensors(std::string_view json) {
  for (std::size_t quote = json.find('"'); quote != std::string_view::npos;) {
    const std::string_view text = string_from(json, quote);
    if (!is_encoded(text)) return false;
    quote = json.find('"', quote + text.size() + 2);
  }
  return true;
}

// Hashes a top-level member that the engine reads only as media. Each string value counts as one
// item, and so do all vectors of numbers together.
void add_media_member(std::string_view json, placement::PromptHasher& hasher) {
  std::size_t quote = json.find('"');
  if (quote == std::string_view::npos && std::ranges::any_of(json, is_digit))
    hasher.add_media(json);
  while (quote != std::string_view::npos) {
    const std::string_view text = string_from(json, quote);
    const std::size_t next = skip_json_blanks(json, quote + text.size() + 2);
    if (!json.substr(next).starts_with(':')) hasher.add_media(text);
    quote = json.find('"', next);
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
  enum class Objects : std::uint8_t { kMessages, kTools };

  // `json` is empty, or one valid value.
  PromptWalk(std::string_view json, placement::PromptHasher& hasher, engines::Omissions omissions,
             Objects objects)
      : json_(json), hasher_(hasher), omissions_(omissions), objects_(objects) {}

  void run() {
    while (at_ < json_.size()) {
      const char next = json_[at_];
      if (next == '"') {
        read_string();
      } else if (is_digit(next)) {  // such as the ID of a token
        const std::size_t start = at_;
        while (at_ < json_.size() && is_digit(json_[at_])) ++at_;
        hasher_.add_text(json_.substr(start, at_ - start));
      } else {
        read_mark(next);
      }
    }
  }

 private:
  // An open object whose members the API defines: a message, a part or a tool.
  struct Part {
    std::size_t start = 0;
    std::string_view parent_key = {};
    std::string_view key = {};                            // Names the member that is being read.
    std::optional<std::string_view> type = std::nullopt;  // It is read on first use.
    std::optional<std::string_view> role = std::nullopt;  // It is read on first use.
  };

  // Null outside all objects, and inside one whose members are the client's own.
  [[nodiscard]] Part* part() {
    return free_depth_ == 0 && part_depth_ > 0 ? &parts_[part_depth_ - 1] : nullptr;
  }

  void read_mark(char mark) {
    if (mark == '{') open_object();
    if (mark == '}') --(free_depth_ > 0 ? free_depth_ : part_depth_);
    if (mark == '{' || mark == ',') key_ = {};
    ++at_;
  }

  void open_object() {
    const std::string_view key = part() != nullptr ? part()->key : std::string_view();
    const bool is_known = objects_ == Objects::kTools ? key == "function" : holds_part(key);
    if (free_depth_ == 0 && part_depth_ < kPartDepthMax && (part_depth_ == 0 || is_known)) {
      parts_[part_depth_++] = {.start = at_, .parent_key = key};
    } else {
      ++free_depth_;
    }
  }

  void read_string() {
    const std::string_view text = string_from(json_, at_);
    at_ = skip_json_blanks(json_, at_ + text.size() + 2);
    if (at_ < json_.size() && json_[at_] == ':') {
      at_ = skip_json_blanks(json_, at_ + 1);
      read_key(text);
    } else if (key_ == "type" && text.size() <= kSyntaxBytesMax) {
      return;
    } else if (is_media_here(text)) {
      hasher_.add_media(text);
    } else {
      hasher_.add_text(kept_of(text));
    }
  }

  // Also reads the value at at_, if it counts as a whole or not at all.
  void read_key(std::string_view key) {
    key_ = key;
    if (key.size() > kSyntaxBytesMax) hasher_.add_text(key);
    if (part() == nullptr) return;
    part()->key = key;
    if (json_[at_] != '{' && json_[at_] != '[' && json_[at_] != '"') return;
    if (key == "cache_control" && json_[at_] == '{') {
      const std::size_t size = value_from(json_, at_).size();
      if (size <= kSyntaxBytesMax) at_ += size;
    } else if (objects_ == Objects::kMessages && holds_tensors(key)) {
      const std::string_view value = value_from(json_, at_);
      if (!has_only_tensors(value) || is_printed()) return;
      hasher_.add_media(value);
      at_ += value.size();
    }
  }

  [[nodiscard]] bool is_media_here(std::string_view text) {
    Part* const here = part();
    if (here == nullptr || objects_ == Objects::kTools) return false;
    const auto type = [this, here] { return type_of(*here); };
    return is_media({here->parent_key, here->key, text}, type) && !is_printed();
  }

  [[nodiscard]] std::string_view type_of(Part& object) const {
    if (!object.type) object.type = string_member(json_, object.start, "type");
    return *object.type;
  }

  // vLLM prints all that a tool's result contains into the prompt, unless its role is the user's.
  [[nodiscard]] bool is_printed() {
    if (part_depth_ < 3) return false;
    const std::string_view type = type_of(parts_[1]);
    if (type != "tool_result" && type != "?" && !type.contains('\\')) return false;
    Part& message = parts_[0];
    if (!message.role) message.role = string_member(json_, message.start, "role");
    return *message.role != "user";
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

  std::string_view json_;
  placement::PromptHasher& hasher_;
  engines::Omissions omissions_;
  Objects objects_;
  std::size_t at_ = 0;
  std::string_view key_;  // The key of the value at at_. In a list, only the first element has it.
  std::array<Part, kPartDepthMax> parts_;
  std::size_t part_depth_ = 0;
  std::size_t free_depth_ = 0;  // the open objects inside the last part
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
  for (const std::string_view json : members.media) add_media_member(json, hasher);
  PromptWalk(members.tools, hasher, omissions, PromptWalk::Objects::kTools).run();
  for (const std::string_view json : members.inputs) {
    if (!json.empty()) PromptWalk(json, hasher, omissions, PromptWalk::Objects::kMessages).run();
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
