// The syntax of ~/.aws/config and ~/.aws/credentials, as botocore reads it with Python's
// configparser. Pure.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace dynamod::adapter {

struct ConfigValue {
  std::string text = {};
  // The indented "name = value" lines below a key without text, such as `s3 =`.
  std::map<std::string, std::string, std::less<>> nested = {};

  friend bool operator==(const ConfigValue&, const ConfigValue&) = default;
};

// Keys are in lower case.
using ConfigSection = std::map<std::string, ConfigValue, std::less<>>;

struct ConfigFile {
  // The key is the text between the brackets.
  std::map<std::string, ConfigSection, std::less<>> sections = {};
  // The first line that botocore would refuse, counted from 1; 0 if there is none.
  std::size_t first_bad_line = 0;

  // The section `[header]` with the keys that it inherits from `[DEFAULT]`.
  [[nodiscard]] std::optional<ConfigSection> find(std::string_view header) const;
  // Finds the section `[kind name]` in the same way. The name may be quoted.
  [[nodiscard]] std::optional<ConfigSection> find(std::string_view kind,
                                                  std::string_view name) const;
};

// Accepts any text: a line that botocore would refuse is skipped, and a repeated section or key
// adds to or replaces the earlier one. A value is its first line.
[[nodiscard]] ConfigFile parse_config_file(std::string_view text);

// "" if the key is absent.
[[nodiscard]] std::string value_of(const ConfigSection& section, std::string_view key);
[[nodiscard]] std::string value_of(const ConfigSection& section, std::string_view key,
                                   std::string_view nested_key);

// Splits at blanks, with a POSIX shell's quotes and backslashes and no expansion. Nothing if a
// quote is not closed.
[[nodiscard]] std::optional<std::vector<std::string>> split_shell_words(std::string_view text);

}  // namespace dynamod::adapter
