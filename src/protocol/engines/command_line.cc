// Finds where the engine's arguments start: after wrappers such as tini, or in a shell's text.
#include "protocol/engines/command_line.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "protocol/engines/shell_words.h"

namespace dynamod::engines {

namespace {

constexpr std::array<std::string_view, 6> kShells = {"sh", "bash", "dash", "ash", "ksh", "zsh"};

std::string_view program_name(const Word& word) {
  return word.is_known ? std::string_view(word.text).substr(word.text.rfind('/') + 1) : "";
}

struct Invocation {
  EngineKind engine;
  Launcher launcher;
};

// Whether words[i] and words[i + 1] start an engine, whose arguments then follow.
std::optional<Invocation> invocation_at(std::span<const Word> words, std::size_t i) {
  if (i + 1 >= words.size() || !words[i + 1].is_known) return std::nullopt;
  const std::string_view next = words[i + 1].text;
  for (const EngineTraits& traits : all_engines()) {
    if (!traits.is_standalone) continue;
    const EngineKind engine = traits.kind;
    const std::string name(traits.name);
    const std::string_view program = program_name(words[i]);
    if (next == "serve" && (program == name || program.starts_with(name + ".")))
      return Invocation{engine, Launcher::kServe};
    if (!words[i].is("-m")) continue;
    if (next == "dynamo." + name || next.starts_with("dynamo." + name + "."))
      return Invocation{engine, Launcher::kDynamo};
    const bool is_cli = i + 2 < words.size() && words[i + 2].is("serve");
    if (next.starts_with(name + ".") && !is_cli) return Invocation{engine, Launcher::kModule};
  }
  return std::nullopt;
}

// The position of `vllm`, or of the Python that runs the module, for an invocation at words[i].
std::optional<std::size_t> program_position(std::span<const Word> words, std::size_t i) {
  if (i > 0 && words[i - 1].is("-m")) --i;
  const auto is_python_option = [words](std::size_t at) {
    return words[at].text.starts_with('-') ||
           (at > 0 && (words[at - 1].is("-X") || words[at - 1].is("-W")));
  };
  while (i > 0 && is_python_option(i)) --i;
  return is_python_option(i) ? std::nullopt : std::optional(i);
}

// Reads the engine's options into `line` if it is started at words[i].
bool read_invocation(std::span<const Word> words, std::size_t i, CommandLine& line) {
  const auto invocation = invocation_at(words, i);
  if (!invocation) return false;
  line.engine = invocation->engine;
  line.launcher = invocation->launcher;
  line.program = program_position(words, i);
  const bool takes_model = line.launcher == Launcher::kServe ||
                           (line.launcher == Launcher::kModule && line.engine == EngineKind::kVllm);
  line.options =
      read_options(words, i + 2, takes_model ? FirstWord::kModel : FirstWord::kOption, line.engine);
  return true;
}

// The index of the text of `sh -c`, given that of the shell. Empty if the shell runs a file.
std::optional<std::size_t> shell_text_at(std::span<const Word> words, std::size_t shell) {
  bool runs_text = false;
  std::size_t i = shell + 1;
  for (; i < words.size() && words[i].text.starts_with('-'); ++i) {
    const std::string& option = words[i].text;
    if (option.starts_with("--")) continue;
    runs_text = runs_text || option.contains('c');
    if (option.ends_with('o')) ++i;  // -o pipefail
  }
  return runs_text && i < words.size() ? std::optional(i) : std::nullopt;
}

// In a shell's text flags go before the user's, which then win even if a variable has another value
// than we have read. `first` is the position after the program and its model.
std::optional<std::size_t> first_place_for_flags(const ShellCommand& call, std::size_t first) {
  for (std::size_t i = first; i < call.words.size(); ++i) {
    const Word& word = call.words[i];
    const bool may_be_flag = word.text.starts_with("--") ||
                             (i == first && (word.text.starts_with('-') || !word.is_known));
    if (may_be_flag && call.starts_token(i)) return i;
    if (word.is("--")) return std::nullopt;
  }
  return call.words.size();
}

// Whether the shell's `token`, whose value is not known, is likely to become several arguments.
bool is_argument_list(std::string_view token) {
  if (token.contains("$@") || token.contains("@}") || token.contains("[@]")) return true;
  const std::string name = lower(token);
  return token.starts_with('$') &&
         std::ranges::any_of(std::array{"args", "opts", "options", "flags", "params", "extra"},
                             [&name](const char* part) { return name.contains(part); });
}

// Detects text such as `[ $RANK != 0 ] && ROLE=--headless`. `text` ends before the engine's call.
bool assigns_headless_conditionally(std::string_view text) {
  const std::size_t flag = text.rfind("--headless");
  if (flag == std::string_view::npos) return false;
  const std::string_view before = text.substr(0, flag);
  return before.substr(before.find_last_of(";\n") + 1).contains("&&");
}

// `first` is the position of the engine's first argument.
void prepare_edits(std::string_view text, ShellCall call, std::size_t first, CommandLine& line) {
  const ShellCommand& command = call.command;
  const auto token_at = [&](std::size_t i) {
    return text.substr(command.tokens[i].begin, command.tokens[i].end - command.tokens[i].begin);
  };
  // A list may have been read as the model, or as the value of a flag that takes none.
  for (std::size_t i = first; i < command.words.size(); ++i) {
    if (!command.words[i].is_known && command.starts_token(i) && is_argument_list(token_at(i)))
      line.options.has_unreadable_word = true;
  }
  if (assigns_headless_conditionally(text.substr(0, command.tokens.front().begin)))
    line.options.values.erase(Option::kHeadless);
  const OptionValue* model = line.options.find(Option::kModel);
  if (model != nullptr && model->position == first && !command.words[first].text.starts_with('-')) {
    // In `vllm serve $REST`, flags may follow the model.
    const std::string_view token = token_at(first++);
    const bool may_be_list = token.starts_with('$') && !lower(token).contains("model");
    if (!model->word.is_known && may_be_list) line.options.has_unreadable_word = true;
  }
  const auto place = first_place_for_flags(command, first);
  if (!place || !command.is_certain) return;
  line.options.insert_at = *place;
  line.shell = std::move(call);
}

void read_shell_text(std::string_view text, std::size_t element, std::span<const Word> arguments,
                     CommandLine& line) {
  const std::vector<ShellCommand> commands = split_shell_script(text, arguments, line.variables);
  std::vector<std::pair<const ShellCommand*, std::size_t>> servers;
  std::size_t tools = 0;  // other modules of an engine, such as sglang.compile_deep_gemm
  std::optional<std::size_t> leader;  // index into `servers`
  bool is_rank_zero = false;
  for (const ShellCommand& command : commands) {
    const std::vector<Word>& words = command.words;
    if (words.front().is("echo") || words.front().is("printf")) continue;
    std::size_t i = 0;
    while (i < words.size() && !read_invocation(words, i, line)) ++i;
    if (i == words.size()) continue;
    if (line.launcher == Launcher::kModule && !words[i + 1].text.ends_with("server")) {
      ++tools;
    } else {
      if (!is_rank_zero && !line.options.has(Option::kHeadless)) {
        leader = servers.size();
        is_rank_zero = line.options.number(Option::kNodeRank) == 0;
      }
      servers.emplace_back(&command, i);
    }
  }
  const std::size_t invocations = servers.empty() ? tools : servers.size();
  line.form = invocations == 1 ? CommandForm::kShell : CommandForm::kScript;
  if (servers.size() == 1) {
    const auto [command, i] = servers.front();
    read_invocation(command->words, i, line);
    prepare_edits(text, {element, *command}, i + 2, line);
  } else if (leader && *leader + 1 < servers.size()) {
    // Followers' calls came last, but the leader's has the API server's settings.
    const auto [command, i] = servers[*leader];
    read_invocation(command->words, i, line);
  }
  if (invocations > 0) return;
  // A script may pass its own arguments on.
  std::vector<Word> all;
  for (const ShellCommand& command : commands)
    all.insert(all.end(), command.words.begin(), command.words.end());
  // Here these are far more likely options of `test` or `cp` than vLLM's short flags.
  for (Word& word : all) {
    if (word.is("-n") || word.is("-r")) word.text = "-x";
  }
  line.options = read_options(all, 0, FirstWord::kOption, line.engine);
}

// Whether the first element of `args` is a command for the image's shell or Dynamo's default one.
bool is_shell_text(std::string_view argument) {
  return !argument.starts_with('-') && trimmed(argument).find_first_of(" \n") != std::string::npos;
}

CommandLine read_command(const json::object& container, EngineKind assumed) {
  CommandLine line{.engine = assumed, .variables = Variables(container)};
  std::vector<std::string> written = texts_in(container, "command");
  const bool has_command = !written.empty();
  for (std::string& argument : texts_in(container, "args")) written.push_back(std::move(argument));
  std::vector<Word> expanded;
  for (const std::string& text : written) expanded.push_back(line.variables.expand(text));
  const std::span<const Word> words = expanded;
  if (!has_command && !written.empty() && is_shell_text(written.front())) {
    read_shell_text(written.front(), 0, {}, line);
    return line;
  }

  std::size_t program = 0;  // The program follows any wrappers that end in `exec "$@"`.
  bool runs_file = false;
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (read_invocation(words, i, line)) return line;
    if (runs_file || std::ranges::find(kShells, program_name(words[i])) == kShells.end()) continue;
    const auto text = shell_text_at(words, i);
    runs_file = !text;
    if (!text) continue;
    program = std::min(*text + 2, words.size());
    if (!trimmed(written[*text]).ends_with("exec \"$@\"")) {
      read_shell_text(written[*text], *text, words.subspan(program), line);
      return line;
    }
    (void)split_shell_script(written[*text], {}, line.variables);
    i = program - 1;
  }
  if (runs_file || (program < words.size() && program_name(words[program]).ends_with(".sh")))
    line.form = CommandForm::kScript;
  if (has_command || program > 0) line.program = program;
  line.options = line.program ? read_options(words, program + 1, FirstWord::kOption, line.engine)
                              : read_options(words, 0, FirstWord::kModel, line.engine);
  return line;
}

// Other images have versions of their own. A mirror keeps the end of the repository's name.
void read_image_version(std::string_view image, CommandLine& line) {
  const VersionHistory& history = traits_of(line.engine).versions;
  const std::string_view name = image.substr(0, image.find('@'));
  const std::size_t colon = name.find(':', name.rfind('/') + 1);
  if (history.image.empty() || !name.substr(0, colon).ends_with(history.image)) return;
  line.has_own_image = true;
  const std::string_view tag = colon == std::string_view::npos ? "" : name.substr(colon + 1);
  line.version = parse_engine_version(tag);
  line.is_version_pinned = line.version.has_value();
  const bool has_digest = name.size() < image.size();
  if (!has_digest && (tag.empty() || tag.starts_with("latest") || tag == "nightly"))
    line.version = history.newest;
}

}  // namespace

bool CommandLine::has_one_batch_slot() const {
  const OptionValue* enabled = options.find(Option::kEnableLora);
  if (enabled == nullptr || !enabled->word.is("true") || form == CommandForm::kScript) return false;
  if (options.has(Option::kBatchSlots)) return options.number(Option::kBatchSlots) == 1;
  return engine == EngineKind::kVllm && is_complete();
}

CommandLine read_command_line(const json::object& container, EngineKind assumed) {
  CommandLine line = read_command(container, assumed);
  read_image_version(text_in(container, "image"), line);
  return line;
}

}  // namespace dynamod::engines
