// Orders the demand loads that wait for the engine. One has its turn at a time, and tenants take
// turns round-robin, so that one tenant's many loads cannot starve another's. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace dynamod::agent {

class LoadTurns {
 public:
  // The round, and the order of arrival.
  using Turn = std::pair<std::uint64_t, std::uint64_t>;

  // Queues a load. A tenant gets one load in each round. Each load without a tenant ("") is treated
  // as if it had a tenant of its own.
  [[nodiscard]] Turn take(const std::string& tenant) {
    std::uint64_t round = round_ + 1;
    if (!tenant.empty()) {
      std::uint64_t& last = last_rounds_[tenant];
      round = last = std::max(round, last + 1);
    }
    const Turn turn{round, ++arrivals_};
    waiting_.emplace(turn, tenant);
    if (!current_) advance();
    return turn;
  }

  [[nodiscard]] bool is_current(const Turn& turn) const { return current_ == turn; }

  // The first waiting turn of a tenant that satisfies the predicate.
  template <class Predicate>
  [[nodiscard]] std::optional<Turn> first_waiting(const Predicate& is_wanted) const {
    const auto found =
        std::ranges::find_if(waiting_, [&](const auto& one) { return is_wanted(one.second); });
    return found == waiting_.end() ? std::nullopt : std::optional(found->first);
  }

  // Makes a waiting turn the current one. The current one, of `tenant`, keeps its position.
  void yield_to(const Turn& turn, const std::string& tenant) {
    waiting_.erase(turn);
    if (current_) waiting_.emplace(*current_, tenant);
    current_ = turn;
  }

  // Ends the current turn.
  void advance() {
    current_.reset();
    if (waiting_.empty()) return;
    current_ = waiting_.extract(waiting_.begin()).key();
    round_ = current_->first;
    std::erase_if(last_rounds_, [this](const auto& last) { return last.second <= round_; });
  }

 private:
  std::optional<Turn> current_;
  std::map<Turn, std::string> waiting_;  // Maps each turn to its tenant.
  // Maps a tenant to its last round, if that is later than round_.
  std::map<std::string, std::uint64_t> last_rounds_;
  std::uint64_t round_ = 0;
  std::uint64_t arrivals_ = 0;
};

}  // namespace dynamod::agent
