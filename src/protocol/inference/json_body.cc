// Validates a JSON request (RFC 8259) without building it, and finds its RequestFacts.
// Boost.JSON's parser reports no byte offsets for values, which replacing the name needs.
#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "base/document/json.h"
#include "base/text/ascii.h"
#include "base/text/utf8.h"
#include "protocol/inference/body_edit.h"
#include "protocol/inference/body_formats.h"
#include "protocol/inference/byte_search.h"
#include "protocol/inference/response_id.h"

namespace dynamod::inference {

namespace {

constexpr std::string_view kPreviousResponseKey = "previous_response_id";
constexpr std::size_t kKnownKeyBytesMax = 32;
constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
constexpr std::string_view kEscapeLetters = "\"\\/bfnrt";
constexpr std::string_view kEscapedBytes = "\"\\/\b\f\n\r\t";

// The code unit of the \uXXXX at the start of `text`.
std::optional<char32_t> unicode_escape(std::string_view text) {
  if (text.size() < 6 || !text.starts_with("\\u")) return std::nullopt;
  std::uint16_t unit = 0;
  if (std::from_chars(text.data() + 2, text.data() + 6, unit, 16).ptr != text.data() + 6) {
    return std::nullopt;
  }
  return unit;
}

// Decodes a valid JSON string, and stops once the result is longer than `size_max`. An unpaired
// surrogate becomes a byte that is not UTF-8.
std::string decode_string(std::string_view quoted, std::size_t size_max) {
  std::string_view rest = quoted.substr(1, quoted.size() - 2);
  if (!rest.contains('\\')) return std::string(rest.substr(0, size_max + 1));
  std::string text;
  while (!rest.empty() && text.size() <= size_max) {
    const std::optional<char32_t> unit = unicode_escape(rest);
    if (!unit) {
      const bool is_escape = rest[0] == '\\';
      text += is_escape ? kEscapedBytes[kEscapeLetters.find(rest[1])] : rest[0];
      rest.remove_prefix(is_escape ? 2 : 1);
      continue;
    }
    rest.remove_prefix(6);
    const char32_t low = unicode_escape(rest).value_or(0);
    if (*unit < 0xD800 || *unit > 0xDFFF) {
      append_utf8(text, *unit);
    } else if (*unit < 0xDC00 && low >= 0xDC00 && low <= 0xDFFF) {
      append_utf8(text, 0x10000 + ((*unit - 0xD800) << 10U) + (low - 0xDC00));
      rest.remove_prefix(6);
    } else {
      text += '\xff';
    }
  }
  return text;
}

bool is_null_or_empty(std::string_view value) {
  return value == "null" || value == R"("")";
}

void note_prompt_member(std::string_view key, std::string_view value, RequestFacts& facts) {
  PromptMembers& members = facts.prompt;
  if (value == "null") return;
  const auto index_in = [key](const auto& keys) {
    return static_cast<std::size_t>(std::ranges::find(keys, key) - keys.begin());
  };
  if (const std::size_t input = index_in(kInputKeys); input < kInputKeys.size()) {
    // In the Responses API, `text` and `prompt` are objects with settings.
    const bool has_settings = value.starts_with('{') && (key == "text" || key == "prompt");
    if (!has_settings) members.inputs[input] = value;
  } else if (const std::size_t medium = index_in(kMediaKeys); medium < kMediaKeys.size()) {
    members.media[medium] = value;
  } else if (key == "tools") {
    members.tools = value;
  } else if (key == "metadata") {
    facts.session.metadata = value;
  } else if (value.starts_with('"')) {
    const std::string_view text = value.substr(1, value.size() - 2);
    if (key == "cache_salt") members.cache_salt = text;
    if (key == "prompt_cache_key") facts.session.cache_key = text;
    if (key == "session_id") facts.session.session_id = text;
  }
}

// vLLM takes a part with a `uuid` for media if it has such a member, whatever its type.
constexpr auto kMediaParts = std::to_array<std::string_view>(
    {"image_url", "image_pil", "image_embeds", "input_image", "audio_url", "audio_embeds",
     "input_audio", "video_url", "video_embeds"});

// What a value is to the engine. A part is an element of a message's content, of a tool's output or
// of an input.
enum class Holds : std::uint8_t { kOther, kParts, kPart };

// `start` is the first byte of the key's value. Since 0.33, vLLM reads a message's reasoning as a
// part too.
Holds holds_of(std::string_view key, char start) {
  if (start == '{') return key.starts_with("reasoning") ? Holds::kPart : Holds::kOther;
  return key == "content" || key == "output" || key == "input" ? Holds::kParts : Holds::kOther;
}

struct PartSigns {
  bool has_uuid = false;
  bool is_media = false;
};

// Each skip_ function returns false with at_ on the byte that is wrong. A byte order mark, unpaired
// surrogates, huge numbers, NaN and Infinity pass, as they do in Python's parser.
class JsonScanner {
 public:
  // `visit` may be null.
  JsonScanner(Operation operation, std::string_view text, const MemberVisit* visit = nullptr)
      : operation_(operation), text_(text), visit_(visit) {}

