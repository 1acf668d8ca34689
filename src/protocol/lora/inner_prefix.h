// Reads and writes a prefix of `within` that has the form ROOT/./INNER. Pure.
//
// It covers the same URIs as ROOT/INNER. An ordinary prefix is followed if it is a symbolic link
// itself, so a user who can replace it can move it. Here only ROOT is followed, which suits an
// INNER that a tenant can write to. Programs that do not know the form refuse it.
#pragma once

#include <string>
#include <string_view>

namespace dynamod::lora {

inline constexpr std::string_view kInnerMark = "/./";

[[nodiscard]] inline bool is_inner_prefix(std::string_view prefix) {
  return prefix.contains(kInnerMark);
}

// Returns ROOT, or all of an ordinary prefix.
[[nodiscard]] inline std::string prefix_root(std::string_view prefix) {
  return std::string(prefix.substr(0, prefix.find(kInnerMark)));
}

// Returns INNER, or "" for an ordinary prefix.
[[nodiscard]] inline std::string_view prefix_inner(std::string_view prefix) {
  return is_inner_prefix(prefix) ? prefix.substr(prefix.find(kInnerMark) + kInnerMark.size()) : "";
}

// Returns ROOT/INNER, which the functions of source_prefix.h accept, or an ordinary prefix as it
// is.
[[nodiscard]] inline std::string plain_prefix(std::string_view prefix) {
  if (!is_inner_prefix(prefix)) return std::string(prefix);
  return prefix_root(prefix).append("/").append(prefix_inner(prefix));
}

// Returns the prefix that an inner one narrows, with the revision of an hf:// URI. Returns an
// ordinary prefix as it is.
[[nodiscard]] inline std::string outer_prefix(std::string_view prefix) {
  const std::string_view inner = prefix_inner(prefix);
  const bool has_revision = prefix.starts_with("hf://") && inner.contains('@');
  return prefix_root(prefix).append(has_revision ? inner.substr(inner.find('@')) : "");
}

}  // namespace dynamod::lora
