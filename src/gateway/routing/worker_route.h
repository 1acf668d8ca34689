// The arguments and the result of Balancer::route().
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "gateway/routing/choice.h"
#include "gateway/routing/held_versions.h"
#include "gateway/routing/work_estimates.h"
#include "protocol/placement/prompt.h"

namespace dynamod::gateway {

inline const placement::Version kBaseVersion;
inline const placement::Prompt kNoPrompt;

// Describes the request to route. It does not own the version, the name or the prompt.
struct Wanted {
  [[nodiscard]] static Wanted base_model() {
    return {kBaseVersion, "", {.copies_max = 0, .needs_batch_slot = false}};
  }

  [[nodiscard]] bool is_base_model() const { return version.uid.empty(); }

  const placement::Version& version;
  std::string_view name;
  Demand demand = {};
  Holders holders = Holders::kAny;  // kLoadedOnly adds no copy
  const placement::Prompt* prompt = &kNoPrompt;
  // The answer begins with its first token, so until then the request can move without losing
  // output.
  bool is_movable = false;
  TenantKey tenant = 0;
};

struct Constraints {
  std::vector<WorkerId> excluded = {};
  // No other worker is chosen, and this one's health is ignored.
  std::optional<WorkerId> only = std::nullopt;
  Preferences preferences = {};
  SteadyTime now = {};
};

// A request that counts as in flight until it is passed to FleetView::finish().
struct WorkerRoute {
  WorkerId worker = 0;
  bool adds_copy = false;
  bool is_loading = false;      // It is also true if the route adds a copy.
  HeldVersion* held = nullptr;  // null for the base model
  Visit visit = {};
  // The caller should pass it to open_copy() at once, and have that worker load the version.
  std::optional<WorkerId> background_copy = std::nullopt;
  bool is_background = false;
  // It is set for a detour (see Choice), which the caller must end if its load takes longer.
  std::optional<Duration> detour_limit = std::nullopt;
  QueuedWork work = {};
  std::uint64_t ticket = 0;  // orders the movable requests of a worker; 0 for others
  bool is_backlog = false;   // Balancer::reconsider() may move it
  std::uint64_t first_tokens_seen = 0;
  std::uint32_t progress_seen = 0;  // Counts the calls of reconsider() that saw new output.
  std::uint64_t order = 0;
  bool is_queued = false;  // FleetView::place_in_queue() counts it.
};

}  // namespace dynamod::gateway
