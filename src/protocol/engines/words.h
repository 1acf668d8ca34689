// The words of a container's command and the values of its variables, as far as the pod's
// specification determines them. Expands $(NAME) and $$ as the kubelet does.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/document/json.h"

namespace dynamod::engines {

// The variable or file that supplies the end of a word, from `offset` on.
struct Origin {
  enum class Kind : std::uint8_t { kNone, kVariable, kFile };

  Kind kind = Kind::kNone;
  std::string name = {};  // the container's variable, or the file's path
  std::size_t offset = 0;
};

struct Word {
  std::string text = {};  // if the word is not known, the part before its first unknown character
  bool is_known = true;
  Origin origin = {};

  [[nodiscard]] static Word unknown() { return {.is_known = false}; }

  void append(std::string_view literal);
  void append(const Word& value);

  // The word without its first `offset` characters, which must be known.
  [[nodiscard]] Word from(std::size_t offset) const;

  [[nodiscard]] bool is(std::string_view other) const { return is_known && text == other; }

  // Whether a variable or a file of this kind supplies the whole word.
  [[nodiscard]] bool comes_from(Origin::Kind kind) const {
    return origin.kind == kind && origin.offset == 0;
  }

  // Parses the word as Python's int() does. Empty if the word is unknown, negative or not a number.
  [[nodiscard]] std::optional<std::int64_t> number() const;
};

// Variables that refer to each other can grow exponentially. Once this many bytes have been
// substituted in a container, further values count as unknown.
inline constexpr std::size_t kSubstitutedBytesMax = std::size_t{1} << 20;

class Variables {
 public:
  Variables() = default;
  // Reads `env` in order. A value that has a `valueFrom` is unknown.
  explicit Variables(const json::object& container);

  // Null unless `env` or assign() defines it.
  [[nodiscard]] const Word* find(std::string_view name) const;

  // Whether `envFrom` may define variables that `env` does not list.
  [[nodiscard]] bool has_unlisted() const { return has_unlisted_; }

  // The value that a reference yields. Unknown if the variable is not listed, because `envFrom` or
  // the image may define it.
  [[nodiscard]] Word substitute(std::string_view name);
  // An element of `command` or `args`, or a variable's `value`.
  [[nodiscard]] Word expand(std::string_view text);
  // An assignment in a shell.
  void assign(std::string_view name, Word value);

 private:
  std::map<std::string, Word, std::less<>> values_;
  bool has_unlisted_ = false;
  std::size_t substituted_bytes_ = 0;
};

}  // namespace dynamod::engines
