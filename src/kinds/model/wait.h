// The one rule for when waiting for a model ends. Commands and publishing differ only in their
// Patience. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/system/clock.h"
#include "kinds/model/reasons.h"

namespace dynamod::kinds {

inline constexpr Duration kNoEnd = Duration::max();
// The operator repeats a failed load after 30 s.
inline constexpr Duration kOneRetry = std::chrono::seconds(35);

// Says how long each kind of obstacle may last. Work in progress is always waited for, and a
// failure that needs a change never is.
struct Patience {
  Duration for_pods = kNoEnd;    // There are too few workers, or there is no gateway.
  Duration for_outage = kNoEnd;  // A worker is unready, or does not answer.
  Duration for_retry = {};       // A load has failed, and the next one may not.
  Duration for_late_files = {};  // The files may still be on their way to the source.
  bool are_pods_starting = false;
};

[[nodiscard]] Duration patience_for(std::string_view reason, const Patience& patience);

// Applies the default patience, which needs no memory.
[[nodiscard]] inline bool ends_wait(std::string_view reason) {
  return patience_for(reason, {}) == Duration::zero();
}

// Follows one model. A failure keeps its age while a retry shows as progress.
class ModelWait {
 public:
  [[nodiscard]] bool gives_up(const std::string& reason, const Patience& patience, SteadyTime now);

 private:
  std::map<std::string, SteadyTime> first_seen_;
};

}  // namespace dynamod::kinds
