#include "cli/serve/rank_raiser.h"

#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "adapter/cache/rank_request.h"
#include "base/async.h"
#include "base/result.h"
#include "base/system/offload.h"
#include "cli/serve/served_models.h"
#include "install/install_names.h"
#include "kinds/graph/graph_component_deployment.h"
#include "kinds/names.h"
#include "kinds/worker/idle_state.h"
#include "local/serve/engine_room.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

namespace {

using serve::RaisePhase;

// After --detach only the log is left.
void report_raise(Instance& instance, InstanceScreen& screen, const std::string& line) {
  screen.say(ui::terminal_line(line));
  instance.doors.log.info("The rank limit changes", {{"step", line}});
}

Task<adapter::RankRequest> await_rank_request(MachineDoors* doors, serve::ServePlan plan) {
  for (;;) {
    auto read = [root = plan.machine->cache_dir] { return adapter::read_rank_request(root); };
    std::optional<adapter::RankRequest> request =
        co_await offload(*doors->offload, std::move(read));
    if (request && request->rank > plan.rank_limit) co_return *std::move(request);
    co_await doors->clock->sleep_for(poll_pause(Duration::zero()));
  }
}

// Loads and requests wait for the edit, so it is repeated until it is stored, as on a full disk.
Task<> replace_engines(Instance* instance, InstanceScreen* screen, serve::ServePlan plan) {
  plan.rank_ceiling = 0;
  plan.is_replacement = true;
  const local::Manifest graph{"the graph", serve::graph_manifest(plan)};
  for (bool has_warned = false;; has_warned = true) {
    const auto applied = co_await instance->apply(graph);
    if (applied) co_return;
    if (!has_warned)
      report_raise(*instance, *screen, "warning: the restart waits: " + applied.error().message);
    co_await instance->doors.clock->sleep_for(poll_pause(Duration::zero()));
  }
}

Task<RaisePhase> await_raise(Instance* instance, std::string graph) {
  const client::ListQuery query{
      .ns = std::string(kDefaultNamespace),
      .label_selector = fmt::format("{}={}", kinds::kGraphDeploymentLabel, graph)};
  RaisePhase phase = RaisePhase::kOrdered;
  while (phase == RaisePhase::kOrdered || phase == RaisePhase::kStarting) {
    co_await instance->doors.clock->sleep_for(poll_pause(Duration::zero()));
    const auto workers =
        co_await instance->machine.client().list<kinds::DynamoComponentDeployment>(query);
    if (workers && !workers->empty())
      phase = serve::next_raise_phase(phase, kinds::idle_state_of(workers->front().metadata));
  }
  co_return phase;
}

}  // namespace

Async<> raise_rank_on_request(Instance* instance, InstanceScreen* screen, serve::ServePlan plan,
                              serve::SlotChoice larger) {
  const adapter::RankRequest request = co_await await_rank_request(&instance->doors, plan);
  serve::ServePlan raised = plan;
  raised.rank_limit = larger.settings.rank;
  raised.slot_flags = larger.flags;
  report_raise(*instance, *screen,
               fmt::format("{} has rank {}, so the engine restarts with rank limit {} instead of "
                           "{}. Running answers finish first, and other requests wait.",
                           request.name, request.rank, raised.rank_limit, plan.rank_limit));
  for (const std::string& line : larger.report) report_raise(*instance, *screen, line);
  co_await replace_engines(instance, screen, raised);
  const RaisePhase end = co_await await_raise(instance, serve::graph_name(plan.base_name));
  if (end == RaisePhase::kServing) {
    report_raise(*instance, *screen,
                 fmt::format("The engine serves with rank limit {}.", raised.rank_limit));
    co_return Result<>();
  }
  report_raise(*instance, *screen,
               fmt::format("The engine cannot start with rank limit {}. It goes back to {}, and "
                           "refuses adapters of a higher rank.",
                           raised.rank_limit, plan.rank_limit));
  co_await replace_engines(instance, screen, std::move(plan));
  co_return Result<>();
}

}  // namespace dynamod::cli
