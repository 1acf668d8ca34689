// An engine's version, as far as its behaviour depends on it.
#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>

namespace dynamod::engines {

struct EngineVersion {
  unsigned major = 0;
  unsigned minor = 0;

  // "0.36"
  [[nodiscard]] std::string text() const;

  friend auto operator<=>(const EngineVersion&, const EngineVersion&) = default;
};

// Reads "0.36", "v0.36.0" and "0.36.1rc1.dev5+cpu". Empty for other text, and for 0.0 and 0.1,
// which is what an engine calls itself if it was built from a checkout without tags.
[[nodiscard]] std::optional<EngineVersion> parse_engine_version(std::string_view text);

}  // namespace dynamod::engines
