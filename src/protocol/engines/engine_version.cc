// Only the first two numbers of a version count.
#include "protocol/engines/engine_version.h"

#include <charconv>
#include <system_error>

#include <fmt/format.h>

namespace dynamod::engines {

std::string EngineVersion::text() const {
  return fmt::format("{}.{}", major, minor);
}

std::optional<EngineVersion> parse_engine_version(std::string_view text) {
  if (text.starts_with('v')) text.remove_prefix(1);
  const char* const end = text.data() + text.size();
  EngineVersion version;
  const auto [dot, error] = std::from_chars(text.data(), end, version.major);
  if (error != std::errc() || dot == end || *dot != '.' ||
      std::from_chars(dot + 1, end, version.minor).ec != std::errc())
    return std::nullopt;
  return version <= EngineVersion{0, 1} ? std::nullopt : std::optional(version);
}

}  // namespace dynamod::engines
