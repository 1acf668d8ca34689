// How every command declares itself. Parsing, help, the manual and completion are derived from the
// declaration.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/text/duration.h"

namespace dynamod::cli {

inline constexpr int kExitFailed = 1;
inline constexpr int kExitWrongUsage = 2;

enum class ValueType : std::uint8_t {
  kText,
  kSwitch,    // --wait, --wait=false
  kBoolean,   // It is like kSwitch, and also accepts --wait false.
  kInteger,   // The value lies between `minimum` and `maximum`.
  kNumber,    // It is like kInteger, but may have a fraction.
  kDuration,  // "90s"
};

enum class Repeats : std::uint8_t {
  kNo,          // the last value counts
  kEachFlag,    // one value for each time that the flag is given
  kYes,         // A flag may repeat, and takes all words up to the next flag.
  kWithCommas,  // A flag may repeat, and one value may hold several, separated by commas.
  kAfterDashes  // a positional argument that takes all words after "--"
};

// What the shell offers for a value, besides its choices.
enum class Completes : std::uint8_t {
  kNothing,
  kFiles,
  kModels,
  kBaseModels,
  kSecrets,
  kNamespaces,
  kContexts
};

// Takes one valid value. An error is wrong usage.
using StoreValue = std::function<Result<>(const std::string& value)>;

struct Argument {
  std::string name = {};  // "NAME" is positional; "--base" and "-f,--filename" are flags
  std::string help = {};  // "" hides it
  ValueType type = ValueType::kText;
  bool required = false;
  std::string fallback = {};  // the default, as the user would type it; `store` does not get it
  std::vector<std::string> choices = {};
  std::int64_t minimum = 0;
  std::int64_t maximum = INT32_MAX;
  Completes completes = Completes::kNothing;
  // If it is set, a value needs "=" before it, and the bare flag means this.
  std::string implied = {};
  std::string variable = {};  // an environment variable that the flag overrides
  Repeats repeats = Repeats::kNo;
  bool is_shared = false;    // the commands below accept it too
  std::string needed = {};   // a flag that must be given with it
  std::string refused = {};  // a flag that must not
  StoreValue store = {};

  // "--filename": its name in Arguments and in messages.
  [[nodiscard]] std::string key() const { return name.substr(name.find(',') + 1); }

  [[nodiscard]] bool is_flag() const { return name.starts_with('-'); }

  // Whether the word after the flag is its value.
  [[nodiscard]] bool takes_value() const { return type != ValueType::kSwitch && implied.empty(); }

  // Each sets members above.
  Argument& require();
  Argument& one_of(std::vector<std::string> values);
  Argument& between(std::int64_t least, std::int64_t most);
  Argument& from(std::string variable_name);
  Argument& show_default(std::string text);
  Argument& with_commas();
  Argument& needs(std::string flag);
  Argument& excludes(std::string flag);
  // Calls `action` after each value has been stored.
  Argument& then(std::function<void()> action);
};

// Valid values by Argument::key(). An argument that is neither given nor has a fallback reads as
// "", false or zero.
struct Arguments {
  std::map<std::string, std::vector<std::string>> values = {};

  [[nodiscard]] bool has(const std::string& name) const { return values.contains(name); }

  [[nodiscard]] std::string text(const std::string& name) const;
  [[nodiscard]] std::vector<std::string> list(const std::string& name) const;
  [[nodiscard]] bool is_on(const std::string& name) const;
  [[nodiscard]] std::int64_t integer(const std::string& name) const;
  [[nodiscard]] double number(const std::string& name) const;
  [[nodiscard]] Duration duration(const std::string& name) const;
};

struct CommandLine;

struct Command {
  std::string name = {};  // one word; for a program, how the user called it
  std::string help = {};  // lower case, without a full stop
  std::vector<Argument> arguments = {};
  std::vector<Command> commands = {};
  std::vector<std::string> examples = {};  // what follows the command's own words
  std::string footer = {};
  std::string heading = "Commands";  // The help lists it under this.
  bool is_hidden = false;
  bool is_alias = false;  // The manual does not repeat the commands below it.
  bool ignores_unknown_flags = false;
  // Returns the exit status. A command without it is a group, which prints its help.
  std::function<int(const CommandLine& line)> run = {};

  // `key` must be that of one of `arguments`.
  [[nodiscard]] Argument& argument(const std::string& key);
};

// `text` in the form that Arguments and `store` get. Error kInvalid says what to write instead.
[[nodiscard]] Result<std::string> valid_value(const Argument& argument, const std::string& text);

}  // namespace dynamod::cli
