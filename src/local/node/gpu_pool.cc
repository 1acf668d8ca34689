// Assignment of GPUs.
#include "local/node/gpu_pool.h"

#include <algorithm>
#include <charconv>
#include <ranges>
#include <set>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace dynamod::node {

Result<std::string> GpuPool::take(const std::string& owner, std::int64_t wanted,
                                  std::vector<std::int64_t> preferred) {
  if (wanted <= 0) return std::string();
  if (const auto known = owners_.find(owner); known != owners_.end()) return known->second;
  std::set<std::int64_t> taken;
  for (const auto& [name, devices] : owners_) {
    std::string_view rest = devices;
    while (!rest.empty()) {
      const auto word = rest.substr(0, rest.find(','));
      rest.remove_prefix(std::min(word.size() + 1, rest.size()));
      std::int64_t number = -1;
      std::from_chars(word.data(), word.data() + word.size(), number);
      taken.insert(number);
    }
  }
  for (std::int64_t i = 0; i < count_; ++i) preferred.push_back(i);
  std::set<std::int64_t> chosen;
  for (const std::int64_t i : preferred) {
    if (wanted > 0 && i < count_ && !taken.contains(i) && chosen.insert(i).second) --wanted;
  }
  std::string devices = fmt::format("{}", fmt::join(chosen, ","));
  if (wanted > 0) {
    return fail(
        Error::Kind::kUnavailable,
        fmt::format("{} more GPUs are needed than the {} of this node have free", wanted, count_));
  }
  owners_[owner] = devices;
  return devices;
}

std::string visible_devices(const std::string& assigned, const std::string& offered) {
  std::vector<std::string> devices;
  for (const auto device : std::views::split(offered, ','))
    devices.emplace_back(device.begin(), device.end());
  std::string visible;
  for (const auto part : std::views::split(assigned, ',')) {
    const std::string number(part.begin(), part.end());
    std::size_t position = devices.size();
    std::from_chars(number.data(), number.data() + number.size(), position);
    visible +=
        (visible.empty() ? "" : ",") + (position < devices.size() ? devices[position] : number);
  }
  return visible;
}

void GpuPool::adopt(const std::string& owner, const std::string& devices) {
  if (!devices.empty()) owners_[owner] = devices;
}

void GpuPool::release(const std::string& prefix) {
  std::erase_if(owners_, [&](const auto& entry) { return entry.first.starts_with(prefix); });
}

}  // namespace dynamod::node
