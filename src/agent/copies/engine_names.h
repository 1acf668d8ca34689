// Converts between the name that clients use for an adapter and its name in the engine. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace dynamod::agent {

enum class Naming : std::uint8_t {
  kUnchanged,  // the clients' name
  kVersioned,  // see placement::versioned_name()
};

[[nodiscard]] std::string engine_name_of(Naming naming, std::string_view name,
                                         std::string_view digest);

// The clients' name, if `engine_name` is the versioned name of an adapter with this digest.
[[nodiscard]] std::optional<std::string> parse_versioned_name(std::string_view engine_name,
                                                              std::string_view digest);

// Returns the clients' name if `engine_name` has the form of a versioned name, with any digest.
[[nodiscard]] std::optional<std::string> client_name_in(std::string_view engine_name);

}  // namespace dynamod::agent
