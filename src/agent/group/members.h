// The addresses of the agents of one engine that spans several nodes. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/text/url.h"

namespace dynamod::agent {

// The leader sends each adapter to every follower itself.
inline constexpr unsigned kGroupSizeMax = 256;

struct GroupSettings {
  unsigned size = 1;
  unsigned rank = 0;        // 0 is the leader
  std::string leader = {};  // HOST or HOST:PORT
  // It is like `leader`, with "{rank}"; "" selects a LeaderWorkerSet's names.
  std::string followers = {};
};

// Returns the members' URLs in the order of their ranks: none if the size is 1, and only the
// leader's for a follower. `port` applies to hosts without one. Errors name the flag.
[[nodiscard]] Result<std::vector<Url>> group_members(const GroupSettings& settings,
                                                     std::uint16_t port);

// The first label of a DNS name, which is the pod's name; else the whole address.
[[nodiscard]] std::string member_name(const Url& member);

}  // namespace dynamod::agent
