// A resident is one copy of an adapter in the engine, and takes one host slot. Each request that
// uses it holds a lease, and it is never unloaded while it has one.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/copies/lifecycle.h"
#include "base/system/clock.h"
#include "protocol/placement/version.h"

namespace dynamod::agent {

// Identifies the files that a resident was loaded from.
struct Weights {
  std::string directory = {};  // "" if the engine does not say
  std::string digest = {};     // "" outside the cache

  friend bool operator==(const Weights&, const Weights&) = default;
};

// Only ResidentTable::apply() changes its lifecycle.
struct Resident : Lifecycle {
  std::uint64_t serial = 0;
  std::string name = {};  // the clients' name
  std::string engine_name = {};
  Weights weights = {};
  // Set only if the engine identifies adapters by them.
  std::string slug = {};
  std::optional<std::uint32_t> lora_id = {};

  SteadyTime state_since{};
  SteadyTime closed_at{};
  std::uint32_t leases = 0;
  bool is_revoked = false;      // Every model that it answered for is deleted.
  SteadyTime reserved_until{};  // It counts as busy until then, for requests that bypass the agent.
  SteadyTime last_used{};
  std::uint64_t use_order = 0;  // the highest was used last
  std::string tenant = {};      // This tenant used it last; "" without an API key.

  std::vector<placement::Version> versions = {};  // It answers for these, oldest first.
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
