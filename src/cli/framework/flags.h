// Declares arguments that store their values in a struct of options. Each `target` outlives the
// command, and its value is the default. A returned reference lasts until the next declaration.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/log.h"
#include "cli/framework/command.h"

namespace dynamod::cli {

// "cache-dir" is DYNAMOD_CACHE_DIR.
[[nodiscard]] std::string environment_name(std::string_view flag);

// `name` is as in Argument. These have no environment variable.
Argument& add_option(Command& command, std::string name, StoreValue store, std::string help);
Argument& add_option(Command& command, std::string name, std::string& target, std::string help);
Argument& add_option(Command& command, std::string name, bool& target, std::string help);
Argument& add_option(Command& command, std::string name, double& target, std::string help);
Argument& add_option(Command& command, std::string name, Duration& target, std::string help);
// The given values replace the default.
Argument& add_option(Command& command, std::string name, std::vector<std::string>& target,
                     std::string help);

// Unless between() is called, the option accepts any value that `Integer` can hold.
template <std::integral Integer>
Argument& add_option(Command& command, std::string name, Integer& target, std::string help) {
  const auto store = [&target](const std::string& value) {
    target = static_cast<Integer>(std::stoll(value));
    return Result<>();
  };
  Argument& argument = add_option(command, std::move(name), store, std::move(help));
  argument.type = ValueType::kInteger;
  const auto most = std::min<std::uint64_t>(std::numeric_limits<Integer>::max(), INT64_MAX);
  return argument.between(std::numeric_limits<Integer>::min(), static_cast<std::int64_t>(most))
      .show_default(std::to_string(target));
}

// A switch that sets `target` to `value`.
template <class T>
Argument& add_choice_switch(Command& command, std::string name, T& target, T value,
                            std::string help) {
  const auto store = [&target, value](const std::string& text) {
    if (text == "true") target = value;
    return Result<>();
  };
  Argument& argument = add_option(command, std::move(name), store, std::move(help));
  argument.type = ValueType::kSwitch;
  return argument;
}

// Calls add_option() for the flag "--" + `flag`, and gives it its environment variable.
template <class Target>
Argument& add_flag(Command& command, const std::string& flag, Target&& target, std::string help) {
  return add_option(command, "--" + flag, std::forward<Target>(target), std::move(help))
      .from(environment_name(flag));
}

// A duration, or "0" or "0s" for none.
[[nodiscard]] Result<Duration> parse_delay(const std::string& text);
Argument& add_delay_flag(Command& command, const std::string& flag, Duration& target,
                         std::string help);
// Bytes, written as 500MB, 1.5GB or 2GiB.
[[nodiscard]] Result<std::uint64_t> parse_size(const std::string& text);
Argument& add_size_flag(Command& command, const std::string& flag, std::uint64_t& target,
                        std::string help);
Argument& add_log_level_flag(Command& command, LogLevel& target);

}  // namespace dynamod::cli
