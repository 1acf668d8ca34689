// Gives each running node of a machine its own part of 127.0.0.0/8, whichever user runs it.
#pragma once

#include <optional>
#include <string>

#include "base/system/files.h"
#include "base/system/unique_fd.h"

namespace dynamod::cli {

struct PodNetwork {
  std::string prefix;  // "127.64"
  UniqueFd claim;      // no other node takes the prefix while this is open
};

// Claims `name` on this machine while the result is open, also against other users. Returns nothing
// if another process has it. On a machine that forbids such claims, it always succeeds.
[[nodiscard]] std::optional<UniqueFd> claim_name(const std::string& name);

// The network that the node had last time, or the next free one if another node has that now.
[[nodiscard]] Result<PodNetwork> claim_pod_network(Files& files, const std::string& node_folder);

}  // namespace dynamod::cli
