// The cases in which vLLM drops `cache_salt` on a route that otherwise honours it. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "protocol/engines/engine_version.h"
#include "protocol/engines/route_rules.h"

namespace dynamod::engines {

enum class SaltGap : std::uint8_t {
  kNone,
  kBeamSearch,         // The request has `use_beam_search`.
  kChunkedEmbeddings,  // The engine splits an input that is too long, and salts none of the chunks.
};

// No test in tests/engine_rules checks these two.
inline constexpr EngineVersion kFirstVllmThatSaltsBeams{0, 17};
inline constexpr EngineVersion kFirstVllmThatSaltsChunks{0, 32};

// Returns whether the text of a command turns on `enable_chunked_processing` of --pooler-config, in
// JSON or as a dotted flag. A value that is not plainly false counts as true.
[[nodiscard]] bool enables_chunked_embeddings(std::string_view command);

// Returns whether `engine` has this gap on `path`. Without a version, vLLM has all gaps.
[[nodiscard]] bool has_salt_gap(const ServingEngine& engine, std::string_view path, SaltGap gap);

}  // namespace dynamod::engines
