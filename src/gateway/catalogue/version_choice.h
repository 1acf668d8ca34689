// Pure functions that decide whether a request gets a model's stable version or its canary.
//
// A session's number, from 0 to 99, is the first 8 bytes of the SHA-256 of the model's UID, a
// newline and the session's ID, read big-endian, modulo 100. The session gets the canary if that
// number is below the weight, so all gateways agree without sharing any state.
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
