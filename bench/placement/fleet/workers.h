// A model of the workers: host slots with LRU eviction, one load at a time, and the holdings that
// an agent would report. Times are seconds since the start of the simulation.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "protocol/placement/holdings.h"

namespace dynamod::bench {

using AdapterId = std::uint32_t;

[[nodiscard]] placement::Version version_of(AdapterId adapter);

// What a request found on its worker.
struct Admission {
  bool starts_load = false;
  bool meets_full_batch = false;
  std::uint32_t requests_before = 0;
  double ready_at = 0;  // when its adapter is or was loaded
};

class SimulatedWorker {
 public:
  SimulatedWorker(placement::Slots slots, double load_seconds)
      : slots_(slots), load_seconds_(load_seconds) {}

  [[nodiscard]] Admission admit(AdapterId adapter, double now);
  void finish_load(AdapterId adapter);
  void finish_request(AdapterId adapter, double now);

  // The first is a snapshot; the others hold the copies that have changed.
  [[nodiscard]] placement::HoldingsUpdate take_update();

  [[nodiscard]] std::uint32_t requests() const { return requests_; }

 private:
  struct Copy {
    bool is_loaded = false;
    double ready_at = 0;
    double last_use = 0;
    std::uint32_t requests = 0;
  };

  void evict_for_load();

  placement::Slots slots_;
  double load_seconds_;
  double loader_free_at_ = 0;
  std::map<AdapterId, Copy> copies_;
  std::set<AdapterId> changed_;
  std::uint32_t requests_ = 0;
  std::uint32_t active_adapters_ = 0;
  std::uint32_t queued_loads_ = 0;
  std::uint64_t sequence_ = 0;
};

}  // namespace dynamod::bench
