// Compares the chat template that an adapter was saved with to its base model's, which engines use
// for all adapters. Pure; template_files.h finds the templates.
//
// Trainers save a copy of the template, and many rewrite it without changing the prompts: TRL adds
// tags for the loss mask, and Unsloth repairs the code for tools. So a template is not rendered or
// compared as text, but reduced to hashes of the text that it can print.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace dynamod::adapter {

struct ChatTemplate {
  std::uint64_t source = 0;  // It hashes the text without line ends and surrounding space.
  // It hashes the set of words, punctuation and markers that the template prints.
  std::uint64_t wording = 0;
  // This is a Bloom filter of its markers, such as <|im_start|> and [INST].
  std::array<std::uint64_t, 4> markers = {};

  friend bool operator==(const ChatTemplate&, const ChatTemplate&) = default;
};

// Takes any text as Jinja. Returns nothing for one that is blank.
[[nodiscard]] std::optional<ChatTemplate> parse_chat_template(std::string_view text);

enum class TemplateDifference : std::uint8_t {
  kNone,
  kCode,     // both print the same words, perhaps under other conditions
  kWording,  // one has all markers of the other, but its own text, such as a system prompt
  kFormat,   // they mark the turns differently
};

[[nodiscard]] TemplateDifference compare_templates(const ChatTemplate& a, const ChatTemplate& b);

// The stored form has 96 hexadecimal digits. Any other text decodes to nothing.
[[nodiscard]] std::string encode_template(const std::optional<ChatTemplate>& chat_template);
[[nodiscard]] std::optional<ChatTemplate> decode_template(std::string_view text);

}  // namespace dynamod::adapter
