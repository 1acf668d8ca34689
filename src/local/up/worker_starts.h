// The starts of all engines of `demo` or `serve`, planned before anything is downloaded. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "local/up/engine_command.h"
#include "local/up/engine_start.h"

namespace dynamod::cli {

struct WorkerStarts {
  std::vector<EngineStart> starts = {};
  std::optional<Error> refusal = {};  // why the next worker cannot start
};

struct WorkerShape {
  std::size_t workers = 1;
  std::size_t gpus = 1;  // for each worker
};

// Plans engines that each get the freest GPUs that are left, as the node assigns them.
[[nodiscard]] WorkerStarts plan_worker_starts(const EngineMachine& machine, EngineCommand command,
                                              const EngineModel& model, WorkerShape shape);

// Returns the lines of the notes whose keys `printed` lacks, and adds those keys.
[[nodiscard]] std::vector<std::string> new_note_lines(const std::vector<EngineStart>& starts,
                                                      std::set<std::string>& printed);

}  // namespace dynamod::cli