  ScanResult scan() {
    skip_word(kByteOrderMark);
    if (!take_token('{')) return invalid_json("it must be an object, in UTF-8");
    CHECK_OK(read_members(1));
    skip_blanks();
    if (at_ != text_.size()) return syntax_error();
    return std::move(facts_);
  }

 private:
  using Checked = std::expected<void, ApiError>;

  // Reads the rest of an object after its opening brace.
  Checked read_members(std::size_t depth) {
    if (take_token('}')) return {};
    do {
      CHECK_OK(read_member(depth));
    } while (take_token(','));
    if (!take_token('}')) return syntax_error();
    return {};
  }

  Checked read_member(std::size_t depth) {
    skip_blanks();
    const std::size_t key_start = at_;
    if (!skip_string()) return syntax_error();
    const std::string key = decode_string(since(key_start), kKnownKeyBytesMax);
    if (!take_token(':')) return syntax_error();
    // The engines make native requests of these parameters.
    const bool is_for_tokens = operation_ == Operation::kGenerateTokens;
    const bool has_members = (operation_ == Operation::kVertex && key == "parameters") ||
                             (is_for_tokens && key == "sampling_params");
    if (has_members && depth == 1 && take_token('{')) {
      CHECK_OK(read_members(2));
    } else {
      skip_blanks();
      const std::size_t start = at_;
      if (!skip_value(depth, holds_of(key, peek()))) return syntax_error();
      if (is_for_tokens && (key == "features" || key == "content_parts" || key == "extra_args"))
        facts_.names_caches |= since(start) != "null";
      CHECK_OK(depth == 1 ? note_member(key, start) : refuse_selector(key, since(start)));
    }
    if (visit_ != nullptr && depth == 1) (*visit_)(key, key_start, at_);
    return {};
  }

  // The member's value runs from `start` to at_.
  Checked note_member(std::string_view key, std::size_t start) {
    if (equals_ignoring_case(key, kModelKey)) return note_name(key, kModelKey, start, facts_.model);
    if (operation_ == Operation::kNative && equals_ignoring_case(key, kLoraPathKey)) {
      return note_name(key, kLoraPathKey, start, facts_.lora_path);
    }
    const std::string_view value = since(start);
    if (key == kUserKey && value.starts_with('"')) facts_.user = value;
    if (key == "stream") facts_.is_stream = is_true(value);
    if (key == "use_beam_search") facts_.is_beam_search |= is_true(value);
    if (key == kStreamOptionsKey) facts_.stream_options = value;
    if (key == "max_tokens" || key == "max_completion_tokens" || key == "max_output_tokens") {
      std::from_chars(value.data(), value.data() + value.size(), facts_.output_tokens_max);
    }
    if (is_control_member(key)) facts_.has_controls = true;
    note_prompt_member(key, value, facts_);
    if (operation_ == Operation::kResponses) {
      if (key == kPreviousResponseKey) {
        facts_.previous_response = response_id_at(start);
        facts_.names_response = !is_null_or_empty(value);
      }
      if (key == "background") facts_.is_background = is_true(value);
    }
    return refuse_selector(key, value);
  }

