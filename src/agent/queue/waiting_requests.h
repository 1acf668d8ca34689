// Tracks the requests that wait for their turn in the agent, for a host slot or in the fair queue.
// No engine has begun them, so gateways are told how many there are, and may recall them.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "base/system/clock.h"
#include "protocol/placement/work_report.h"

namespace dynamod::agent {

class WaitingRequest;

class WaitingRequests {
 public:
  // `on_change` is called whenever a wait begins or ends.
  explicit WaitingRequests(std::function<void()> on_change) : on_change_(std::move(on_change)) {}

  // Marks the request with this ID as recalled, and wakes it. It does nothing unless that request
  // is waiting now.
  void recall(std::string_view recall_id);
  [[nodiscard]] placement::QueueReport report(SteadyTime now) const;

 private:
  friend class WaitingRequest;

  std::function<void()> on_change_;
  std::list<SteadyTime> began_at_;  // The times are in ascending order.
  std::map<std::string_view, WaitingRequest*> by_id_;
};

// Follows all of one request's waits for its turn.
class WaitingRequest {
 public:
  // One of those waits, which lasts as long as this object.
  class Wait {
   public:
    // `wake` is called if the request is recalled.
    Wait(WaitingRequest& request, std::function<void()> wake);
    Wait(const Wait&) = delete;
    Wait& operator=(const Wait&) = delete;
    ~Wait();

   private:
    WaitingRequest& request_;
    SteadyTime began_at_;
    std::list<SteadyTime>::iterator entry_;
  };

  // `all` may be null. It and `clock` must outlive the object. A request without a `recall_id`
  // cannot be recalled.
  WaitingRequest(WaitingRequests* all, const Clock& clock, std::string recall_id)
      : all_(all), clock_(clock), recall_id_(std::move(recall_id)) {}

  WaitingRequest(const WaitingRequest&) = delete;
  WaitingRequest& operator=(const WaitingRequest&) = delete;

  [[nodiscard]] bool is_recalled() const { return is_recalled_; }

  // Returns the sum of the waits that have ended.
  [[nodiscard]] Duration waited() const { return waited_; }

  // This is called with true when a wait for a lease becomes one for
  // its turn, and with false when its own download or load begins.
  std::function<void(bool is_turn)> on_lease_wait = [](bool /*is_turn*/) {};
  // If it is set, it tells whether the request should end well before one that has run on this
  // adapter since before `since`. Such a request may use a copy that is closed to free its slot.
  std::function<bool(const std::string& engine_name, SteadyTime since)> would_end_first;

 private:
  friend class WaitingRequests;

  WaitingRequests* all_;
  const Clock& clock_;
  std::string recall_id_;
  std::function<void()> wake_;
  Duration waited_ = {};
  bool is_recalled_ = false;
};

}  // namespace dynamod::agent
