// Every ready pod counts, whatever its agent says: the frontend sends it requests.
#include "gateway/frontend/frontend_fleet.h"

#include <algorithm>

#include "protocol/engines/dynamo_runtime.h"

namespace dynamod::gateway {

namespace {

// The command line may lower what the worker's card says, and only one of them may be known.
std::size_t batch_size_of(const Worker& worker) {
  const std::uint32_t reported = worker.sequences;
  const std::uint32_t stated = worker.pod.sequences;
  return reported == 0 || stated == 0 ? std::max(reported, stated) : std::min(reported, stated);
}

// The reserve replaces finished requests without a pause, and evens out the frontend's choices.
// With prefill workers, it also holds the requests that are there.
std::size_t window_for(std::size_t sequences, bool has_prefill) {
  if (sequences == 0) return SIZE_MAX;
  return sequences + std::max<std::size_t>(2, sequences / (has_prefill ? 2 : 8));
}

// Sums up the decode workers of one generation.
struct GenerationSize {
  std::size_t workers = 0;
  std::size_t sequences = 0;
  std::size_t holders_sequences = 0;
  bool has_prefill = false;
};

}  // namespace

FrontendFleet frontend_fleet(const BaseWorkers& base, const Model* model) {
  FrontendFleet fleet;
  std::map<std::uint64_t, GenerationSize> generations;
  bool is_size_known = true;
  bool are_slots_known = true;
  bool has_prefill = false;
  base.for_each_worker(model, [&](const WorkerPtr& worker, BaseWorkers::WorkerState state) {
    (worker->has_versioned_names ? fleet.has_versioned_names : fleet.has_plain_names) = true;
    fleet.has_agentless_worker |= !state.is_usable && !worker->pod.engine;
    const bool is_first = !fleet.board || worker->pod.uid < fleet.board->pod.uid;
    if (state.is_usable && worker->takes_shares && is_first) fleet.board = worker;
    GenerationSize& generation = generations[worker->pod.generation];
    if (worker->pod.role == Role::kPrefill) {
      has_prefill = generation.has_prefill = true;
      fleet.overrides_kv |= worker->pod.overrides_kv;
      return;
    }
    if (++generation.workers == 1) ++fleet.generations;
    const std::size_t size = batch_size_of(*worker);
    is_size_known = is_size_known && size > 0;
    generation.sequences += size;
    are_slots_known = are_slots_known && state.batch_slots > 0;
    fleet.batch_slots += state.batch_slots;
    if (!state.is_holder) return;
    generation.holders_sequences += size;
    ++fleet.holders;
  });
  if (!are_slots_known) fleet.batch_slots = 0;
  if (!is_size_known) return fleet;
  GenerationSize serving;
  for (const auto& [key, generation] : generations) {
    if (has_prefill && !generation.has_prefill) continue;  // The frontend sends it nothing.
    serving.sequences += generation.sequences;
    serving.holders_sequences += generation.holders_sequences;
  }
  fleet.window = window_for(serving.sequences, has_prefill);
  fleet.model_window = window_for(serving.holders_sequences, has_prefill);
  return fleet;
}

bool has_unsalted_worker(const BaseWorkers& base,
                         std::optional<engines::EngineVersion> frontend_version) {
  bool is_found = false;
  base.for_each_worker(nullptr, [&](const WorkerPtr& worker, BaseWorkers::WorkerState) {
    const WorkerPod& pod = worker->pod;
    is_found |= pod.is_dynamo_sglang &&
                engines::dynamo_lacks(pod.dynamo_version ? pod.dynamo_version : frontend_version,
                                      engines::Behavior::kSglangTakesSalt);
  });
  return is_found;
}

std::map<std::uint64_t, bool> holding_instances(const BaseWorkers& base, const Model& model) {
  std::map<std::uint64_t, bool> instances;
  base.for_each_worker(&model, [&](const WorkerPtr& worker, BaseWorkers::WorkerState state) {
    instances[worker->instance_id] |= state.is_holder;
  });
  return instances;
}

GatewayQueue::Window frontend_window(const FrontendFleet& fleet, const GatewayOptions& options) {
  using enum GatewayQueue::Holding;
  using enum placement::EngineSize;
  return {fleet.window, options.no_fair_queue ? kUnderOverload : kAlways,
          fleet.window == SIZE_MAX ? kUnknown : kKnown};
}

}  // namespace dynamod::gateway
