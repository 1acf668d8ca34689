// Judges how far the pods of one role of workers have come, and whether waiting will help. Pure.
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

}  // namespace dynamod::controllers::graph
