// A single pass over the script, one character or expansion at a time.
#include "protocol/engines/shell_words.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>

#include "base/text/ascii.h"

namespace dynamod::engines {

namespace {

constexpr std::array<std::string_view, 6> kBranchKeywords = {"if",    "case",  "for",
                                                             "while", "until", "function"};
// A command that has only these words so far can still take assignments.
constexpr std::array<std::string_view, 7> kAssignmentPrefixes = {"export", "env", "exec", "then",
                                                                 "else",   "do",  "{"};

bool is_one_of(const Word& word, std::span<const std::string_view> words) {
  return word.is_known && std::ranges::find(words, word.text) != words.end();
}

// The length of the variable name that starts `text`.
std::size_t name_length(std::string_view text) {
  const auto is_name = [](char c) { return is_alphanumeric(c) || c == '_'; };
  return static_cast<std::size_t>(std::ranges::find_if_not(text, is_name) - text.begin());
}

struct UnescapedScript {
  std::string text;
  // Holds the offset in the original of each character, and that of the end.
  std::vector<std::size_t> offsets;
};

UnescapedScript without_kubelet_escapes(std::string_view script) {
  UnescapedScript result;
  for (std::size_t i = 0; i < script.size(); ++i) {
    result.text += script[i];
    result.offsets.push_back(i);
    if (script.substr(i).starts_with("$$")) ++i;
  }
  result.offsets.push_back(script.size());
  return result;
}

bool changes_arguments(std::span<const Word> command) {
  const auto has = [command](std::string_view text) {
    return std::ranges::any_of(command, [text](const Word& word) { return word.is(text); });
  };
  return has("shift") || (has("set") && has("--"));
}

// The value of `cat /path` or `< /path`.
Word command_output(std::string_view command) {
  command = trimmed(command);
  if (!command.starts_with("cat ") && !command.starts_with('<')) return Word::unknown();
  std::string_view path = trimmed(command.substr(command.starts_with('<') ? 1 : 4));
  if (path.size() > 2 && (path.front() == '"' || path.front() == '\'') &&
      path.back() == path.front())
    path = path.substr(1, path.size() - 2);
  if (!path.starts_with('/') || path.find_first_of(" \t\n$`\"'\\|;&<>*?") != std::string_view::npos)
    return Word::unknown();
  return {.is_known = false, .origin = {.kind = Origin::Kind::kFile, .name = std::string(path)}};
}

class ScriptReader {
 public:
  ScriptReader(const UnescapedScript& script, std::span<const Word> arguments, Variables& variables)
      : rest_(script.text),
        offsets_(script.offsets),
        arguments_(arguments),
        variables_(variables) {}

  std::vector<ShellCommand> read() {
    while (!rest_.empty()) {
      track_token();
      if (quote_ == '\0') {
        read_unquoted();
      } else {
        read_quoted();
      }
    }
    end_token();
    end_command();
    if (quote_ != '\0') {
      for (ShellCommand& command : commands_) command.is_certain = false;
    }
    return std::move(commands_);
  }

 private:
  enum class Role : std::uint8_t { kArgument, kRedirectionTarget, kHereDelimiter };

  std::string_view take(std::size_t count) {
    const std::string_view taken = rest_.substr(0, count);
    rest_.remove_prefix(taken.size());
    return taken;
  }

  bool skip(std::string_view prefix) {
    if (!rest_.starts_with(prefix)) return false;
    take(prefix.size());
    return true;
  }

  Word& word() { return word_ ? *word_ : word_.emplace(); }

  [[nodiscard]] std::size_t offset() const { return offsets_[offsets_.size() - 1 - rest_.size()]; }

  void track_token() {
    if (quote_ != '\0' || rest_.starts_with("\\\n")) return;
    if (std::string_view(" \t\n;&|()<>").contains(rest_.front())) return end_token();
    if (!std::exchange(is_in_token_, true)) token_ = {offset(), offset()};
  }

  // Some of the token's words may have ended before it.
  void end_token() {
    if (!std::exchange(is_in_token_, false)) return;
    token_.end = offset();
    for (auto token = command_.tokens.rbegin();
         token != command_.tokens.rend() && token->begin == token_.begin; ++token)
      *token = token_;
  }

  void add_word(Word word) {
    command_.words.push_back(std::move(word));
    command_.tokens.push_back(token_);
    command_.is_certain = !is_in_array_;
  }

