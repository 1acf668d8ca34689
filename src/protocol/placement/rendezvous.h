// Rendezvous hashing: each adapter ranks the workers in its own order, and adding or removing a
// worker leaves the order of the others unchanged. The operator and all gateways use it, also
// across releases, so the values must not change.
#pragma once

#include <cstdint>
#include <string_view>

namespace dynamod::placement {

// Hashes an adapter's name or a pod's UID.
[[nodiscard]] std::uint64_t rendezvous_key(std::string_view text);

// The worker with the highest score comes first. This is SplitMix64's finalizer.
[[nodiscard]] constexpr std::uint64_t rendezvous_score(std::uint64_t adapter_key,
                                                       std::uint64_t worker_key) {
  std::uint64_t value = adapter_key ^ worker_key;
  value = (value ^ (value >> 30U)) * 0xbf58476d1ce4e5b9U;
  value = (value ^ (value >> 27U)) * 0x94d049bb133111ebU;
  return value ^ (value >> 31U);
}

}  // namespace dynamod::placement
