#include "cli/serve/room_raiser.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "adapter/cache/room_request.h"
#include "base/async.h"
#include "base/result.h"
#include "base/system/offload.h"
#include "cli/serve/served_models.h"
#include "install/install_names.h"
#include "kinds/graph/graph_component_deployment.h"
#include "kinds/names.h"
#include "kinds/worker/idle_state.h"
#include "local/serve/engine_room.h"
#include "local/serve/vllm_choice.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

namespace {

using serve::EngineRoom;
using serve::RaisePhase;
using RoomRequests = std::vector<adapter::RoomRequest>;

// After --detach only the log is left.
void report_raise(const Instance& instance, InstanceScreen& screen, const std::string& line) {
  screen.say(ui::terminal_line(line));
  instance.doors.log.info("The engine's room for adapters changes", {{"step", line}});
}

std::string room_text(const EngineRoom& room) {
  return fmt::format("rank limit {}{}", room.rank_limit,
                     room.has_vocabulary ? fmt::format(" and {}", serve::kVocabularyFlag) : "");
}

std::vector<std::string> raise_lines(const EngineRoom& room, const serve::SlotChoice& next,
                                     const RoomRequests& requests) {
  const EngineRoom larger = room_of(next);
  std::vector<std::string> lines;
  if (larger.rank_limit > room.rank_limit) {
    const auto cause = std::ranges::max_element(requests, {}, &adapter::RoomRequest::rank);
    lines.push_back(fmt::format("{} has rank {}, so the rank limit rises from {} to {}.",
                                cause->name, cause->rank, room.rank_limit, larger.rank_limit));
  }
  if (larger.has_vocabulary != room.has_vocabulary) {
    const auto cause = std::ranges::find_if(requests, &adapter::RoomRequest::needs_vocabulary);
    lines.push_back(serve::vocabulary_flag_line(cause->name + " has"));
  }
  lines.insert(lines.end(), next.report.begin(), next.report.end());
  lines.emplace_back("The engine restarts. Running answers finish first, and other requests wait.");
  return lines;
}

// Loads and requests wait for the edit, so it is repeated until it is stored, as on a full disk.
Task<> replace_engines(Instance* instance, InstanceScreen* screen, serve::ServePlan plan) {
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

Task<RaisePhase> observe_raise(Instance* instance, std::string graph, RaisePhase phase) {
  const client::ListQuery query{
      .ns = std::string(kDefaultNamespace),
      .label_selector = fmt::format("{}={}", kinds::kGraphDeploymentLabel, graph)};
  const auto workers =
      co_await instance->machine.client().list<kinds::DynamoComponentDeployment>(query);
  if (!workers || workers->empty()) co_return phase;
  co_return serve::next_raise_phase(phase, kinds::idle_state_of(workers->front().metadata));
}

struct RoomPlan {
  serve::ServePlan plan;
  EngineRoom room;
};

}  // namespace

// A second request does not wait for the first restart, whose end may need that very adapter.
Async<> raise_room_on_request(Instance* instance, InstanceScreen* screen, serve::ServePlan plan,
                              serve::RoomChoice rooms) {
  const auto report = std::bind_front(report_raise, std::ref(*instance), std::ref(*screen));
  RoomPlan proven{plan, room_of(rooms.first)};
  RoomPlan wanted = proven;
  RaisePhase phase = RaisePhase::kServing;
  while (proven.plan.offer != serve::RoomOffer() && phase != RaisePhase::kFailed) {
    co_await instance->doors.clock->sleep_for(poll_pause(Duration::zero()));
    auto read = [root = plan.machine->cache_dir] { return adapter::read_room_requests(root); };
    const RoomRequests requests = co_await offload(*instance->doors.offload, std::move(read));
    if (const serve::SlotChoice* next = serve::next_room(wanted.room, rooms.larger, requests)) {
      for (const std::string& line : raise_lines(wanted.room, *next, requests)) report(line);
      wanted.room = room_of(*next);
      wanted.plan.rank_limit = wanted.room.rank_limit;
      wanted.plan.slot_flags = next->flags;
      wanted.plan.offer = serve::room_offer(wanted.room, rooms.larger);
      co_await replace_engines(instance, screen, wanted.plan);
      phase = RaisePhase::kOrdered;
    } else if (phase != RaisePhase::kServing) {
      phase = co_await observe_raise(instance, serve::graph_name(plan.base_name), phase);
      if (phase != RaisePhase::kServing) continue;
      report(fmt::format("The engine serves with {}.", room_text(wanted.room)));
      proven = wanted;
    }
  }
  if (phase != RaisePhase::kFailed) co_return Result<>();
  report(fmt::format("The engine cannot start with {}, so it goes back to {} for this run.",
                     room_text(wanted.room), room_text(proven.room)));
  proven.plan.offer = {};
  co_await replace_engines(instance, screen, proven.plan);
  co_return Result<>();
}

}  // namespace dynamod::cli
