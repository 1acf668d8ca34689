// What every rule about an engine states: the versions for which it holds, and how
// `make test-engine-rules` checks it against those versions.
#pragma once

#include <cstdint>
#include <optional>

#include "protocol/engines/engine_version.h"

namespace dynamod::engines {

// A range of versions. The default includes every version.
struct Versions {
  EngineVersion since = {};
  std::optional<EngineVersion> before = {};  // the first version without the rule

  [[nodiscard]] constexpr bool contains(EngineVersion version) const {
    return version >= since && (!before || version < *before);
  }
};

enum class Evidence : std::uint8_t {
  kExecuted,    // the test calls the engine's code
  kSyntaxTree,  // that code needs a GPU, so the test reads its syntax tree
  kUnchecked,   // no test can show it; a comment beside the rule says why
};

}  // namespace dynamod::engines