  void read_separator(char c) {
    const bool starts_array = c == '(' && has_equals_;
    end_command();
    if (c == '(' || c == ')') is_in_array_ = starts_array;
    if (c == '(' && rest_.starts_with(')') && !starts_array) has_function_ = true;
    if (c == '\n') skip_here_document();
  }

  void read_unquoted() {
    const char c = rest_.front();
    if (skip("\\\n") || read_arguments()) return;
    if (c == '$' || c == '`') return append_fields(read_expansion());
    if (c == '<' || c == '>' || rest_.starts_with("&>")) return read_redirection();
    if (c == '#' && !word_) {
      take(rest_.find('\n'));
      return;
    }
    if (rest_.starts_with("||") || c == '(') is_conditional_ = true;
    const std::string_view character = take(1);
    if (c == '\\') {
      word().append(take(1));
    } else if (c == '"' || c == '\'') {
      quote_ = c;
      word();
    } else if (c == ' ' || c == '\t') {
      end_word();
    } else if (std::string_view("\n;&|()").contains(c)) {
      read_separator(c);
    } else if (c == '+' && rest_.starts_with('=') && assigned_.empty() && starts_assignment()) {
      take(1);
      assigned_ = std::exchange(word(), Word::unknown()).text;
    } else {
      if (c == '=' && assigned_.empty() && starts_assignment()) {
        assigned_ = std::exchange(word(), {}).text;
        return;
      }
      word().append(character);
    }
  }

  void read_quoted() {
    const char c = rest_.front();
    if (c == quote_) {
      take(1);
      quote_ = '\0';
    } else if (const auto name = kubelet_reference()) {
      word().append(take_kubelet_reference(*name));
    } else if (quote_ == '"' && (c == '$' || c == '`')) {
      word().append(read_expansion());
    } else if (quote_ == '\'' || !skip("\\\n")) {
      const bool is_escape = quote_ == '"' && c == '\\' && rest_.size() > 1 &&
                             std::string_view("$`\"\\").contains(rest_[1]);
      if (is_escape) take(1);
      word().append(take(1));
    }
  }

  // Only a word's first `=` is tested, so that the cost stays linear.
  bool starts_assignment() {
    if (std::exchange(has_equals_, true)) return false;
    return takes_assignments_ && word_ && word_->is_known && !word_->text.empty() &&
           name_length(word_->text) == word_->text.size();
  }

  // "$@" is expanded once; repeating it could square the size. A function has its own.
  bool read_arguments() {
    if (word_ || !(skip("\"$@\"") || skip("$@") || skip("\"${@}\""))) return false;
    if (std::exchange(has_used_arguments_, true) || (has_function_ && open_braces_ > 0)) {
      word_ = Word::unknown();
    } else {
      for (const Word& argument : arguments_) add_word(argument);
    }
    return true;
  }

  // The kubelet replaces $(NAME) before the shell starts, in any kind of quotes.
  [[nodiscard]] std::optional<std::string_view> kubelet_reference() const {
    if (!rest_.starts_with("$(")) return std::nullopt;
    const std::string_view name = rest_.substr(2, name_length(rest_.substr(2)));
    if (name.empty() || !rest_.substr(name.size() + 2).starts_with(')')) return std::nullopt;
    return name;
  }

  Word take_kubelet_reference(std::string_view name) {
    take(name.size() + 3);
    if (!variables_.has_unlisted() && variables_.find(name) == nullptr) return Word::unknown();
    Word value = variables_.substitute(name);
    // The shell would interpret these characters of the value.
    if (value.text.find_first_of("\n;&|()<>$`\"'\\#") == std::string::npos) return value;
    return {.is_known = false, .origin = std::move(value.origin)};
  }

  // Returns the text up to the matching `close`, and consumes that too.
  std::string_view take_enclosed(char open, char close) {
    std::size_t end = 0;
    for (std::size_t depth = 1; end < rest_.size(); ++end) {
      if (rest_[end] == close && --depth == 0) break;
      if (rest_[end] == open) ++depth;
    }
    const std::string_view inner = take(end);
    take(1);
    return inner;
  }

  Word read_expansion() {
    if (const auto name = kubelet_reference()) return take_kubelet_reference(*name);
    if (skip("`")) return command_output(take_enclosed('`', '`'));
    if (skip("$(")) return command_output(take_enclosed('(', ')'));
    if (skip("${")) return parameter(take_enclosed('{', '}'));
    take(1);
    if (const std::size_t length = name_length(rest_); length > 0) return parameter(take(length));
    if (rest_.empty() || !std::string_view("@*#?$!-").contains(rest_.front())) return {.text = "$"};
    take(1);
    return Word::unknown();
  }

