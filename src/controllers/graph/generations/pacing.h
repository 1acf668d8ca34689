// Paces the change from one generation of workers to the next. A generation serves only while it
// has every role, so no role may lose its old pods much faster than the slowest role gains new
// ones.
//
// Each Deployment still replaces its own pods. But its new pods never count as available, so its
// maxUnavailable is exactly the number of old pods that may go. If the operator stops, the update
// pauses with both generations serving. An update within one generation is paced in the same way,
// with each role on its own. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "kinds/graph/graph_component.h"
#include "kinds/worker/copy_supply.h"

namespace dynamod::controllers::graph {

struct RoleProgress {
  enum class Stage : std::uint8_t { kPrefill, kDecode, kBoth };

  Stage stage = Stage::kBoth;
  std::int32_t replicas = 0;
  std::int32_t unavailable_max = 0;  // The user allows this many.
  std::int32_t new_serving = 0;
  bool lacks_room = false;  // One of its new pods cannot be scheduled.
  std::int32_t old_serving = 0;
  bool is_draining = false;  // One of its old pods is stopping, and may still have requests.
  kinds::CopySupply copies = kinds::CopySupply::kAmple;
};

// Returns how many of its old pods each role may have lost by now. A role with scarce copies stops
// one pod at a time. The last old decode pod outlives the old prefill pods, if the new generation
// serves and the user does not let all decode pods go.
[[nodiscard]] std::vector<std::int32_t> pace_update(std::span<const RoleProgress> roles);

// Returns the progress of a worker that has no new pod yet. It resolves the user's annotations as
// Kubernetes does.
[[nodiscard]] RoleProgress role_at_start(const kinds::Component& worker);

[[nodiscard]] bool is_recreated(const kinds::Component& worker);

// Edits the spec of a Deployment with a rolling update, so that only `released` old pods can go.
void hold_old_pods(json::object& spec, std::string_view released);

}  // namespace dynamod::controllers::graph