  Checked note_name(std::string_view key, std::string_view expected, std::size_t start,
                    std::optional<BodyField>& field) const {
    CHECK_OK(check_model_key(key, expected, field));
    const std::string_view value = since(start);
    field = BodyField{.offset = start, .size = value.size()};
    if (is_null_or_empty(value)) return {};
    if (!value.starts_with('"'))
      return invalid_model(fmt::format("`{}` must be a string.", expected));
    field->name = decode_string(value, kModelNameBytesMax);
    return check_model_name(field->name);
  }

  [[nodiscard]] std::optional<BodyField> response_id_at(std::size_t start) const {
    if (text_[start] != '"') return std::nullopt;
    std::string id = decode_string(since(start), kResponseIdBytesMax);
    if (id.empty() || id.size() > kResponseIdBytesMax ||
        find_invalid_utf8(id) != std::string_view::npos) {
      return std::nullopt;
    }
    return BodyField{std::move(id), start, at_ - start};
  }

  // SGLang's own request types also take its internal ID of an adapter.
  [[nodiscard]] Checked refuse_selector(std::string_view key, std::string_view value) const {
    if (is_null_or_empty(value)) return {};
    if (equals_ignoring_case(key, kLoraPathKey)) return unsupported_selector(kLoraPathKey);
    const bool reads_id = operation_ == Operation::kNative || operation_ == Operation::kVertex ||
                          operation_ == Operation::kClassify;
    if (reads_id && key == "lora_id") return unsupported_selector(key);
    return {};
  }

  // `depth` counts the containers around the value.
  bool skip_value(std::size_t depth, Holds holds) {
    skip_blanks();
    switch (peek()) {
      case '"':
        return skip_string();
      case '{':
        return skip_object(depth + 1, holds);
      case '[':
        return skip_array(depth + 1, holds == Holds::kOther ? holds : Holds::kPart);
      case 't':
        return skip_word("true");
      case 'f':
        return skip_word("false");
      case 'n':
        return skip_word("null");
      case 'N':
        return skip_word("NaN");
      default:
        return skip_number();
    }
  }

  bool enter(std::size_t depth) {
    is_too_deep_ = depth > kJsonDepthMax;
    if (!is_too_deep_) ++at_;
    return !is_too_deep_;
  }

  bool skip_array(std::size_t depth, Holds elements) {
    if (!enter(depth)) return false;
    if (take_token(']')) return true;
    do {
      if (!skip_value(depth, elements)) return false;
    } while (take_token(','));
    return take_token(']');
  }

  bool skip_object(std::size_t depth, Holds holds) {
    if (!enter(depth)) return false;
    if (take_token('}')) return true;
    PartSigns part;
    do {
      skip_blanks();
      const std::size_t key_start = at_;
      if (!skip_string()) return false;
      const std::string_view quoted = since(key_start);
      if (!take_token(':')) return false;
      skip_blanks();
      const std::size_t start = at_;
      const bool has_children = peek() == '[' || peek() == '{';
      if (!skip_value(depth, has_children ? holds_of(word_of(quoted), peek()) : Holds::kOther))
        return false;
      if (holds == Holds::kPart) note_part_member(quoted, since(start), part);
    } while (take_token(','));
    if (part.has_uuid && part.is_media) facts_.names_media = true;
    return take_token('}');
  }

  void note_part_member(std::string_view quoted, std::string_view value, PartSigns& part) {
    std::string_view word = word_of(quoted);
    if (word == "uuid" && value != "null") part.has_uuid = true;
    if (word == "type" && value.starts_with('"')) word = word_of(value);
    if (std::ranges::find(kMediaParts, word) != kMediaParts.end()) part.is_media = true;
  }

  // The start of a string's value, which is valid until the next call.
  std::string_view word_of(std::string_view quoted) {
    if (!quoted.contains('\\')) return quoted.substr(1, quoted.size() - 2);
    return word_ = decode_string(quoted, kKnownKeyBytesMax);
  }

