// Judges how far the pods of one role of workers have come, whether waiting will help, and whether
// they can sleep. Pure.
#pragma once

#include <string>

#include "controllers/graph/generations/observed_workers.h"
#include "controllers/graph/idle/idle_step.h"

namespace dynamod::controllers::graph {

struct RoleStart {
  PodProgress progress = PodProgress::kServing;
  std::string trouble = {};  // See IdleScene::pod_trouble.
};

[[nodiscard]] RoleStart judge_start(const kinds::Component& wanted, const ObservedComponent& role,
                                    WallTime now);

// Returns whether the role keeps its pods while it is idle, because all of their engines can sleep.
// Pods that have been told to stop are never kept.
[[nodiscard]] bool can_sleep(const ObservedComponent& role);

}  // namespace dynamod::controllers::graph