  // NAME, or NAME with a default that applies only when the variable is empty or not set.
  Word parameter(std::string_view text) {
    const std::string_view name = text.substr(0, name_length(text));
    const std::string_view modifier = text.substr(name.size());
    if (name.empty() || is_digit(name.front())) return Word::unknown();
    if (modifier.empty() || modifier.starts_with(":?")) return variables_.substitute(name);
    const Word* value = variables_.find(name);
    const bool has_default = modifier.starts_with(":-") || modifier.starts_with('-');
    if (!has_default || value == nullptr || value->is("")) return Word::unknown();
    return variables_.substitute(name);
  }

  // An unquoted value is split at white space, except in an assignment.
  void append_fields(const Word& value) {
    if (!assigned_.empty()) return word().append(value);
    if (value.is("")) return;
    std::size_t start = 0;
    for (std::size_t i = 0; i < value.text.size(); ++i) {
      if (!std::string_view(" \t\n").contains(value.text[i])) continue;
      if (i > start) word().append(std::string_view(value.text).substr(start, i - start));
      end_word();
      start = i + 1;
    }
    if (start < value.text.size() || !value.is_known) word().append(value.from(start));
  }

  void read_redirection() {
    if (assigned_.empty() && word_ && word_->number()) word_.reset();  // a file descriptor
    end_word();
    const std::string_view operation = take(rest_.find_first_not_of("<>&"));
    role_ = operation == "<<" ? Role::kHereDelimiter : Role::kRedirectionTarget;
    if (role_ == Role::kHereDelimiter) skip("-");
  }

  void skip_here_document() {
    while (!here_delimiter_.empty() && !rest_.empty()) {
      if (trimmed(take(rest_.find('\n'))) == here_delimiter_) here_delimiter_.clear();
      take(1);
    }
  }

  void end_word() {
    if (!word_) return;
    Word ended = *std::exchange(word_, std::nullopt);
    has_equals_ = false;
    const Role role = std::exchange(role_, Role::kArgument);
    if (!assigned_.empty()) {
      variables_.assign(std::exchange(assigned_, {}), is_conditional_ ? Word::unknown() : ended);
    } else if (role == Role::kHereDelimiter) {
      here_delimiter_ = std::move(ended.text);
    } else if (role == Role::kArgument) {
      if (command_.words.empty() && is_one_of(ended, kBranchKeywords)) is_conditional_ = true;
      if (command_.words.empty() && ended.is("function")) has_function_ = true;
      if (ended.is("{")) ++open_braces_;
      if (ended.is("}")) --open_braces_;
      takes_assignments_ = takes_assignments_ && is_one_of(ended, kAssignmentPrefixes);
      add_word(std::move(ended));
    }
  }

  void end_command() {
    end_word();
    role_ = Role::kArgument;
    takes_assignments_ = true;
    if (changes_arguments(command_.words)) has_used_arguments_ = true;
    if (!command_.words.empty()) commands_.push_back(std::exchange(command_, {}));
  }

  std::string_view rest_;
  std::span<const std::size_t> offsets_;
  std::span<const Word> arguments_;
  Variables& variables_;
  std::vector<ShellCommand> commands_;
  ShellCommand command_;
  std::optional<Word> word_;  // empty between words
  std::string assigned_;      // the variable whose value the current word is
  std::string here_delimiter_;
  TextSpan token_;  // the current one, or else the last
  std::ptrdiff_t open_braces_ = 0;
  Role role_ = Role::kArgument;
  char quote_ = '\0';
  bool is_in_token_ = false;
  bool is_in_array_ = false;
  bool has_function_ = false;
  bool has_equals_ = false;
  bool takes_assignments_ = true;
  bool is_conditional_ = false;  // a branch, a loop or a subshell has been seen
  bool has_used_arguments_ = false;
};

}  // namespace

std::vector<ShellCommand> split_shell_script(std::string_view script,
                                             std::span<const Word> arguments,
                                             Variables& variables) {
  const UnescapedScript text = without_kubelet_escapes(script);
  return ScriptReader(text, arguments, variables).read();
}

}  // namespace dynamod::engines
