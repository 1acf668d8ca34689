// Events are forgotten an hour after they were last written, as a Kubernetes server's lease on them
// ends.
#pragma once

#include <deque>
#include <optional>

#include "local/apiserver/write_requests.h"

namespace dynamod::apiserver {

class EventExpiry {
 public:
  // Both outlive the object.
  EventExpiry(const Core& core, const WriteRequests& writes) : core_(core), writes_(writes) {}

  // Until it is cancelled. What was there at its start has the rest of its hour.
  [[nodiscard]] Async<> follow();

 private:
  struct Written {
    kube::ObjectKey key = {};
    Revision revision = 0;
    std::optional<SteadyTime> when = {};  // read from the event when its turn comes
  };

  [[nodiscard]] SteadyTime time_of(const StoredObject& event) const;
  [[nodiscard]] Async<> forget_old();

  const Core& core_;
  const WriteRequests& writes_;
  std::deque<Written> written_;  // the oldest first
};

}  // namespace dynamod::apiserver
