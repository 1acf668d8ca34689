#include "agent/fetch/room_wait.h"

#include <algorithm>
#include <set>
#include <string>

#include "agent/copies/eviction.h"

namespace dynamod::agent {

Task<RoomWait> await_room(Clock& clock, Storage& storage, Adapters& adapters) {
  constexpr Duration kStep = std::chrono::seconds(1);
  if (adapters.slots().lingers() >= kRoomWaitLimit) co_return RoomWait::kHopeless;
  Result<std::set<std::string>> leaving = co_await storage.holds();
  if (!leaving) co_return RoomWait::kHopeless;
  ResidentTable& table = adapters.slots().table();
  for (const auto& [name, resident] : ResidentTable::Residents(table.all())) {
    if (resident->role == Role::kKept || resident->role == Role::kDemand) {
      leaving->erase(resident->weights.digest);
    } else if (resident->is_open() && resident->leases == 0 &&
               clock.now() - std::max(resident->last_used, resident->reserved_until) >=
                   kSupersededIdleMin) {
      table.apply(resident, ResidentEvent::kDismissed);
    }
  }
  if (leaving->empty()) co_return RoomWait::kHopeless;
  co_await clock.sleep_for(kStep);
  (void)co_await adapters.holds().update();
  const Result<std::set<std::string>> held = co_await storage.holds();
  const bool is_released = held && !std::ranges::includes(*held, *leaving);
  co_return is_released ? RoomWait::kReleased : RoomWait::kPending;
}

}  // namespace dynamod::agent
