#include "gateway/catalogue/version_choice.h"

#include <fmt/format.h>

#include "protocol/placement/rendezvous.h"
#include "protocol/placement/version.h"

namespace dynamod::gateway {

std::optional<VersionChoice> parse_forced_version(std::string_view value) {
  if (value == placement::kStableVersion) return VersionChoice::kStable;
  if (value == placement::kCanaryVersion) return VersionChoice::kForcedCanary;
  return std::nullopt;
}

// Hashing the session keeps a conversation on one version in every gateway, without shared state.
// The hash includes the model's UID, so that the same users do not get every model's canary.
VersionChoice choose_version(std::string_view uid, std::uint32_t weight, std::string_view session,
                             std::uint64_t random) {
  constexpr std::uint64_t kPercent = 100;
  const std::uint64_t draw =
      session.empty() ? random : placement::rendezvous_key(fmt::format("{}\n{}", uid, session));
  return draw % kPercent < weight ? VersionChoice::kCanary : VersionChoice::kStable;
}

}  // namespace dynamod::gateway
