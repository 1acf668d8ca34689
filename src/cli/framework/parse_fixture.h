// Parses flags in tests.
#pragma once

#include <sstream>
#include <string>
#include <vector>

#include "cli/framework/command_line.h"

namespace dynamod::cli {

inline std::vector<std::string> words_in(const std::string& text) {
  std::vector<std::string> words;
  std::istringstream stream(text);
  for (std::string word; stream >> word;) words.push_back(word);
  return words;
}

// The options that `add_flags` fills from `text`.
template <class Options>
Result<Options> parse_flags(void (*add_flags)(Command&, Options&), const std::string& text,
                            const Env& env = {}) {
  Options options;
  Command command;  // NOLINT(misc-const-correctness): add_flags changes it
  add_flags(command, options);
  CHECK_OK(parse_and_store(command, words_in(text), env));
  return options;
}

}  // namespace dynamod::cli
