// Decides which of a fleet's waiting calls to sources starts next. Pure.
//
// Calls wait in lanes, one for each store or folder and each urgency. A free slot goes to the lane
// with the fewest running calls, and the users of the queue reserve some slots for lanes that have
// none. So a store that hangs, or adapters that fail, take only their own share.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "kinds/model/dynamo_model.h"
#include "kinds/model/folder_model.h"
#include "protocol/lora/inner_prefix.h"

namespace dynamod::controllers::model {

enum class CallUrgency : std::uint8_t { kAwaited, kInUse, kFailing, kQuiet };

struct CallLane {
  CallUrgency urgency = CallUrgency::kInUse;
  std::string origin = {};

  friend auto operator<=>(const CallLane&, const CallLane&) = default;
};

// Returns the model's folder, or else the bucket or server of `uri`, or for a path its first
// directory.
[[nodiscard]] inline std::string lane_origin(const kinds::DynamoModel& model,
                                             const std::string& uri) {
  const auto& source = model.spec.source;
  if (kinds::is_folder_model(model.metadata) && source && !source->within.empty())
    return lora::prefix_root(source->within.front());
  return uri.substr(0, uri.find('/', uri.find("://") + 4));
}

template <class Call>
class CallQueue {
 public:
  void push(const CallLane& lane, Call call) {
    lanes_[lane].waiting.push_back(std::move(call));
    ++waiting_;
  }

  void push_front(const CallLane& lane, Call call) {
    lanes_[lane].waiting.push_front(std::move(call));
    ++waiting_;
  }

  // `may_start` gets a lane's urgency, the number of its running calls and its first waiting one.
  // The returned call counts as running until finish() is called with its lane.
  template <class MayStart>
  [[nodiscard]] std::optional<std::pair<CallLane, Call>> start_next(const MayStart& may_start) {
    auto next = lanes_.end();
    for (auto entry = lanes_.begin(); entry != lanes_.end(); ++entry) {
      const Lane& lane = entry->second;
      if (lane.waiting.empty() || (next != lanes_.end() && next->second.running <= lane.running) ||
          !may_start(entry->first.urgency, lane.running, lane.waiting.front()))
        continue;
      next = entry;
      if (lane.running == 0) break;  // There may be a lane for each model.
    }
    if (next == lanes_.end()) return std::nullopt;
    Lane& lane = next->second;
    --waiting_;
    ++running_;
    ++lane.running;
    std::pair<CallLane, Call> started(next->first, std::move(lane.waiting.front()));
    lane.waiting.pop_front();
    return started;
  }

  void finish(const CallLane& key) {
    Lane& lane = lanes_.at(key);
    --running_;
    --lane.running;
    if (lane.is_empty()) lanes_.erase(key);
  }

  template <class IsVoid>
  void erase_waiting(const IsVoid& is_void) {
    for (auto& [key, lane] : lanes_) waiting_ -= std::erase_if(lane.waiting, is_void);
    std::erase_if(lanes_, [](const auto& entry) { return entry.second.is_empty(); });
  }

  [[nodiscard]] std::size_t waiting() const { return waiting_; }

  [[nodiscard]] std::size_t running() const { return running_; }

 private:
  struct Lane {
    std::deque<Call> waiting;
    std::size_t running = 0;

    [[nodiscard]] bool is_empty() const { return running == 0 && waiting.empty(); }
  };

  std::map<CallLane, Lane> lanes_;
  std::size_t waiting_ = 0;
  std::size_t running_ = 0;
};

}  // namespace dynamod::controllers::model
