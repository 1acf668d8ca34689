// Decides whether an answer of Dynamo's frontend is final, or why another attempt may succeed. This
// takes guessing: the frontend learns of loads, unloads and dead workers late, and its errors name
// no worker. Pure.
#pragma once

#include <chrono>
#include <cstdint>

#include "base/system/clock.h"

namespace dynamod::gateway {

// How long the frontend may take to learn of a load. Every update brings a new versioned name, so
// a request waits longer for one.
inline constexpr Duration kFrontendLagLimit = std::chrono::seconds(2);
inline constexpr Duration kVersionedLagLimit = std::chrono::seconds(15);

// A pin is a header that tells the frontend which worker to use. This says which roles are pinned.
enum class Pins : std::uint8_t {
  kNone,
  kPrefill,  // Without this pin, the frontend may prefill on a worker that lacks the adapter.
  kAll,      // These avoid a worker that is in doubt, and the request can do without them.
};

// Says when a request is pinned for all roles, if the frontend's router mode honours pins.
enum class Steering : std::uint8_t { kIfInDoubt, kAlways, kNever };

// Describes an answer, and what the gateway knows about the attempt that got it.
struct FrontendAnswer {
  int status = 200;         // For a stream, this is the status of its first event.
  bool is_aborted = false;  // The status is a success, but the engine has aborted the answer.
  bool is_for_adapter = false;
  bool has_versioned_name = false;
  bool has_prefill = false;  // the request needs a holder of each role
  bool has_changed = false;  // a copy was loaded or unloaded a moment ago
  Pins pins = Pins::kNone;
  bool was_doubtful = false;    // An answer since the last load was already kDoubtful.
  bool says_not_ready = false;  // See worker::says_not_ready().
  bool lacks_workers = false;   // The gateway knows no decode worker either.
  bool meets_stop = false;      // A worker's pod was deleted during the attempt, or just before.
  bool may_refuse_pin = false;  // The frontend would refuse an unknown pin in the same way.
  bool may_redraw = false;      // Several generations serve, and the request has draws left.
};

enum class FrontendVerdict : std::uint8_t {
  kFinal,
  kUnready,   // The frontend is stopping, or a role has no worker. The request is held.
  kStopped,   // A planned stop explains the failure, so it does not count. The request is held.
  kRedraw,    // The frontend may have drawn another generation than that of the pins.
  kLagging,   // the frontend may not know yet who holds the name
  kDoubtful,  // a bad request, or the chosen worker has just unloaded the adapter or left
  kBroken,    // the chosen worker has failed
};

[[nodiscard]] FrontendVerdict read_frontend_answer(const FrontendAnswer& answer);

}  // namespace dynamod::gateway
