// SHA-256 (FIPS 180-4) of several texts at once, each in a lane of a vector register. On a
// processor without SHA instructions, as Intel's servers were before Ice Lake, eight texts take
// less time than two. OpenSSL does not export its own code of this kind.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace dynamod::adapter {

inline constexpr std::size_t kSha256Lanes = 8;

// Whether on this processor they are faster than one text after the other.
[[nodiscard]] bool sha256_lanes_help();

// Hexadecimal, in the order of `texts`, on any processor. Texts of like length share the lanes.
[[nodiscard]] std::vector<std::string> sha256_in_lanes(std::span<const std::string_view> texts);

}  // namespace dynamod::adapter
