// Pure functions that decide whether a request gets a model's stable version or its canary.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace dynamod::gateway {

enum class VersionChoice : std::uint8_t {
  kStable,
  kCanary,        // the stable version answers if the canary cannot
  kForcedCanary,  // the client asked for it, and gets an error instead
};

// `value` is that of placement::kVersionHeader. Returns nothing if it names no version.
[[nodiscard]] std::optional<VersionChoice> parse_forced_version(std::string_view value);

// Returns kCanary for `weight` percent of the sessions of the model `uid`. A session that has the
// canary also has it at any higher weight. If `session` is "", `random` decides. Gateways of
// different releases serve one session, so the results must not change.
[[nodiscard]] VersionChoice choose_version(std::string_view uid, std::uint32_t weight,
                                           std::string_view session, std::uint64_t random);

}  // namespace dynamod::gateway
