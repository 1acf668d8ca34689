// The UIDs of deleted models. It keeps 64-bit hashes of the most recent ones, in about 5 MB.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <string_view>
#include <unordered_set>

namespace dynamod::agent {

// The largest catalogue can be deleted at once.
inline constexpr std::size_t kRevocationsMax = 100'000;

class Revocations {
 public:
  void add(std::string_view uid) {
    if (!hashes_.insert(hash(uid)).second) return;
    order_.push_back(hash(uid));
    if (order_.size() <= kRevocationsMax) return;
    hashes_.erase(order_.front());
    order_.pop_front();
  }

  [[nodiscard]] bool contains(std::string_view uid) const { return hashes_.contains(hash(uid)); }

 private:
  static std::size_t hash(std::string_view uid) { return std::hash<std::string_view>()(uid); }

  std::unordered_set<std::size_t> hashes_;
  std::deque<std::size_t> order_;
};

}  // namespace dynamod::agent
