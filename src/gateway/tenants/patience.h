// Keeps a tenant whose clients give up from queueing more requests than can be answered in time.
// Without it, engines would start each request just before its client leaves. Pure.
//
//   unlimited --most recent requests are abandoned, under load--> limited
//   limited   --the load has ended, or a limit cannot help------> unlimited
//
// The limit is on the requests whose answers have not begun, since their number sets the wait of
// the next one. Early answers raise it; late ones and abandoned requests lower it. Clients that
// wait never set one.
#pragma once

#include <bitset>
#include <cstddef>
#include <optional>

#include "base/system/clock.h"

namespace dynamod::gateway {

// Of one tenant's requests for one base model and its adapters.
class Patience {
 public:
  struct Request {
    SteadyTime arrived_at = {};
    std::size_t ahead = 0;  // the requests that were unanswered then
    std::optional<Duration> first_byte = std::nullopt;
  };

  enum class End : std::uint8_t { kAnswered, kAbandoned, kFailed };

  // Returns nothing if its client would probably give up first. Otherwise end() must follow once.
  [[nodiscard]] std::optional<Request> admit(SteadyTime now);
  // The model's answer has begun. `queued` is its time in fair queues, as far as that is known.
  void note_first_byte(Request& request, Duration queued, SteadyTime now);
  void end(const Request& request, End end, Duration queued, SteadyTime now);

  // How long its clients wait. Zero before one has given up.
  [[nodiscard]] Duration patience() const { return patience_; }

 private:
  static constexpr std::size_t kRemembered = 16;

  void note_abandoned(const Request& request, Duration queued, SteadyTime now);
  void remember(bool is_abandoned);
  [[nodiscard]] bool is_mostly_abandoned() const;
  [[nodiscard]] bool has_load_ended(SteadyTime now) const;
  void move_limit(const Request& request, double steps);
  void lift_limit();

  std::size_t unanswered_ = 0;
  std::optional<double> limit_;
  bool sees_queue_ = false;  // the wait is in a fair queue, and not hidden in the engines
  Duration patience_ = {};
  Duration quickest_ = Duration::max();  // first byte without the queue, since the limit was set
  std::bitset<kRemembered> abandoned_;   // bit 0 is the latest request
  std::size_t remembered_ = 0;
  std::size_t answered_ahead_ = 0;  // `ahead` of the latest answered request
  SteadyTime answered_at_ = SteadyTime::min();
  SteadyTime abandoned_at_ = {};
  SteadyTime refused_at_ = SteadyTime::min();
};

}  // namespace dynamod::gateway
