// Normalizes the text first, and then reads it as a JSON stream or as YAML.
#include "base/document/manifest_text.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/document/yaml_lenient.h"
#include "base/text/ascii.h"
#include "base/text/utf8.h"

namespace dynamod::base {

namespace {

constexpr std::string_view kUtf8Bom = "\xEF\xBB\xBF";
constexpr std::size_t kValuesMax = 4'000'000;  // It limits one file, with aliases expanded.
constexpr std::size_t kDuplicatesNamedMax = 10;

std::size_t line_at(std::string_view text, std::size_t offset) {
  return 1 + static_cast<std::size_t>(std::ranges::count(text.substr(0, offset), '\n'));
}

// Removes the first line from `text` and returns it, with its line feed.
std::string_view take_line(std::string_view& text) {
  const std::string_view line = text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1);
  text.remove_prefix(line.size());
  return line;
}

// `bytes` start with a byte order mark. An unpaired surrogate becomes U+FFFD.
std::string utf8_from_utf16(std::string_view bytes) {
  const std::size_t high_byte = bytes.front() == '\xFE' ? 0 : 1;
  const auto unit = [&](std::size_t at) -> char32_t {
    if (at + 1 >= bytes.size()) return 0;
    return static_cast<unsigned char>(bytes[at + high_byte]) * 256U +
           static_cast<unsigned char>(bytes[at + 1 - high_byte]);
  };
  std::string text;
  for (std::size_t at = 0; at + 1 < bytes.size(); at += 2) {
    char32_t point = unit(at);
    if ((point & 0xFC00U) == 0xD800 && (unit(at + 2) & 0xFC00U) == 0xDC00) {
      at += 2;
      point = 0x10000 + (point - 0xD800) * 0x400 + (unit(at) - 0xDC00);
    }
    append_utf8(text, (point & ~0x7FFU) == 0xD800 ? U'\uFFFD' : point);
  }
  return text;
}

// Files that were joined with `cat` have a byte order mark at the start of each part.
std::string with_plain_lines(std::string_view text) {
  std::string plain;
  while (!text.empty()) {
    const bool may_start_a_file = plain.empty() || plain.back() == '\n';
    if (may_start_a_file && text.starts_with(kUtf8Bom)) {
      text.remove_prefix(kUtf8Bom.size());
      continue;
    }
    if (!text.starts_with("\r\n")) plain += text.front() == '\r' ? '\n' : text.front();
    text.remove_prefix(1);
  }
  return plain;
}

Result<std::string> normalize(std::string_view bytes, std::vector<std::string>& warnings) {
  const std::string text = decode_text_file(bytes);
  if (const std::size_t zero = text.find('\0'); zero != std::string::npos) {
    return fail(Error::Kind::kInvalid,
                fmt::format("line {} has a NUL byte, so the file is binary, UTF-32, or UTF-16 "
                            "without a byte order mark: save it as UTF-8",
                            line_at(text, zero)));
  }
  const std::size_t invalid = find_invalid_utf8(text);
  if (invalid == std::string::npos) return text;
  warnings.push_back(fmt::format(
      "line {} is not valid UTF-8, and such bytes were replaced: save the file as UTF-8",
      line_at(text, invalid)));
  return replace_invalid_utf8(text);
}

// The length of the JSON object at the start of `text`, or all of `text` if it is not closed.
std::size_t json_object_length(std::string_view text) {
  std::size_t depth = 0;
  bool in_string = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"') in_string = !in_string;
    if (in_string && c == '\\') ++at;
    if (!in_string && c == '{') ++depth;
    if (!in_string && c == '}' && --depth == 0) return at + 1;
  }
  return text.size();
}

Result<LenientYaml> decode_json_stream(std::string_view text) {
  constexpr std::string_view kBlank = " \t\n";
  LenientYaml stream;
  for (std::size_t at = text.find_first_not_of(kBlank); at != std::string_view::npos;
       at = text.find_first_not_of(kBlank, at)) {
    const std::string_view rest = text.substr(at);
    if (rest.starts_with("---\n") || rest.starts_with(kUtf8Bom)) {
      at += 3;
      continue;
    }
    const std::size_t length = rest.starts_with('{') ? json_object_length(rest) : rest.size();
    auto object = decode_json_strict(rest.substr(0, length), {.size_bytes_max = length});
    if (!object) {
      return std::unexpected(std::move(object).error().within(
          fmt::format("the JSON that starts on line {}", line_at(text, at))));
    }
    if (!object->value.is_null()) stream.documents.push_back(std::move(object->value));
    for (const std::string& path : object->duplicates)
      stream.duplicates.push_back('"' + path + '"');
    at += length;
  }
  return stream;
}

