// A line is a comment, a continuation if it is indented deeper than its key, a header, or a key.
#include "adapter/sources/aws/config_file.h"

#include <algorithm>
#include <utility>

#include "base/text/ascii.h"

namespace dynamod::adapter {

namespace {

constexpr std::string_view kInheritedSection = "DEFAULT";

// Each `read` function returns false for a line that botocore refuses.
class ConfigReader {
 public:
  explicit ConfigReader(ConfigFile& file) : file_(file) {}

  bool read_line(std::string_view raw) {
    const std::string_view line = base::trimmed(raw);
    if (line.empty() || line.starts_with('#') || line.starts_with(';')) return true;
    const std::size_t indent = raw.find(line.front());
    if (value_ != nullptr && indent > key_indent_) return read_continuation(line);
    key_indent_ = indent;
    value_ = nullptr;
    return line.starts_with('[') ? read_header(line) : read_key(line);
  }

 private:
  bool read_header(std::string_view line) {
    const auto end = line.rfind(']');
    const auto [section, is_new] = file_.sections.try_emplace(std::string(line.substr(1, end - 1)));
    section_ = &section->second;
    return end != std::string_view::npos && (is_new || section->first == kInheritedSection);
  }

  bool read_key(std::string_view line) {
    const auto delimiter = line.find_first_of("=:");
    if (section_ == nullptr || delimiter == std::string_view::npos || delimiter == 0) return false;
    const auto [entry, is_new] = section_->insert_or_assign(
        lower(base::trimmed(line.substr(0, delimiter))),
        ConfigValue{std::string(base::trimmed(line.substr(delimiter + 1)))});
    value_ = &entry->second;
    return is_new;
  }

  bool read_continuation(std::string_view line) {
    if (!value_->text.empty()) return true;
    const auto equals = line.find('=');
    if (equals == std::string_view::npos) return false;
    value_->nested[std::string(base::trimmed(line.substr(0, equals)))] =
        base::trimmed(line.substr(equals + 1));
    return true;
  }

  ConfigFile& file_;
  ConfigSection* section_ = nullptr;
  ConfigValue* value_ = nullptr;  // Points to the value of the last key.
  std::size_t key_indent_ = 0;
};

}  // namespace

ConfigFile parse_config_file(std::string_view text) {
  ConfigFile file;
  ConfigReader reader(file);
  for (std::size_t number = 1; !text.empty(); ++number) {
    const auto end = std::min(text.find_first_of("\r\n"), text.size());
    if (!reader.read_line(text.substr(0, end)) && file.first_bad_line == 0) {
      file.first_bad_line = number;
    }
    const std::size_t line_break = text.substr(end).starts_with("\r\n") ? 2 : 1;
    text.remove_prefix(std::min(end + line_break, text.size()));
  }
  return file;
}

std::optional<ConfigSection> ConfigFile::find(std::string_view header) const {
  const auto found = sections.find(header);
  if (found == sections.end()) return std::nullopt;
  ConfigSection section = found->second;
  if (const auto inherited = sections.find(kInheritedSection); inherited != sections.end()) {
    section.insert(inherited->second.begin(), inherited->second.end());
  }
  return section;
}

std::optional<ConfigSection> ConfigFile::find(std::string_view kind, std::string_view name) const {
  for (const auto& [header, section] : sections) {
    if (!header.starts_with(kind)) continue;
    const auto words = split_shell_words(header);
    if (words && words->size() == 2 && words->back() == name) return find(header);
  }
  return std::nullopt;
}

std::string value_of(const ConfigSection& section, std::string_view key) {
  const auto found = section.find(key);
  return found == section.end() ? "" : found->second.text;
}

std::string value_of(const ConfigSection& section, std::string_view key,
                     std::string_view nested_key) {
  const auto found = section.find(key);
  if (found == section.end()) return "";
  const auto nested = found->second.nested.find(nested_key);
  return nested == found->second.nested.end() ? "" : nested->second;
}

std::optional<std::vector<std::string>> split_shell_words(std::string_view text) {
  std::vector<std::string> words;
  bool is_in_word = false;
  char quote = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (quote == 0 && (c == ' ' || c == '\t')) {
      is_in_word = false;
      continue;
    }
    if (!std::exchange(is_in_word, true)) words.emplace_back();
    if (c == '\\' && quote != '\'') {
      if (++i == text.size()) return std::nullopt;
      // Inside double quotes, a backslash escapes only a quote or a backslash.
      if (quote == '"' && text[i] != '"' && text[i] != '\\') words.back() += c;
      words.back() += text[i];
    } else if (quote == 0 && (c == '"' || c == '\'')) {
      quote = c;
    } else if (quote != 0 && c == quote) {
      quote = 0;
    } else {
      words.back() += c;
    }
  }
  if (quote != 0) return std::nullopt;
  return words;
}

}  // namespace dynamod::adapter
