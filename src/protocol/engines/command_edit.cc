// A change to a shell's text is read again, and is kept only if it had the intended effect.
#include "protocol/engines/command_edit.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"

namespace dynamod::engines {

namespace {

// `position` counts through `command` and then `args`.
std::pair<std::string_view, std::size_t> locate(const json::object& container,
                                                std::size_t position) {
  const std::size_t command_size = array_in(container, "command").size();
  if (position < command_size) return {"command", position};
  return {"args", position - command_size};
}

std::string element_at(const json::object& container, std::size_t position) {
  const auto [name, index] = locate(container, position);
  const json::array& list = array_in(container, name);
  return index < list.size() && list[index].is_string() ? std::string(list[index].get_string())
                                                        : "";
}

void insert_elements(json::object& container, std::size_t position, const json::array& words) {
  const auto [name, index] = locate(container, position);
  json::array& list = make_array(container, name);
  list.insert(list.begin() + std::min(index, list.size()), words.begin(), words.end());
}

void replace_text(json::object& container, std::size_t position, TextSpan span, std::string text) {
  std::string element = element_at(container, position);
  const auto [name, index] = locate(container, position);
  if (span.end > element.size() || index >= array_in(container, name).size()) return;
  // A number directly before a redirection would become a file descriptor.
  if (element[span.end] == '<' || element[span.end] == '>') text += ' ';
  make_array(container, name)[index] = element.replace(span.begin, span.end - span.begin, text);
}

// Inserts `text`, which has `count` words, before the word `index` of the engine's call.
bool insert_into_call(json::object& container, const CommandLine& line, std::size_t index,
                      const std::string& text, std::size_t count) {
  if (!line.shell || !line.shell->command.starts_token(index)) return false;
  const ShellCommand& before = line.shell->command;
  // Assignments may stand before the program, and a continued line after the previous word.
  const bool is_prefix = index == line.program;
  const std::size_t at = is_prefix ? before.tokens[index].begin : before.tokens[index - 1].end;
  json::object changed = container;
  replace_text(changed, line.shell->element, {at, at}, is_prefix ? text + " " : " " + text);

  const CommandLine result = read_command_line(changed, line.engine);
  if (!result.shell || result.shell->command.words.size() != before.words.size() + count)
    return false;
  for (std::size_t i = 0; i < before.words.size(); ++i) {
    if (result.shell->command.words[i < index ? i : i + count].text != before.words[i].text)
      return false;
  }
  container = std::move(changed);
  return true;
}

// The word at `position` is VALUE or FLAG=VALUE.
void replace_value(json::object& container, const CommandLine& line, std::size_t position,
                   const Flag& flag) {
  const std::string word =
      line.shell ? line.shell->command.words[position].text : element_at(container, position);
  const std::string text =
      word.starts_with('-') ? fmt::format("{}={}", flag.name, flag.value) : std::string(flag.value);
  if (!line.shell) return replace_text(container, position, {0, word.size()}, text);
  const ShellCommand& call = line.shell->command;
  if (call.starts_token(position) && call.starts_token(position + 1))
    replace_text(container, line.shell->element, call.tokens[position], text);
}

}  // namespace

bool insert_flags(json::object& container, const CommandLine& line,
                  std::span<const std::string> words) {
  if (words.empty()) return true;
  if (line.form != CommandForm::kDirect) {
    return insert_into_call(container, line, line.options.insert_at,
                            fmt::format("{}", fmt::join(words, " ")), words.size());
  }
  insert_elements(container, line.options.insert_at, json::array(words.begin(), words.end()));
  return true;
}

bool set_flag(json::object& container, const CommandLine& line, const Flag& flag) {
  const auto option = option_named(flag.name, line.engine);
  DYN_ASSERT(option.has_value());
  if (line.form != CommandForm::kDirect && !line.shell) return false;
  json::object changed = container;
  if (const OptionValue* written = line.options.find(*option)) {
    replace_value(changed, line, written->position, flag);
  } else {
    insert_flags(changed, line, std::vector{std::string(flag.name), std::string(flag.value)});
  }
  // The replaced word may have been a variable that held the flag as well as its value.
  const CommandLine result = read_command_line(changed, line.engine);
  const OptionValue* value = result.options.find(*option);
  if (value == nullptr || !value->word.is(flag.value)) return false;
  container = std::move(changed);
  return true;
}

bool wrap_engine(json::object& container, const CommandLine& line, std::string_view script) {
  DYN_ASSERT(!script.contains('\''));
  if (!line.program) return false;
  const json::array wrapper{"/bin/sh", "-c", script, "sh"};
  if (line.form == CommandForm::kDirect) {
    insert_elements(container, *line.program, wrapper);
    return true;
  }
  const auto removes_quotes = [](const Word& word) { return word.is("eval"); };
  return line.shell && std::ranges::none_of(line.shell->command.words, removes_quotes) &&
         insert_into_call(container, line, *line.program, fmt::format("/bin/sh -c '{}' sh", script),
                          wrapper.size());
}

std::string shell_text(const json::object& container) {
  const CommandLine line = read_command_line(container, EngineKind::kVllm);
  return line.shell ? element_at(container, line.shell->element) : "";
}

}  // namespace dynamod::engines
