// Where most requests wait shows what is short.
#include "ui/view/capacity.h"

#include <algorithm>
#include <array>
#include <utility>

namespace dynamod::view {

namespace {

using telemetry::Measure;

// A shorter mean wait is that of a fleet which is merely well used.
constexpr double kNoticedWaitSeconds = 0.25;
constexpr std::uint64_t kThrashingLoadsMin = 10;

bool lacks_host_slots(const telemetry::RecentRequests& recent, const WorkerPressure& workers,
                      bool is_slow) {
  // Slots are nearly always full, since copies stay until another one needs the place.
  if (workers.host_slots == 0 || 10 * workers.host_slots_taken < 9 * workers.host_slots)
    return false;
  const std::uint64_t loads = recent.measures[Measure::kLoaded];
  const bool is_thrashing = loads >= kThrashingLoadsMin && 4 * loads >= recent.total();
  return is_thrashing || (is_slow && recent.measures[Measure::kHeld] > 0 && workers.downloads == 0);
}

Shortage shortage_of(const telemetry::RecentRequests& recent, const WorkerPressure& workers,
                     const Load& load) {
  const std::uint64_t held = recent.measures[Measure::kHeld];
  if (workers.workers == 0) return Shortage::kReadyWorker;
  const bool is_slow = load.wait_seconds >= kNoticedWaitSeconds;
  const std::uint64_t queued = load.waiting - held;
  if (queued > held && (is_slow || workers.waiting_in_engines > load.running))
    return 2 * workers.without_batch_slot > queued ? Shortage::kBatchSlots : Shortage::kWorkers;
  if (lacks_host_slots(recent, workers, is_slow)) return Shortage::kHostSlots;
  // Refusals keep a queue short.
  const bool sheds = 20 * recent.ended[telemetry::Outcome::kBusy] > recent.total();
  return sheds ? Shortage::kWorkers : Shortage::kNone;
}

}  // namespace

std::string_view to_string(Shortage shortage) {
  constexpr std::array kNames = {"None", "Workers", "BatchSlots", "HostSlots", "ReadyWorker"};
  return kNames.at(std::to_underlying(shortage));
}

std::string_view shortage_text(const Load& load) {
  if (load.is_idle_or_waking) return "The workers are idle or waking, and requests wait for them.";
  if (load.shortage == Shortage::kBatchSlots && load.more_slots != MoreSlots::kUnknown) {
    if (load.more_slots == MoreSlots::kAtLimit)
      return "Batch slots are short, and the workers are at or near the most that dynamod advises: "
             "add workers.";
    if (load.more_slots == MoreSlots::kNeedShorterContext)
      return "Batch slots are short, and more need a shorter context: lower --max-model-len "
             "(SGLang: --context-length), or add workers.";
    return load.more_slots == MoreSlots::kFit
               ? "Batch slots are short, and more would fit."
               : "Batch slots are short, and more would cost too much: add workers.";
  }
  if (load.shortage == Shortage::kHostSlots && load.more_slots != MoreSlots::kUnknown) {
    return load.more_slots == MoreSlots::kFit ? "Host slots are short, and more would fit."
                                              : "Host slots are short, and more would not fit: add "
                                                "workers, or give them more RAM.";
  }
  constexpr std::array kTexts = {
      "The workers are keeping up.", "Workers are short: add more.",
      "Batch slots are short: raise --max-loras (SGLang: --max-loras-per-batch).",
      "Host slots are short: raise --max-cpu-loras (SGLang: --max-loaded-loras).",
      "No worker is ready: start or repair one."};
  return kTexts.at(std::to_underlying(load.shortage));
}

Load load_of(const telemetry::RecentRequests& recent, const WorkerPressure& workers) {
  const auto& measures = recent.measures;
  const std::uint64_t at_engines = measures[Measure::kRunning];
  Load load{.running = at_engines - std::min(at_engines, workers.waiting_in_engines),
            .waiting =
                measures[Measure::kHeld] + measures[Measure::kQueued] + workers.waiting_in_engines};
  if (measures[Measure::kWaits] > 0) {
    load.wait_seconds = static_cast<double>(measures[Measure::kWaitMilliseconds]) / 1000 /
                        static_cast<double>(measures[Measure::kWaits]);
  }
  if (workers.kv_caches > 0) {
    load.kv_cache = static_cast<double>(workers.kv_cache_percent) / 100 /
                    static_cast<double>(workers.kv_caches);
  }
  load.shortage = shortage_of(recent, workers, load);
  return load;
}

}  // namespace dynamod::view
