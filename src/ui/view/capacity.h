// How busy the workers of a base model are, and what they are short of. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "protocol/telemetry/activity.h"

namespace dynamod::view {

enum class Shortage : std::uint8_t { kNone, kWorkers, kBatchSlots, kHostSlots, kReadyWorker };

// "None", "Workers", "BatchSlots", "HostSlots" or "ReadyWorker".
[[nodiscard]] std::string_view to_string(Shortage shortage);

// Whether the workers have room for more of the slots that are short. Of several workloads, the one
// with the highest value counts.
enum class MoreSlots : std::uint8_t { kDoNotFit, kAtLimit, kNeedShorterContext, kUnknown, kFit };

// Summed over the ready workers.
struct WorkerPressure {
  std::uint64_t workers = 0;
  std::uint64_t waiting_in_engines = 0;
  std::uint64_t without_batch_slot = 0;
  std::uint64_t kv_caches = 0;  // those whose use is known
  std::uint64_t kv_cache_percent = 0;
  std::uint64_t host_slots = 0;
  std::uint64_t host_slots_taken = 0;  // Loads in progress take slots too.
  std::uint64_t downloads = 0;
};

struct Load {
  std::uint64_t running = 0;
  std::uint64_t waiting = 0;  // They wait in gateways, agents or engines.
  // The mean before the engine, of the recent requests and of those that still wait.
  double wait_seconds = 0;
  std::optional<double> kv_cache = {};  // 0 to 1: the mean share that running requests use
  Shortage shortage = Shortage::kNone;
  MoreSlots more_slots = MoreSlots::kUnknown;
  bool is_idle_or_waking = false;  // The lack of workers is no shortage then.

  friend bool operator==(const Load&, const Load&) = default;
};

// One sentence: what is short, and what to change.
[[nodiscard]] std::string_view shortage_text(const Load& load);

// `recent` is of the base model and all its adapters.
[[nodiscard]] Load load_of(const telemetry::RecentRequests& recent, const WorkerPressure& workers);

}  // namespace dynamod::view
