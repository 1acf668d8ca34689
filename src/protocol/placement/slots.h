// How many adapters an engine can hold.
#pragma once

#include <cstdint>

namespace dynamod::placement {

// 0 means no limit.
struct Slots {
  std::uint32_t host = 0;   // adapters in memory; bounds placement
  std::uint32_t batch = 0;  // distinct adapters in one batch; bounds routing

  friend bool operator==(const Slots&, const Slots&) = default;
};

}  // namespace dynamod::placement