  bool skip_string() {
    if (!take('"')) return false;
    for (;;) {
      if (peek() != '\\' && !is_non_ascii(peek())) {
        at_ = find_byte<ByteClass::kNonAscii>(text_, at_);
      }
      if (take('"')) return true;
      const std::size_t size = special_size();
      if (size == 0) return false;
      at_ += size;
    }
  }

  // Returns the size of the escape or multi-byte character at at_, or 0 for anything else.
  [[nodiscard]] std::size_t special_size() const {
    const std::string_view rest = text_.substr(at_);
    if (is_non_ascii(peek())) return first_code_point(rest).length;
    if (peek() != '\\' || rest.size() < 2) return 0;
    if (rest[1] == 'u') return unicode_escape(rest) ? 6 : 0;
    return rest[1] == 'n' || kEscapeLetters.contains(rest[1]) ? 2 : 0;
  }

  bool skip_number() {
    take('-');
    if (peek() == 'I') return skip_word("Infinity");
    if (!take('0') && !skip_digits()) return false;
    if (take('.') && !skip_digits()) return false;
    if (!take('e') && !take('E')) return true;
    if (!take('+')) take('-');
    return skip_digits();
  }

  bool skip_digits() {
    const std::size_t start = at_;
    while (is_digit(peek())) ++at_;
    return at_ > start;
  }

  bool skip_word(std::string_view word) {
    if (!text_.substr(at_).starts_with(word)) return false;
    at_ += word.size();
    return true;
  }

  void skip_blanks() {
    for (char c = peek(); c == ' ' || c == '\n' || c == '\r' || c == '\t'; c = peek()) ++at_;
  }

  bool take_token(char c) {
    skip_blanks();
    return take(c);
  }

  bool take(char c) {
    if (peek() != c) return false;
    ++at_;
    return true;
  }

  // NUL is valid nowhere in JSON, so it can stand for the end.
  [[nodiscard]] char peek() const { return at_ < text_.size() ? text_[at_] : '\0'; }

  static bool is_non_ascii(char c) { return static_cast<unsigned char>(c) >= 0x80; }

  [[nodiscard]] std::string_view since(std::size_t start) const {
    return text_.substr(start, at_ - start);
  }

  [[nodiscard]] std::unexpected<ApiError> syntax_error() const {
    if (is_too_deep_) {
      return invalid_json(fmt::format("it is nested more than {} levels deep", kJsonDepthMax));
    }
    if (at_ == text_.size()) return invalid_json("it ends too early");
    return invalid_json(fmt::format("syntax error or invalid UTF-8 at byte {}", at_));
  }

  static std::unexpected<ApiError> invalid_json(std::string_view cause) {
    return std::unexpected(
        ApiError{.code = "invalid_json",
                 .message = fmt::format("The request body is not valid JSON: {}.", cause)});
  }

  Operation operation_;
  std::string_view text_;
  const MemberVisit* visit_;
  RequestFacts facts_;
  std::string word_;
  std::size_t at_ = 0;
  bool is_too_deep_ = false;
};

}  // namespace

ScanResult scan_json(Operation operation, std::string_view body) {
  return JsonScanner(operation, body).scan();
}

void for_each_member(Operation operation, std::string_view body, const MemberVisit& visit) {
  const ScanResult scanned = JsonScanner(operation, body, &visit).scan();
  DYN_ASSERT(scanned);
}

// The engines' validation reads 1, "yes" and more as true, and refuses what is neither.
bool is_true(std::string_view value) {
  constexpr auto kFalse =
      std::to_array<std::string_view>({"false", "null", "0", "0.0", R"("")", R"("0")", R"("false")",
                                       R"("f")", R"("no")", R"("n")", R"("off")"});
  return std::ranges::none_of(
      kFalse, [value](std::string_view word) { return equals_ignoring_case(value, word); });
}

std::string decode_json_prefix(std::string_view quoted, std::size_t size_max) {
  return decode_string(quoted, size_max).substr(0, size_max);
}

}  // namespace dynamod::inference
