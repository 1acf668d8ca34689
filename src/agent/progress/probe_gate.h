// Keeps the agent's own requests out of a batch with a client's request that must be alone in it;
// see engines::is_unbatchable(). Requests of one side do not wait for each other.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "base/broadcast.h"

namespace dynamod::agent {

// Marks such a request on its way from the carrier to WatchedTransport, which removes it.
inline constexpr std::string_view kUnbatchableHeader = "x-dynamod-unbatchable";

// It outlives its passes and waits.
class ProbeGate {
  struct Leave {
    Broadcast* emptied;

    void operator()(std::size_t* count) const {
      if (--*count == 0) emptied->notify_all();
    }
  };

 public:
  enum class Side : std::uint8_t { kProbe, kClient };

  // Keeps the other side out until it is destroyed.
  using Pass = std::unique_ptr<std::size_t, Leave>;

  [[nodiscard]] bool is_open(Side side) const {
    return (side == Side::kProbe ? clients_ : probes_) == 0;
  }

  [[nodiscard]] Task<Pass> enter(Side side) {
    while (!is_open(side)) co_await emptied_.wait();
    co_return enter_now(side);
  }

  // For a side that is open, or a request that the engine already has.
  [[nodiscard]] Pass enter_now(Side side) {
    return {&++(side == Side::kProbe ? probes_ : clients_), Leave{&emptied_}};
  }

 private:
  std::size_t probes_ = 0;
  std::size_t clients_ = 0;
  Broadcast emptied_;
};

}  // namespace dynamod::agent
