// Remembers which content a version got from a load that named no digest, for the operator's next
// list. The copy itself may have been evicted by then.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <utility>

#include "base/document/json.h"
#include "base/system/clock.h"
#include "protocol/placement/version.h"

namespace dynamod::agent {

// The operator lists every 10 s, and may be restarting. A version that it misses keeps to its
// revision, and the next load reports it again.
inline constexpr std::size_t kFirstLoadsMax = 1000;
inline constexpr Duration kFirstLoadListedFor = std::chrono::minutes(2);

class FirstLoads {
 public:
  void add(placement::Version version, SteadyTime now) {
    if (loads_.size() == kFirstLoadsMax) loads_.pop_front();
    loads_.emplace_back(std::move(version), now);
  }

  // Returns the member "firstLoads" of GET /v1/loras.
  [[nodiscard]] json::array as_json(SteadyTime now) const {
    json::array entries;
    for (const auto& [version, time] : loads_) {
      if (now >= time + kFirstLoadListedFor) continue;
      entries.emplace_back(json::object{{"uid", version.uid},
                                        {"source", version.source},
                                        {"revision", version.revision},
                                        {"digest", version.digest}});
    }
    return entries;
  }

 private:
  std::deque<std::pair<placement::Version, SteadyTime>> loads_;
};

}  // namespace dynamod::agent
