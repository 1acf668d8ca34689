// Presents the process as a container, so that one reader finds the engine in wrappers and shells.
#include "local/up/engine_command.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/algorithm/string/replace.hpp>

#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "base/result.h"
#include "protocol/engines/command_edit.h"
#include "protocol/engines/command_line.h"
#include "protocol/engines/engine_options.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/words.h"

namespace dynamod::cli {

namespace {

using engines::Word;

// The kubelet's expansion is done, so each dollar sign is escaped.
json::object as_container(const std::vector<std::string>& words, const EngineVariables& variables) {
  json::array command;
  for (const std::string& word : words)
    command.emplace_back(boost::replace_all_copy(word, "$", "$$"));
  json::array env;
  for (const auto& [name, value] : variables)
    env.push_back(
        json::object{{"name", name}, {"value", boost::replace_all_copy(value, "$", "$$")}});
  return {{"command", std::move(command)}, {"env", std::move(env)}};
}

Word config_word(const json::value& value) {
  return {.text = value.is_string() ? std::string(value.get_string()) : encode_json(value)};
}

// This follows FlexibleArgumentParser.load_config_file.
Result<std::vector<Word>> config_words(const Word& path, const ReadFile& read_file) {
  if (!path.is_known) return fail(Error::Kind::kNotFound, "the path is not known");
  TRY(const std::string text, read_file(path.text));
  TRY(const json::value config, decode_yaml(text));
  if (!config.is_object()) return fail(Error::Kind::kInvalid, "the file is no mapping");
  std::vector<Word> words;
  for (const auto& [key, value] : config.get_object()) {
    if (value.is_array() && value.get_array().empty()) continue;
    words.push_back({.text = (value == false ? "--no-" : "--") + std::string(key)});
    if (const json::array* elements = value.if_array()) {
      for (const json::value& element : *elements) words.push_back(config_word(element));
    } else if (!value.is_bool()) {
      words.push_back(config_word(value));
    }
  }
  return words;
}

// Returns the words after `vllm serve` or `-m MODULE`.
std::vector<Word> engine_arguments(std::vector<Word> call, std::size_t program) {
  auto at = call.begin() + static_cast<std::ptrdiff_t>(program);
  at = std::find_if(at, call.end(),
                    [](const Word& word) { return word.is("serve") || word.is("-m"); });
  if (at != call.end() && at->is("-m")) ++at;
  if (at != call.end()) ++at;
  if (at != call.end() && at->is("serve")) ++at;
  call.erase(call.begin(), at);
  return call;
}

// The long name of the flag in `word`, without its value and without a field such as ".backend".
std::string long_flag_name(const std::string& word) {
  std::string name = word.substr(0, word.find_first_of("=."));
  if (name == "-q") return "--quantization";
  if (name == "-sc") return "--speculative-config";
  if (name == "-cc") return "--compilation-config";
  if (name == "-ac") return "--attention-config";
  std::ranges::replace(name, '_', '-');
  return name;
}

std::string unquoted_word(std::string_view text) {
  std::string word(text.substr(0, text.find_first_of(" ;\n")));
  std::erase_if(word, [](char c) { return c == '"' || c == '\''; });
  return word;
}

// A variable that the shell computes counts as written, with a value that means nothing.
void apply_assignments(const engines::CommandLine& line, const std::vector<std::string>& words,
                       EngineVariables& variables) {
  constexpr std::string_view kNameLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
  for (const std::string& word : words) {
    for (std::size_t end = word.find('='); end != std::string::npos;
         end = word.find('=', end + 1)) {
      const std::size_t begin = end == 0 ? 0 : word.find_last_not_of(kNameLetters, end - 1) + 1;
      const std::string name = word.substr(begin, end - begin);
      if (!name.starts_with("VLLM_") && !name.starts_with("CUDA_")) continue;
      const Word* value = line.variables.find(name);
      if (value != nullptr && variables[name] != value->text) {
        variables[name] = value->is_known ? value->text : "?";
      } else {  // This is `env NAME=VALUE` or `NAME=VALUE PROGRAM`.
        variables[name] = unquoted_word(std::string_view(word).substr(end + 1));
      }
    }
  }
}

}  // namespace

std::optional<std::string> EngineCommand::flag(std::string_view name) const {
  std::optional<std::string> value;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i].text;
    const std::string written = long_flag_name(word);
    // argparse accepts a prefix, and stops the engine if that is ambiguous.
    if (written.size() <= 2 || !name.starts_with(written)) continue;
    if (const std::size_t equals = word.find('='); equals != std::string::npos) {
      value = word.substr(equals + 1);
    } else {
      value = i + 1 < words.size() ? words[i + 1].text : "";
    }
  }
  return value;
}

std::optional<std::string> EngineCommand::variable(const std::string& name) const {
  const auto found = variables.find(name);
  return found == variables.end() ? std::nullopt : std::optional(found->second);
}

EngineCommand read_engine_command(const std::vector<std::string>& words, EngineVariables variables,
                                  const ReadFile& read_file) {
  const engines::CommandLine line =
      engines::read_command_line(as_container(words, variables), engines::EngineKind::kVllm);
  EngineCommand command{.is_vllm = line.launcher != engines::Launcher::kUnnamed &&
                                   line.engine == engines::EngineKind::kVllm,
                        .options = line.options,
                        .variables = std::move(variables)};
  apply_assignments(line, words, command.variables);
  if (!command.is_vllm || (line.form != engines::CommandForm::kDirect && !line.shell))
    return command;

  std::vector<Word> call;
  if (line.shell) {
    call = line.shell->command.words;
  } else {
    for (const std::string& word : words) call.push_back({.text = word});
  }
  command.words = engine_arguments(std::move(call), line.program.value_or(0));
  command.takes_flags = !line.options.has_unreadable_word;
  const engines::OptionValue* path = line.options.find(engines::Option::kConfig);
  if (path == nullptr) return command;
  const Result<std::vector<Word>> config = config_words(path->word, read_file);
  if (!config) {
    command.takes_flags = false;
    return command;
  }
  command.words.insert(command.words.begin(), config->begin(), config->end());
  command.options.values.merge(
      engines::read_options(*config, 0, engines::FirstWord::kOption, line.engine).values);
  command.options.values.erase(engines::Option::kConfig);
  return command;
}

Result<std::vector<std::string>> add_engine_flags(const std::vector<std::string>& words,
                                                  const EngineVariables& variables,
                                                  const std::vector<std::string>& flags) {
  json::object container = as_container(words, variables);
  const engines::CommandLine line =
      engines::read_command_line(container, engines::EngineKind::kVllm);
  if (!engines::insert_flags(container, line, flags))
    return fail(Error::Kind::kInvalid, "the command has no place for further flags");
  std::vector<std::string> changed;
  for (const char* list : {"command", "args"}) {
    for (const std::string& word : texts_in(container, list))
      changed.push_back(boost::replace_all_copy(word, "$$", "$"));
  }
  return changed;
}

}  // namespace dynamod::cli
