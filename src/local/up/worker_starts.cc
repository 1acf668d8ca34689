// Hands out the GPUs in the order in which the node will.
#include "local/up/worker_starts.h"

#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "local/up/engine_command.h"
#include "local/up/engine_start.h"

namespace dynamod::cli {

WorkerStarts plan_worker_starts(const EngineMachine& machine, EngineCommand command,
                                const EngineModel& model, WorkerShape shape) {
  const std::vector<std::size_t> positions = freest_gpus_first(machine.gpus);
  EngineMachine part = machine;
  part.has_assigned_gpus = command.variables.try_emplace("CUDA_VISIBLE_DEVICES").second;
  WorkerStarts planned;
  for (std::size_t next = 0; planned.starts.size() < shape.workers && !planned.refusal;) {
    part.gpus.clear();
    while (part.gpus.size() < shape.gpus && next < positions.size())
      part.gpus.push_back(machine.gpus[positions[next++]]);
    Result<EngineStart> start = plan_engine_start(part, command, model);
    if (start) {
      planned.starts.push_back(*std::move(start));
    } else {
      planned.refusal = std::move(start).error();
    }
  }
  return planned;
}

std::vector<std::string> new_note_lines(const std::vector<EngineStart>& starts,
                                        std::set<std::string>& printed) {
  std::vector<std::string> lines;
  for (const EngineStart& start : starts) {
    for (const EngineNote& note : start.notes) {
      if (printed.insert(note.key()).second) lines.push_back(note.line);
    }
  }
  return lines;
}

}  // namespace dynamod::cli
