// Decides which of a fleet's waiting looks starts next. Pure.
//
// Looks wait in lanes, one for each store or folder and each urgency. A free slot goes to the lane
// with the fewest running looks, and each lane has a limit. So a store that hangs, or adapters that
// fail, take only their own share, and models in use never wait behind quiet ones.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace dynamod::controllers::model {

enum class LookUrgency : std::uint8_t { kAwaited, kInUse, kFailing, kQuiet };

struct LookLane {
  LookUrgency urgency = LookUrgency::kInUse;
  std::string origin = {};

  friend auto operator<=>(const LookLane&, const LookLane&) = default;
};

// With a store that takes 400 ms, one lane reads 2,400 sources in 30 s.
inline constexpr std::size_t kLaneLooksMax = 32;
inline constexpr std::size_t kBackgroundLaneLooksMax = 8;
// Beyond this many running looks, only a lane that has none may start one.
inline constexpr std::size_t kSharedLooksMax = 40;
// An agent takes 64 calls of the operator at once, of which 8 are resolves.
inline constexpr std::size_t kFleetLooksMax = 56;

template <class Look>
class LookQueue {
 public:
  void push(const LookLane& lane, Look look) { lanes_[lane].waiting.push_back(std::move(look)); }

  // Counts the returned look as running until finish() is called with its lane.
  [[nodiscard]] std::optional<std::pair<LookLane, Look>> start_next() {
    auto next = lanes_.end();
    for (auto entry = lanes_.begin(); entry != lanes_.end(); ++entry) {
      const Lane& lane = entry->second;
      if (lane.waiting.empty() || lane.running >= limit_of(entry->first.urgency)) continue;
      if (next == lanes_.end() || lane.running < next->second.running) next = entry;
    }
    if (next == lanes_.end()) return std::nullopt;
    Lane& lane = next->second;
    if (running_ >= (lane.running == 0 ? kFleetLooksMax : kSharedLooksMax)) return std::nullopt;
    ++running_;
    ++lane.running;
    std::pair<LookLane, Look> started(next->first, std::move(lane.waiting.front()));
    lane.waiting.pop_front();
    return started;
  }

  void finish(const LookLane& key) {
    Lane& lane = lanes_.at(key);
    --running_;
    --lane.running;
    if (lane.running == 0 && lane.waiting.empty()) lanes_.erase(key);
  }

 private:
  struct Lane {
    std::deque<Look> waiting;
    std::size_t running = 0;
  };

  [[nodiscard]] static std::size_t limit_of(LookUrgency urgency) {
    return urgency <= LookUrgency::kInUse ? kLaneLooksMax : kBackgroundLaneLooksMax;
  }

  std::map<LookLane, Lane> lanes_;
  std::size_t running_ = 0;
};

}  // namespace dynamod::controllers::model
