// Metrics by adapter, for the busiest ones only. Safe to use from any thread.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>

#include "base/mutex.h"
#include "base/result.h"
#include "gateway/requests/version_usage.h"

namespace dynamod::gateway {

class AdapterUsage {
 public:
  static constexpr std::size_t kReportedMax = 100;
  // Bounds the memory and the cost of a scrape. Further adapters wait for the next age().
  static constexpr std::size_t kTrackedMax = 4096;
  static constexpr Duration kAgingInterval = std::chrono::seconds(15);

  struct Counters {
    std::atomic<std::uint64_t> requests = 0;
    std::atomic<std::uint64_t> errors = 0;
    std::atomic<std::uint64_t> misses = 0;
    std::atomic<std::uint64_t> in_flight = 0;
    VersionUsage stable;
    VersionUsage canary;
  };

  // kTwo: the adapter has a canary. Up to kReportedMax of those are tracked and reported by version
  // beyond the limits above.
  enum class Versions : std::uint8_t { kOne, kTwo };

  // Counts a request, also as in flight; the caller counts its end. Null if it is not tracked.
  [[nodiscard]] std::shared_ptr<Counters> begin(const std::string& name,
                                                Versions versions = Versions::kOne);

  // Call every kAgingInterval. Halves the weight of past requests and, if more than half of
  // kTrackedMax are tracked, forgets the least used adapters that are idle.
  void age();

  // The series of the kReportedMax adapters with the most recent and running requests.
  [[nodiscard]] std::string metrics_text() const;

 private:
  struct Entry {
    std::shared_ptr<Counters> counters;
    double recent = 0;
    Versions versions = Versions::kOne;  // Its last request has set this.
  };

  mutable Mutex mutex_;
  std::unordered_map<std::string, Entry> entries_ DYN_GUARDED_BY(mutex_);
};

}  // namespace dynamod::gateway
