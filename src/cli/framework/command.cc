// Validates and converts values.
#include "cli/framework/command.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdlib>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/ascii.h"

namespace dynamod::cli {

namespace {

std::optional<std::int64_t> read_integer(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  const bool is_hex = text.starts_with("0x");
  if (is_hex) text.remove_prefix(2);
  std::int64_t value = 0;
  const char* last = text.data() + text.size();
  const auto [end, error] = std::from_chars(text.data(), last, value, is_hex ? 16 : 10);
  return error == std::errc() && end == last ? std::optional(value) : std::nullopt;
}

Result<std::string> switch_value(const std::string& text) {
  constexpr std::array kOn{"true", "on", "yes", "enable", "t", "y", "+"};
  constexpr std::array kOff{"false", "off", "no", "disable", "f", "n", "-"};
  const std::string word = lower(text);
  if (std::ranges::find(kOn, word) != kOn.end()) return "true";
  if (std::ranges::find(kOff, word) != kOff.end()) return "false";
  if (const auto count = read_integer(text)) return *count > 0 ? "true" : "false";
  return fail(Error::Kind::kInvalid, "must be true or false");
}

std::unexpected<Error> out_of_range(const Argument& argument, const std::string& text,
                                    std::string_view noun) {
  return fail(Error::Kind::kInvalid, fmt::format("{:?} is not {} from {} to {}", text, noun,
                                                 argument.minimum, argument.maximum));
}

Result<std::string> integer_value(const Argument& argument, const std::string& text) {
  // Manifests pass unset variables to the flags of servers, where 0 means "not set".
  const auto value = text.empty() && argument.store ? 0 : read_integer(text);
  if (value && *value >= argument.minimum && *value <= argument.maximum)
    return std::to_string(*value);
  return out_of_range(argument, text, "an integer");
}

Result<std::string> number_value(const Argument& argument, const std::string& text) {
  char* end = nullptr;
  const double value = std::strtod(text.c_str(), &end);
  if (!text.empty() && *end == '\0' && value >= static_cast<double>(argument.minimum) &&
      value <= static_cast<double>(argument.maximum))
    return text;
  return out_of_range(argument, text, "a number");
}

}  // namespace

Result<std::string> valid_value(const Argument& argument, const std::string& text) {
  if (!argument.choices.empty() && std::ranges::count(argument.choices, text) == 0) {
    return fail(Error::Kind::kInvalid,
                fmt::format("{:?} is not one of {}", text, fmt::join(argument.choices, ", ")));
  }
  switch (argument.type) {
    case ValueType::kText:
      if (text.empty() && argument.required && !argument.store)
        return fail(Error::Kind::kInvalid, "must not be empty");
      return text;
    case ValueType::kSwitch:
    case ValueType::kBoolean:
      return switch_value(text);
    case ValueType::kInteger:
      return integer_value(argument, text);
    case ValueType::kNumber:
      return number_value(argument, text);
    case ValueType::kDuration:
      CHECK_OK(parse_duration(text));
      return text;
  }
  return text;
}

Argument& Argument::require() {
  required = true;
  return *this;
}

Argument& Argument::one_of(std::vector<std::string> values) {
  choices = std::move(values);
  return *this;
}

Argument& Argument::between(std::int64_t least, std::int64_t most) {
  minimum = least;
  maximum = most;
  return *this;
}

Argument& Argument::from(std::string variable_name) {
  variable = std::move(variable_name);
  return *this;
}

Argument& Argument::show_default(std::string text) {
  fallback = std::move(text);
  return *this;
}

Argument& Argument::with_commas() {
  repeats = Repeats::kWithCommas;
  return *this;
}

Argument& Argument::needs(std::string flag) {
  needed = std::move(flag);
  return *this;
}

Argument& Argument::excludes(std::string flag) {
  refused = std::move(flag);
  return *this;
}

Argument& Argument::then(std::function<void()> action) {
  store = [first = std::move(store), action = std::move(action)](const std::string& value) {
    Result<> stored = first(value);
    if (stored) action();
    return stored;
  };
  return *this;
}

Argument& Command::argument(const std::string& key) {
  const auto found = std::ranges::find(arguments, key, &Argument::key);
  DYN_ASSERT(found != arguments.end());
  return *found;
}

std::vector<std::string> Arguments::list(const std::string& name) const {
  const auto found = values.find(name);
  return found == values.end() ? std::vector<std::string>() : found->second;
}

std::string Arguments::text(const std::string& name) const {
  const auto found = values.find(name);
  return found == values.end() || found->second.empty() ? "" : found->second.back();
}

bool Arguments::is_on(const std::string& name) const {
  return text(name) == "true";
}

std::int64_t Arguments::integer(const std::string& name) const {
  return read_integer(text(name)).value_or(0);
}

double Arguments::number(const std::string& name) const {
  return std::strtod(text(name).c_str(), nullptr);
}

Duration Arguments::duration(const std::string& name) const {
  return parse_duration(text(name)).value_or(Duration::zero());
}

}  // namespace dynamod::cli
