// Parses the finished words as a command line, and offers what may follow them.
#include "cli/framework/completion.h"

#include <algorithm>
#include <utility>

#include "cli/framework/split_words.h"
#include "ui/shell_command.h"

namespace dynamod::cli {

namespace {

// The directives of Cobra, kubectl's command line library.
constexpr std::string_view kOfferFiles = ":0\n";
constexpr std::string_view kOfferNoFiles = ":4\n";

constexpr std::string_view kBashScript = R"sh(# bash completion for dynamod
_dynamod() {
  mapfile -t COMPREPLY < <("${COMP_WORDS[0]}" __complete "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -o default -F _dynamod dynamod
)sh";

constexpr std::string_view kZshScript = R"sh(#compdef dynamod
_dynamod() {
  local -a candidates
  candidates=(${(f)"$(${words[1]} __complete "${(@)words[2,CURRENT]}" 2>/dev/null)"})
  if (( ${#candidates} )); then compadd -a candidates; else _files; fi
}
if [[ ${funcstack[1]} == _dynamod ]]; then _dynamod "$@"; else compdef _dynamod dynamod; fi
)sh";

constexpr std::string_view kFishScript = R"sh(# fish completion for dynamod
function __dynamod_candidates
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    $words[1] __complete $words[2..] "$current" 2>/dev/null | string match -r '.+'
end
complete -c dynamod -f -n '__dynamod_candidates >/dev/null' -a '(__dynamod_candidates)'
)sh";

// Null unless `word` is one of the flags.
const Argument* find_flag(const std::vector<const Argument*>& arguments, const std::string& word) {
  const auto found = std::ranges::find_if(arguments, [&word](const Argument* argument) {
    return argument->is_flag() &&
           (argument->key() == word || argument->name.starts_with(word + ","));
  });
  return found == arguments.end() ? nullptr : *found;
}

void offer_values(const Argument* argument, Completion& completion) {
  if (argument == nullptr) return;
  completion.source = argument->completes;
  for (const std::string& choice : argument->choices) completion.candidates.push_back({choice});
  if (argument->type == ValueType::kSwitch) completion.candidates = {{"false"}, {"true"}};
}

const Argument* next_positional(const Command& command, const Arguments& given) {
  const auto found = std::ranges::find_if(command.arguments, [&given](const Argument& argument) {
    return !argument.is_flag() && (argument.repeats != Repeats::kNo || !given.has(argument.key()));
  });
  return found == command.arguments.end() ? nullptr : &*found;
}

}  // namespace

Completion plan_completion(const Command& program, std::vector<std::string> words) {
  std::string current = words.empty() ? "" : words.back();
  if (!words.empty()) words.pop_back();
  if (!words.empty() && words.front() == "help") words.erase(words.begin());
  // bash splits --flag=value into three words.
  const bool follows_equals = current == "=" || (!words.empty() && words.back() == "=");
  if (current == "=") current.clear();
  std::erase(words, "=");
  const std::string previous = words.empty() ? "" : words.back();
  const SplitWords split = split_words(program, std::move(words));
  const std::vector<const Argument*> arguments = accepted_arguments(split.path);
  Completion completion{.prefix = current, .arguments = split.given};

  const Argument* open_flag = find_flag(arguments, previous);
  if (open_flag != nullptr && (open_flag->takes_value() || follows_equals)) {
    offer_values(open_flag, completion);
  } else if (current.starts_with('-') && current.contains('=')) {
    completion.prefix = current.substr(current.find('=') + 1);  // the shell keeps the flag
    offer_values(find_flag(arguments, current.substr(0, current.find('='))), completion);
  } else if (current.starts_with('-')) {
    for (const Argument* flag : arguments) {
      if (!flag->help.empty()) completion.candidates.push_back({flag->key(), flag->help});
    }
  } else {
    offer_values(next_positional(*split.path.back(), split.given), completion);
    for (const Command& command : split.path.back()->commands) {
      if (!command.is_hidden) completion.candidates.push_back({command.name, command.help});
    }
  }
  return completion;
}

std::string completion_text(const Completion& completion, CompletionFormat format) {
  const bool is_plain = format == CompletionFormat::kWords;
  std::string text;
  for (const auto& [word, description] : completion.candidates) {
    if (word.starts_with(completion.prefix) && ui::shell_quote(word) == word)
      text += word + (is_plain || description.empty() ? "" : "\t" + description) + "\n";
  }
  if (is_plain) return text;
  return text.append(completion.source == Completes::kFiles ? kOfferFiles : kOfferNoFiles);
}

std::string_view completion_script(std::string_view shell) {
  if (shell == "bash") return kBashScript;
  return shell == "zsh" ? kZshScript : kFishScript;
}

}  // namespace dynamod::cli
