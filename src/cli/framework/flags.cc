// One conversion for each type of target.
#include "cli/framework/flags.h"

#include <cctype>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <memory>

#include <fmt/format.h>

#include "base/text/ascii.h"

namespace dynamod::cli {

namespace {

std::string default_duration_text(Duration duration) {
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
  return ms % 1000 == 0 ? std::to_string(ms / 1000) + "s" : std::to_string(ms) + "ms";
}

// 0 for an unknown unit.
double bytes_of_unit(std::string unit) {
  if (unit.ends_with('b')) unit.pop_back();
  if (unit.empty()) return 1;
  const std::size_t power = std::string_view("kmgtpe").find(unit.front());
  if (power == std::string_view::npos || (unit.size() > 1 && unit.substr(1) != "i")) return 0;
  return std::pow(unit.size() > 1 ? 1024 : 1000, power + 1);
}

}  // namespace

std::string environment_name(std::string_view flag) {
  std::string name = "DYNAMOD_";
  for (const char c : flag)
    name += c == '-' ? '_' : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return name;
}

Argument& add_option(Command& command, std::string name, StoreValue store, std::string help) {
  return command.arguments.emplace_back(
      Argument{.name = std::move(name), .help = std::move(help), .store = std::move(store)});
}

Argument& add_option(Command& command, std::string name, std::string& target, std::string help) {
  const auto store = [&target](const std::string& value) {
    target = value;
    return Result<>();
  };
  return add_option(command, std::move(name), store, std::move(help)).show_default(target);
}

Argument& add_option(Command& command, std::string name, bool& target, std::string help) {
  const auto store = [&target](const std::string& value) {
    target = value == "true";
    return Result<>();
  };
  Argument& argument = add_option(command, std::move(name), store, std::move(help));
  argument.type = ValueType::kSwitch;
  return argument;
}

Argument& add_option(Command& command, std::string name, double& target, std::string help) {
  const auto store = [&target](const std::string& value) {
    target = std::strtod(value.c_str(), nullptr);
    return Result<>();
  };
  Argument& argument = add_option(command, std::move(name), store, std::move(help));
  argument.type = ValueType::kNumber;
  return argument.show_default(fmt::format("{}", target));
}

Argument& add_option(Command& command, std::string name, Duration& target, std::string help) {
  const auto store = [&target](const std::string& value) -> Result<> {
    TRY(target, parse_duration(value));
    return {};
  };
  return add_option(command, std::move(name), store, std::move(help))
      .show_default(default_duration_text(target));
}

Argument& add_option(Command& command, std::string name, std::vector<std::string>& target,
                     std::string help) {
  const auto store = [&target, is_first = std::make_shared<bool>(true)](const std::string& value) {
    if (std::exchange(*is_first, false)) target.clear();
    target.push_back(value);
    return Result<>();
  };
  Argument& argument = add_option(command, std::move(name), store, std::move(help));
  argument.repeats = Repeats::kYes;
  return argument;
}

Result<Duration> parse_delay(const std::string& text) {
  return text == "0" || text == "0s" ? Duration::zero() : parse_duration(text);
}

Argument& add_delay_flag(Command& command, const std::string& flag, Duration& target,
                         std::string help) {
  const auto store = [&target](const std::string& value) -> Result<> {
    TRY(target, parse_delay(value));
    return {};
  };
  return add_flag(command, flag, store, std::move(help))
      .show_default(default_duration_text(target));
}

Result<std::uint64_t> parse_size(const std::string& text) {
  constexpr double kBytesMax = 1e18;
  double number = 0;
  const auto [rest, error] =
      std::from_chars(text.data(), text.data() + text.size(), number, std::chars_format::fixed);
  const double unit = bytes_of_unit(lower(trimmed(rest)));
  const double bytes = number * unit;
  if (error == std::errc() && unit > 0 && bytes >= 0 && bytes <= kBytesMax)
    return static_cast<std::uint64_t>(std::llround(bytes));
  return fail(Error::Kind::kInvalid,
              fmt::format("{:?} is no size: write it as 500MB, 1.5GB or 2GiB", text));
}

Argument& add_size_flag(Command& command, const std::string& flag, std::uint64_t& target,
                        std::string help) {
  const auto store = [&target](const std::string& value) -> Result<> {
    TRY(target, parse_size(value));
    return {};
  };
  return add_flag(command, flag, store, std::move(help)).show_default(std::to_string(target));
}

Argument& add_log_level_flag(Command& command, LogLevel& target) {
  const auto store = [&target](const std::string& value) -> Result<> {
    TRY(target, parse_log_level(value));
    return {};
  };
  return add_flag(command, "log-level", store, "debug, info, warning or error")
      .show_default(std::string(to_string(target)));
}

}  // namespace dynamod::cli