bool is_block_entry(std::string_view content) {
  const std::string_view word = content.substr(0, content.find(' '));
  return word == "-" || word.ends_with(':');
}

bool starts_block_scalar(std::string_view content) {
  content = trimmed(content.substr(0, content.find(" #")));
  const std::string_view word = content.substr(content.rfind(' ') + 1);
  return (word.starts_with('|') || word.starts_with('>')) &&
         word.find_first_not_of("+-123456789", 1) == std::string_view::npos;
}

// yaml-cpp reads some lines that are indented with a tab as if they had no indentation, which moves
// their keys to another object. Tabs are legal in block scalars and inside brackets.
Result<> check_indentation(std::string_view text) {
  // The indentation of the line that started a block scalar.
  std::optional<std::size_t> scalar_indent;
  std::ptrdiff_t open_brackets = 0;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = take_line(text);
    const std::string_view content = trimmed(line);
    const std::size_t spaces = line.find_first_not_of(' ');
    if (content.empty() || content.starts_with('#')) continue;
    if (scalar_indent && spaces > *scalar_indent) continue;
    if (line[spaces] == '\t' && open_brackets <= 0 && is_block_entry(content)) {
      return fail(Error::Kind::kInvalid,
                  fmt::format("line {} is indented with a tab: YAML allows only spaces", number));
    }
    scalar_indent = starts_block_scalar(content) ? std::optional(spaces) : std::nullopt;
    open_brackets += std::ranges::count_if(content, [](char c) { return c == '{' || c == '['; }) -
                     std::ranges::count_if(content, [](char c) { return c == '}' || c == ']'; });
  }
  return {};
}

// Returns advice for text that does not parse, or "". The parser's own message rarely names these
// causes.
std::string likely_cause(std::string_view text) {
  if (text.contains("{{") && text.contains(".Values"))
    return ". For a Helm chart: pass the output of helm template CHART with -f -";
  if (trimmed(text).starts_with("```")) return ". Remove the Markdown fence (```) around the text";
  if (trimmed(text).starts_with("//") || trimmed(text).starts_with("/*"))
    return ". Remove the comment at the start: YAML comments start with #, and JSON has none";
  if (const std::size_t at = text.find("\u00A0"); at != std::string_view::npos)
    return fmt::format(". Line {} has a no-break space: make it a plain one", line_at(text, at));
  return "";
}

Result<LenientYaml> decode_yaml_documents(std::string_view text) {
  CHECK_OK(check_indentation(text));
  auto stream =
      decode_yaml_stream_lenient(text, {.size_bytes_max = text.size(), .nodes_max = kValuesMax});
  if (!stream) stream.error().message += likely_cause(text);
  return stream;
}

// Text that starts with a brace may be JSON or YAML's flow style.
Result<LenientYaml> decode_documents(std::string_view text) {
  const std::string_view content = trimmed(text);
  if (content.starts_with('<')) {
    return fail(Error::Kind::kInvalid,
                "this is a web page or XML, not YAML or JSON: use the address of the raw file");
  }
  if (!content.starts_with('{')) return decode_yaml_documents(text);
  auto as_json = decode_json_stream(text);
  if (as_json) return as_json;
  auto as_yaml = decode_yaml_documents(text);
  if (as_yaml || !trimmed(content.substr(1)).starts_with('"') || text.contains("\n---"))
    return as_yaml;
  return as_json;
}

}  // namespace

std::string decode_text_file(std::string_view bytes) {
  const bool is_utf16 = bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF");
  return is_utf16 ? with_plain_lines(utf8_from_utf16(bytes)) : with_plain_lines(bytes);
}

Result<ManifestDocuments> decode_manifest_text(std::string_view bytes) {
  ManifestDocuments decoded;
  TRY(const std::string text, normalize(bytes, decoded.warnings));
  TRY(LenientYaml stream, decode_documents(text));
  decoded.documents = std::move(stream.documents);
  stream.duplicates.resize(std::min(stream.duplicates.size(), kDuplicatesNamedMax));
  for (const std::string& duplicate : stream.duplicates)
    decoded.warnings.push_back("duplicate key " + duplicate + ": the last value is used");
  return decoded;
}

}  // namespace dynamod::base
