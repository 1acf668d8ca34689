// One address after the other.
#include "local/node/pod_addresses.h"

#include <algorithm>

#include <fmt/format.h>

namespace dynamod::node {

namespace {

constexpr std::uint32_t kCount = 254 * 254;  // x and y from 1 to 254

}  // namespace

std::string PodAddresses::take(const std::string& uid, const std::string& known) {
  std::string address = known;
  if (!known.starts_with(network_ + ".") || !is_free(known)) {
    do {
      const std::uint32_t number = last_++ % kCount;
      address = fmt::format("{}.{}.{}", network_, number / 254 + 1, number % 254 + 1);
    } while (!is_free(address));
  }
  by_uid_[uid] = address;
  return address;
}

void PodAddresses::release(const std::string& uid) {
  by_uid_.erase(uid);
}

bool PodAddresses::is_free(const std::string& address) const {
  return std::ranges::none_of(by_uid_, [&](const auto& entry) { return entry.second == address; });
}

}  // namespace dynamod::node
