// The tables cover the APIs of vLLM, SGLang, OpenAI, Anthropic, Cohere and Ollama.
#include "protocol/inference/media_members.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>

#include "protocol/placement/prompt.h"

namespace dynamod::inference {

namespace {

// A shorter string without a data URL's prefix may be an ID or a word.
constexpr std::size_t kWordBytesMax = 256;
constexpr std::size_t kDataUrlPrefixBytesMax = 256;

struct EncodedMember {
  std::string_view key;
  std::optional<std::string_view> parent_key = std::nullopt;  // absent: any
  std::optional<std::string_view> type = std::nullopt;        // absent: any
  // It is no image, so a short one must not count as more than its length.
  bool is_opaque = false;
};

constexpr auto kEncodedMembers = std::to_array<EncodedMember>({
    {"image_url"},
    {"audio_url"},
    {"video_url"},
    {"file_url"},
    {"url"},
    {"image"},
    {"images"},
    {"audio"},
    {"video"},
    {"image_data"},
    {"audio_data"},
    {"video_data"},
    {"file_data"},
    {.key = "data", .parent_key = "input_audio"},
    {.key = "data", .parent_key = "audio"},
    // A source of the type `text` is a plain document. The default is base64.
    {.key = "data", .parent_key = "source", .type = ""},
    {.key = "data", .type = "base64"},
    {.key = "data", .type = "image"},
    {.key = "data", .type = "audio"},
    {.key = "data", .type = "input_audio"},
    {.key = "data", .type = "prompt_embeds"},
    {.key = "data", .type = "redacted_thinking"},
    {.key = "result", .type = "image_generation_call"},
    {.key = "signature", .type = "thinking", .is_opaque = true},
    // vLLM reads this member as text in a part of the type `encrypted_content`. SGLang's own value
    // is the reasoning, compressed; it stays text because of a dot in its prefix.
    {.key = "encrypted_content", .type = "reasoning", .is_opaque = true},
    {.key = "encrypted_content", .type = "compaction", .is_opaque = true},
    {.key = "encrypted_content", .type = "web_search_result", .is_opaque = true},
    {.key = "encrypted_stdout", .type = "encrypted_code_execution_result", .is_opaque = true},
});

constexpr auto kPartKeys = std::to_array<std::string_view>(
    {"content", "output", "outputs", "reasoning", "reasoning_content", "source", "image_url",
     "audio_url", "video_url", "input_audio", "audio", "file"});

// JSON encoders escape some of base64's characters, and MIME breaks its lines.
constexpr auto kBase64Escapes = std::to_array<std::string_view>(
    {"\\/", "\\n", "\\r", "\\u002B", "\\u002b", "\\u003D", "\\u003d", "\\u002F", "\\u002f"});

// Commas separate the frames of a video. The loop has no early exit, so that it is vectorised.
bool has_only_base64(std::string_view text) {
  unsigned char has_other = 0;
  for (const char c : text) {
    const bool is_letter = static_cast<unsigned char>((c | 0x20) - 'a') < 26;
    const bool is_digit_or_sign = static_cast<unsigned char>(c - '+') <= '9' - '+' && c != '.';
    has_other |=
        static_cast<unsigned char>(!is_letter && !is_digit_or_sign && c != '=' && c != '_');
  }
  return has_other == 0;
}

// The size of "data:image/png;base64,", or 0 if `text` does not start like that.
std::size_t data_url_prefix_size(std::string_view text) {
  constexpr std::string_view kEnd = ";base64,";
  if (!text.starts_with("data:")) return 0;
  const std::size_t end = text.substr(0, kDataUrlPrefixBytesMax).find(kEnd);
  return end == std::string_view::npos ? 0 : end + kEnd.size();
}

bool is_media_url_key(std::string_view key) {
  return key == "image_url" || key == "audio_url" || key == "video_url";
}

}  // namespace

bool holds_part(std::string_view key) {
  return std::ranges::find(kPartKeys, key) != kPartKeys.end();
}

bool holds_tensors(std::string_view key) {
  return key == "image_embeds" || key == "audio_embeds" || key == "video_embeds";
}

bool is_encoded(std::string_view text) {
  text.remove_prefix(data_url_prefix_size(text));
  for (;;) {
    const std::string_view plain = text.substr(0, text.find('\\'));
    if (!has_only_base64(plain)) return false;
    text.remove_prefix(plain.size());
    if (text.empty()) return true;
    const auto* escape = std::ranges::find_if(
        kBase64Escapes, [text](std::string_view known) { return text.starts_with(known); });
    if (escape == kBase64Escapes.end()) return false;
    text.remove_prefix(escape->size());
  }
}

bool is_media(const PartString& string, const std::function<std::string_view()>& object_type) {
  const bool fits_in_medium = string.text.size() <= placement::kMediaBytes;
  if (fits_in_medium && is_media_url_key(string.key == "url" ? string.parent_key : string.key))
    return true;
  if (string.text.size() <= kWordBytesMax && data_url_prefix_size(string.text) == 0) return false;
  const auto matches = [&](const EncodedMember& member) {
    return member.key == string.key && !(member.is_opaque && fits_in_medium) &&
           (!member.parent_key || member.parent_key == string.parent_key) &&
           (!member.type || member.type == object_type());
  };
  return std::ranges::any_of(kEncodedMembers, matches) && is_encoded(string.text);
}

}  // namespace dynamod::inference
