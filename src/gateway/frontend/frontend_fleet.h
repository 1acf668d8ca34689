// Summarizes the workers of one base model for requests that go through Dynamo's frontend. Such
// requests bypass the agents' queues, so the gateway needs the capacity of the whole fleet.
//
// A worker's batch size is the smaller of what its flags and its /metadata state. If its KV cache
// holds fewer sequences than that, the rest wait inside the engine, in their order of arrival.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "gateway/options.h"
#include "gateway/workers/base_workers.h"

namespace dynamod::gateway {

struct FrontendFleet {
  // Both are true while a change of the naming rolls through the workers.
  bool has_versioned_names = false;
  bool has_plain_names = false;
  // How many requests the frontend should have at a time, in all and for the model. Both are
  // SIZE_MAX unless every worker's batch size is known.
  std::size_t window = SIZE_MAX;
  std::size_t model_window = SIZE_MAX;
  // It is the sum over all decode workers, or 0 unless every one has a known limit.
  std::uint32_t batch_slots = 0;
  std::size_t holders = 0;  // the decode workers that have loaded the model
  // Gateways post their request counts to this worker's agent, to divide the window among
  // themselves. It may be null.
  WorkerPtr board = nullptr;
  std::size_t generations = 0;        // The number of generations that have a decode worker.
  bool has_agentless_worker = false;  // The gateway cannot know what such a worker holds.
  bool overrides_kv = false;          // A prefill worker sets a router mode other than `kv`.
};

// `model` is null for the base model.
[[nodiscard]] FrontendFleet frontend_fleet(const BaseWorkers& base, const Model* model);

// Returns true if the frontend may choose a dynamo.sglang that drops the salt. A worker that states
// no version has the frontend's, and if that is unknown too, it counts as current.
[[nodiscard]] bool has_unsalted_worker(const BaseWorkers& base,
                                       std::optional<engines::EngineVersion> frontend_version);

// Returns for each worker's instance ID whether that worker has loaded the model.
[[nodiscard]] std::map<std::uint64_t, bool> holding_instances(const BaseWorkers& base,
                                                              const Model& model);

// The window of the base model's queue. With --no-fair-queue it applies only under overload.
[[nodiscard]] GatewayQueue::Window frontend_window(const FrontendFleet& fleet,
                                                   const GatewayOptions& options);

}  // namespace dynamod::gateway
