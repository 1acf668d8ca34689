// How a leader keeps a follower's cache in step with its own. Pure; both sides use this file.
//
//   leader -> follower   POST /v1/group/sync   with a new ticket, valid until the answer
//   follower -> leader   GET /v1/group/plan, and then /v1/files, with that ticket
//
// Each side trusts only the address that it calls itself. So a ticket reaches only a follower, and
// a follower takes instructions and files only from its leader.
//
// The agents trust each other's host names, as the engine's ranks do. Whoever receives that traffic
// can read the group's adapters: a user who may edit EndpointSlices, an observer of the network, or
// a pod that inherits a follower's address while DNS is stale.
#pragma once

#include <cstddef>
#include <expected>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/result.h"

namespace dynamod::agent {

inline constexpr std::string_view kGroupSyncPath = "/v1/group/sync";
inline constexpr std::string_view kGroupPlanPath = "/v1/group/plan";
// The answer to a sync for which the follower's cache has no room.
inline constexpr int kFollowerFullStatus = 507;
// Enough for 60,000 adapters with their links.
inline constexpr std::size_t kSyncPlanBytesMax = std::size_t{16} << 20;
// Adapters that one follower copies at once.
inline constexpr std::size_t kFollowerCopiesMax = 4;

struct SyncPlan {
  std::string cache_root = {};        // the leader's, which the engine's paths begin with
  std::string leader = {};            // the agent's name in that cache
  std::set<std::string> needed = {};  // digests that the follower must have
  std::set<std::string> links = {};   // entries of SglangLinks that it must have
  // All that the leader holds. If it is set, the follower drops its other holds and links.
  std::optional<std::set<std::string>> held = {};
  // All that the leader's cache has. If it is set, the follower erases its other copies from there.
  std::optional<std::set<std::string>> cached = {};

  friend bool operator==(const SyncPlan&, const SyncPlan&) = default;
};

struct FollowerFailure {
  std::string summary;  // names the followers; all that clients see
  std::string cause;    // Describes the first follower's failure, with paths and addresses.

  [[nodiscard]] std::string message() const { return summary + ": " + cause; }
};

// Whether every follower has got some content.
using Replication = std::expected<void, FollowerFailure>;

[[nodiscard]] std::string encode_sync_plan(const SyncPlan& plan);
// Error kBadRequest for another format, and for a name that could lead out of the cache.
[[nodiscard]] Result<SyncPlan> parse_sync_plan(std::string_view text);

}  // namespace dynamod::agent
