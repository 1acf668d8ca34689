// Two places for each remainder of the hash: the one used last comes first.
#include "base/text/text_pool.h"

#include <functional>
#include <utility>

namespace dynamod::base {

namespace {

constexpr std::size_t kPairs = 4096;     // some texts of each of a thousand workers
constexpr std::size_t kSharedMax = 256;  // longer ones are messages, and rarely alike

}  // namespace

Text TextPool::get(std::string_view text) {
  if (text.empty() || text.size() > kSharedMax) return text;
  if (recent_.empty()) recent_.resize(kPairs);
  auto& [last, before] = recent_[std::hash<std::string_view>()(text) % kPairs];
  if (last == text) return last;
  if (before != text) before = text;
  std::swap(last, before);
  return last;
}

}  // namespace dynamod::base
