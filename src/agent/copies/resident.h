// One adapter in the engine, which takes one host slot.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/system/clock.h"
#include "protocol/placement/version.h"

namespace dynamod::agent {

struct Weights {
  std::string directory = {};  // "" if the engine does not say
  std::string digest = {};     // "" outside the cache

  friend bool operator==(const Weights&, const Weights&) = default;
};

//   kLoading -> kLoaded -> kUnloading -> kGone
//
// A call without an answer leads to kUnknown. A list of the engine, or another unload, resolves it.
enum class ResidentState : std::uint8_t { kLoading, kLoaded, kUnloading, kUnknown, kGone };

// Why it is in the engine. Every resident that is not kept is a spare.
enum class Role : std::uint8_t {
  kKept,        // the operator wants it; it is never evicted
  kDemand,      // requests loaded it; it stays until its slot is needed
  kOutdated,    // as kDemand, but a newer version is here, or the agent's last run loaded it
  kSuperseded,  // the version that was kept before an update; gateways may have no other
  kReleased,    // the operator no longer keeps it; it serves gateways that do not know yet
  kUnwanted,    // it serves no new request
};

struct Resident {
  std::uint64_t serial = 0;
  std::string name = {};  // the clients' name
  std::string engine_name = {};
  Weights weights = {};
  // Set only if the engine identifies adapters by them.
  std::string slug = {};
  std::optional<std::uint32_t> lora_id = {};

  ResidentState state = ResidentState::kLoading;
  SteadyTime state_since{};
  Role role = Role::kDemand;
  bool is_closed = false;  // it takes no new request, so that it becomes idle

  std::uint32_t leases = 0;
  SteadyTime reserved_until{};  // for requests that bypass the agent
  SteadyTime last_used{};
  std::uint64_t use_order = 0;  // the highest was used last

  std::vector<placement::Version> versions = {};  // those that it answers for, oldest first
  std::optional<placement::Version> kept_version = {};

  [[nodiscard]] bool has_call() const {
    return state == ResidentState::kLoading || state == ResidentState::kUnloading;
  }

  [[nodiscard]] bool is_open() const {
    return state == ResidentState::kLoaded && !is_closed && role != Role::kUnwanted;
  }
};

using ResidentPtr = std::shared_ptr<Resident>;

}  // namespace dynamod::agent
