#include "adapter/verify/chat_template.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/ascii.h"
#include "base/text/hash.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kMarkerBytesMax = 64;
constexpr std::size_t kHashDigits = 16;
// A template may print a role by its name or from the message.
constexpr auto kRoleWords =
    std::to_array<std::string_view>({"assistant", "system", "tool", "user"});

std::uint64_t number_of_digits(std::string_view digits) {
  std::uint64_t number = 0;
  std::from_chars(digits.begin(), digits.begin() + kHashDigits, number, 16);
  return number;
}

// The hashes are stored and sent to other agents, so they must not depend on the build.
std::uint64_t template_hash(std::string_view text) {
  return number_of_digits(sha256_hex(text));
}

// Removes a string literal from the start of `rest`, and returns its value.
std::string take_literal(std::string_view& rest) {
  std::string value;
  std::size_t at = 1;
  for (; at < rest.size() && rest[at] != rest.front(); ++at) {
    const bool is_escaped = rest[at] == '\\' && at + 1 < rest.size();
    if (is_escaped) ++at;
    value += is_escaped && std::string_view("nrt").contains(rest[at]) ? ' ' : rest[at];
  }
  rest.remove_prefix(std::min(at + 1, rest.size()));
  return value;
}

// Whether a literal after `code` is a key, an argument or compared, and so is not printed.
bool takes_operand(std::string_view code) {
  if (code.ends_with('[') || code.ends_with("==") || code.ends_with("!=")) return true;
  return code.size() > 1 && code.ends_with('(') && is_alphanumeric(code[code.size() - 2]);
}

// Removes a tag's content and its `end` from the start of `rest`. Returns the literals that it may
// print: those of an expression or an assignment.
std::string take_tag(std::string_view& rest, std::string_view end) {
  std::string code;  // It omits white space and the literals' values.
  std::string literals;
  while (!rest.empty() && !rest.starts_with(end)) {
    if (rest.front() == '\'' || rest.front() == '"') {
      const std::string literal = take_literal(rest);
      if (!takes_operand(code)) literals += literal + " ";
      code += '"';
      continue;
    }
    if (rest.front() != '-' && rest.front() != '+' && rest.front() > ' ') code += rest.front();
    rest.remove_prefix(1);
  }
  rest.remove_prefix(std::min(end.size(), rest.size()));
  const bool prints = end == "}}" || code.starts_with("set");
  return prints && !code.contains("raise_exception") ? literals : "";
}

// Returns all text that the template may print, with a space in place of each tag.
std::string printed_text(std::string_view rest) {
  std::string text;
  while (!rest.empty()) {
    if (rest.starts_with("{#")) {
      rest.remove_prefix(std::min(rest.find("#}", 2), rest.size() - 2) + 2);
    } else if (rest.starts_with("{{") || rest.starts_with("{%")) {
      const std::string_view end = rest[1] == '{' ? "}}" : "%}";
      rest.remove_prefix(2);
      text += " " + take_tag(rest, end);
    } else {
      text += rest.front();
      rest.remove_prefix(1);
    }
  }
  return text;
}

// Returns the marker at the start of `text`, or "".
std::string_view marker_at(std::string_view text) {
  if (!text.starts_with('<') && !text.starts_with('[')) return {};
  text = text.substr(0, kMarkerBytesMax);
  const bool is_angled = text.starts_with('<');
  const std::size_t end = is_angled ? text.find_first_of("<> \t\r\n", 1)
                                    : text.find_first_not_of("/_ABCDEFGHIJKLMNOPQRSTUVWXYZ", 1);
  const bool is_closed =
      end != std::string_view::npos && end > 1 && text[end] == (is_angled ? '>' : ']');
  return is_closed ? text.substr(0, end + 1) : "";
}

// Returns the word at the start of `text`, or else its first character.
std::string_view word_at(std::string_view text) {
  const auto is_in_word = [](char c) {
    return is_alphanumeric(c) || static_cast<unsigned char>(c) >= 0x80;
  };
  const auto size = std::ranges::find_if_not(text, is_in_word) - text.begin();
  return text.substr(0, std::max<std::size_t>(static_cast<std::size_t>(size), 1));
}

bool has_markers_of(const ChatTemplate& all, const ChatTemplate& some) {
  const auto covers = [](std::uint64_t a, std::uint64_t b) { return (a & b) == b; };
  return some.markers != ChatTemplate().markers &&
         std::ranges::equal(all.markers, some.markers, covers);
}

}  // namespace

std::optional<ChatTemplate> parse_chat_template(std::string_view text) {
  std::string source(trimmed(text));
  std::erase(source, '\r');
  if (source.empty()) return std::nullopt;
  ChatTemplate parsed{.source = template_hash(source)};
  const std::string printed = printed_text(source);
  std::set<std::string_view> words;
  for (std::string_view rest = printed; !rest.empty();) {
    const std::string_view marker = marker_at(rest);
    const std::string_view word = marker.empty() ? word_at(rest) : marker;
    rest.remove_prefix(word.size());
    if (trimmed(word).empty() || std::ranges::count(kRoleWords, word) > 0) continue;
    if (!words.insert(word).second || marker.empty()) continue;
    const std::uint64_t bit = template_hash(marker) % (64 * parsed.markers.size());
    parsed.markers.at(bit / 64) |= std::uint64_t{1} << (bit % 64);
  }
  parsed.wording = template_hash(fmt::format("{}", fmt::join(words, " ")));
  return parsed;
}

TemplateDifference compare_templates(const ChatTemplate& a, const ChatTemplate& b) {
  if (a.source == b.source) return TemplateDifference::kNone;
  if (a.wording == b.wording) return TemplateDifference::kCode;
  return has_markers_of(a, b) || has_markers_of(b, a) ? TemplateDifference::kWording
                                                      : TemplateDifference::kFormat;
}

std::string encode_template(const std::optional<ChatTemplate>& chat_template) {
  if (!chat_template) return "";
  return fmt::format("{:016x}{:016x}{:016x}", chat_template->source, chat_template->wording,
                     fmt::join(chat_template->markers, ""));
}

std::optional<ChatTemplate> decode_template(std::string_view text) {
  ChatTemplate decoded;
  if (text.size() != kHashDigits * (2 + decoded.markers.size()) ||
      text.find_first_not_of("0123456789abcdef") != std::string_view::npos)
    return std::nullopt;
  const auto next = [&text] {
    const std::uint64_t number = number_of_digits(text);
    text.remove_prefix(kHashDigits);
    return number;
  };
  decoded.source = next();
  decoded.wording = next();
  std::ranges::generate(decoded.markers, next);
  return decoded;
}

}  // namespace dynamod::adapter
