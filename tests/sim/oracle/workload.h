// A job: the fleet that it starts on, its requests, and the planned events during it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "protocol/engines/slot_rules.h"
#include "sim/gateway/batch_scheduler.h"

namespace dynamod::sim {

enum class MaxTokens : std::uint8_t { kExact, kGenerous, kAbsent };

struct Ask {
  std::string adapter = {};                   // "" for the base model
  Duration answer = std::chrono::seconds(1);  // while nothing delays the engine's steps
  std::size_t prompt_bytes = 1000;
  bool is_streamed = false;
  MaxTokens max_tokens = MaxTokens::kExact;
  Duration at = {};

  [[nodiscard]] std::size_t tokens() const { return static_cast<std::size_t>(answer / kStepTime); }
};

struct PlannedEvent {
  // A new worker is ready at once. The oldest is the one that is deleted.
  enum class Kind : std::uint8_t { kAddWorker, kDeleteWorker, kRollGateways };

  Duration at;
  Kind kind;
};

struct Workload {
  std::string summary = {};  // what the numbers do not say
  int workers = 1;           // With 0, the fleet has served before, and was scaled to zero.
  int gateways = 1;
  placement::Slots slots = {.host = engines::kDefaultHostSlots,
                            .batch = engines::kDefaultBatchSlots};
  std::size_t sequences = 256;  // --max-num-seqs
  std::size_t kept = 0;         // This many of the adapters keep a copy. The others are OnDemand.
  // If it is set, this many clients each send the next request when their last one has ended.
  // Downloads would add up for each of them, so the workers then have the files, as bare ones do.
  std::size_t pool = 0;
  std::vector<Ask> asks = {};             // by time
  std::vector<PlannedEvent> events = {};  // by time
  // Every answer is promised, also one that the bare engines lose to a grace period.
  bool promises_all = false;

  [[nodiscard]] std::vector<std::string> adapters() const;
  [[nodiscard]] std::size_t count(PlannedEvent::Kind kind) const;
  // One line.
  [[nodiscard]] std::string describe() const;

  // Each worker is deleted a moment after its replacement is ready, which takes `startup`.
  void roll_workers(Duration at, Duration startup);
};

// Its cost is bounded, so a job that is extreme in one respect is modest in others.
[[nodiscard]] Workload random_workload(std::uint64_t seed);

}  // namespace dynamod::sim
