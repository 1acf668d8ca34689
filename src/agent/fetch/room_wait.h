// Lets an update wait for the room that replaced versions are about to free, as after several quick
// releases into a small cache. Requests do not wait so, because another worker may take them.
#pragma once

#include <chrono>
#include <cstdint>

#include "agent/adapters.h"

namespace dynamod::agent {

// A replaced version leaves the engine within seconds, which may then read its files for a minute.
inline constexpr Duration kRoomWaitLimit = std::chrono::seconds(90);

enum class RoomWait : std::uint8_t {
  kReleased,  // The download may fit now.
  kPending,
  kHopeless,  // Only current adapters are held, or the engine needs its old files for too long.
};

// Unloads the replaced versions that have been idle for a while, and waits a second for the cache
// to release files. The arguments outlive the call.
[[nodiscard]] Task<RoomWait> await_room(Clock& clock, Storage& storage, Adapters& adapters);

}  // namespace dynamod::agent
