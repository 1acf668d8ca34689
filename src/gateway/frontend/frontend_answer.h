// What an answer of Dynamo's frontend means for its request. The frontend learns of loads, unloads
// and dead workers late, and its errors name no worker. Pure.
#pragma once

#include <chrono>
#include <cstdint>

#include "base/system/clock.h"

namespace dynamod::gateway {

// How long the frontend may take to learn of a load. Every update brings a new versioned name, so
// a request waits longer for one.
inline constexpr Duration kFrontendLagLimit = std::chrono::seconds(2);
inline constexpr Duration kVersionedLagLimit = std::chrono::seconds(15);

struct FrontendAnswer {
  int status = 200;  // or that of a stream's first event
  bool is_for_adapter = false;
  bool has_versioned_name = false;
  bool has_prefill = false;  // the request needs a holder of each role
  bool has_changed = false;  // a copy was loaded or unloaded a moment ago
  bool is_pinned = false;
  bool was_doubtful = false;  // an earlier answer, since the last load
};

enum class FrontendVerdict : std::uint8_t {
  kFinal,
  kLagging,   // the frontend may not know yet who holds the name
  kDoubtful,  // a bad request, or the chosen worker has just unloaded the adapter or left
  kBroken,    // the chosen worker has failed
};

[[nodiscard]] FrontendVerdict read_frontend_answer(const FrontendAnswer& answer);

}  // namespace dynamod::gateway
