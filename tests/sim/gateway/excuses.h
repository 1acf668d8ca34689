// The only reasons for which a model that was serving may begin to fail requests. Pure.
#pragma once

#include <chrono>
#include <string_view>

#include "base/system/clock.h"

namespace dynamod::sim {

// How long before a request began a fault still counts. A worker has this long to restart or to
// terminate, and a request is held for as long.
inline constexpr Duration kFaultCountsFor = std::chrono::seconds(35);

// What was true of one model between kFaultCountsFor before a request and its end.
struct Circumstances {
  bool gateway_killed = false;  // during the request itself
  bool holder_killed = false;   // an agent, engine or pod with the model's files
  bool worker_replaced = false;
  bool has_unkept_version = false;  // OnDemand without kept copies, or a canary
  bool is_suspended = false;
  bool was_scaled_to_zero = false;
  bool source_unavailable = false;  // an outage, slow downloads, or overwritten files
  bool source_unusable = false;     // a revoked key, a full disk, or an overwrite with bad weights
  bool has_peers = false;
  bool has_roles = false;  // prefill and decode workers
  bool was_overwritten = false;
  bool adds_pin = false;  // an unfinished update pins the URI that has served without a pin
};

// "" if there is none.
[[nodiscard]] std::string_view find_excuse(const Circumstances& facts);

}  // namespace dynamod::sim
