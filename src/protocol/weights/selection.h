// Says which files of its source a base model consists of, and whether they are enough for an
// engine. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace dynamod::weights {

// The rule decides a model's digest, so a released one never changes. Its number is stored.
enum class Rule : std::uint8_t {
  kKnownFiles = 1,    // It takes one set of weights, and files with well-known names.
  kAllButCopies = 2,  // It also takes whatever is not known to be a second copy, or unsafe.
};

inline constexpr Rule kNewestRule = Rule::kAllButCopies;

// Release 0.3.0 states no number.
[[nodiscard]] constexpr Rule rule_of(std::int64_t number) {
  return number > 1 ? kNewestRule : Rule::kKnownFiles;
}

// A pin must fit into an annotation. Above this size it omits the names, and its rule finds them.
inline constexpr std::size_t kNamesBytesMax = std::size_t{64} << 10;
inline constexpr std::size_t kLeftOutMax = 16;

struct Selection {
  Rule rule = Rule::kKnownFiles;
  // These are sorted, and omit the shards that the index among them names. They may be unknown.
  std::vector<std::string> names = {};
  // The source has these weights too. A set of shards is one pattern.
  std::vector<std::string> left_out = {};
  std::vector<std::string> missing = {};  // The newest rule would have taken these too.

  friend bool operator==(const Selection&, const Selection&) = default;
};

enum class Layout : std::uint8_t { kAny, kTransformers, kMistral };

// Returns the layout to which a file of weights or an index belongs, or else kAny.
[[nodiscard]] Layout layout_of(std::string_view name);
[[nodiscard]] bool is_tokenizer_file(std::string_view name);

// Describes what one engine reads from one model.
struct Needs {
  bool weights = true;  // This is false for an object that may be only a tokenizer or a config.
  bool tokenizer = false;
  Layout layout = Layout::kAny;
  // vLLM uses Mistral's tokenizer only if it finds Mistral's weights, unless a flag decides.
  bool tokenizer_follows_layout = false;

  friend bool operator==(const Needs&, const Needs&) = default;
};

// Returns what the engine would miss and what to do, or "" if nothing is known to be missing.
[[nodiscard]] std::string unmet_need(const Needs& needs, const Selection& selection);

}  // namespace dynamod::weights
