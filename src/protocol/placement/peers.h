// Hints that let an agent take an adapter's files from its cache or from another agent: the digest
// of the content, and the agents that hold it. A hint is never a pin, and proves nothing.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace dynamod::placement {

// A failing peer delays a load by seconds, so an agent tries only a few.
inline constexpr std::size_t kPeersMax = 4;

// A gateway or the operator sends these with the headers of version.h. Neither is percent-encoded.
inline constexpr std::string_view kPeersHeader = "x-dynamod-peers";
inline constexpr std::string_view kKnownDigestHeader = "x-dynamod-known-digest";

// Error kInvalid unless there are at most kPeersMax, each of the form "http://10.0.1.5:9090".
[[nodiscard]] Result<> check_peers(const std::vector<std::string>& peers);

// The value of kPeersHeader: the first kPeersMax, joined by commas.
[[nodiscard]] std::string encode_peers(const std::vector<std::string>& peers);
// Errors as check_peers(). "" is no peer.
[[nodiscard]] Result<std::vector<std::string>> parse_peers(std::string_view header);

}  // namespace dynamod::placement
