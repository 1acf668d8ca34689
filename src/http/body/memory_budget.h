// The memory that all threads together may use for open requests and their bodies. A body reserves
// its whole length once it is no longer small, so uploads cannot deadlock.
//
// An owner may hold at most seven times what is free. So the largest is refused first, and one that
// holds little always finds room.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/system/clock.h"
#include "http/body/memory_limits.h"

namespace dynamod::http {

// A body of this size is admitted or refused at once, and never waits for memory.
inline constexpr std::size_t kSmallBodyBytesMax = std::size_t{64} << 10;
inline constexpr std::size_t kMediumBodyBytesMax = std::size_t{1} << 20;

// What memory is used for. Each has its own limit within the total, so that large uploads cannot
// delay long prompts.
enum class MemoryUse : std::uint8_t { kRequest, kSmallBody, kMediumBody, kLargeBody };

[[nodiscard]] constexpr MemoryUse body_class(std::size_t bytes) {
  if (bytes <= kSmallBodyBytesMax) return MemoryUse::kSmallBody;
  return bytes <= kMediumBodyBytesMax ? MemoryUse::kMediumBody : MemoryUse::kLargeBody;
}

// Above this Reservation::pressure(), a body that an engine has is not kept for a retry.
inline constexpr double kSpareBodyPressureMax = 0.5;

class MemoryBudget;

// Returns its bytes to the budget when it is destroyed.
class Reservation {
 public:
  Reservation() = default;
  Reservation(Reservation&& other) noexcept;
  Reservation& operator=(Reservation&& other) noexcept;

  ~Reservation() { shrink_to(0); }

  void shrink_to(std::size_t bytes);
  // Moves the reservation to an owner that was not known at first. Returns false if a new request
  // of that owner would be refused.
  [[nodiscard]] bool assign_to(std::string_view owner);

  [[nodiscard]] std::size_t bytes() const { return bytes_; }

  // Returns how full its part of the budget is, or the whole if that is fuller, from 0 to about 1.
  [[nodiscard]] double pressure() const;

 private:
  friend class MemoryBudget;

  Reservation(MemoryBudget& budget, MemoryUse use, std::size_t owner, std::size_t bytes)
      : budget_(&budget), bytes_(bytes), owner_(static_cast<std::uint16_t>(owner)), use_(use) {}

  MemoryBudget* budget_ = nullptr;
  std::size_t bytes_ = 0;
  std::uint16_t owner_ = 0;
  MemoryUse use_ = MemoryUse::kRequest;
};

// The budget takes no lock, so threads that reserve at the same moment may exceed the total by one
// body each. It must outlive its reservations. An `owner` is a tenant, or "" while that is unknown.
class MemoryBudget {
 public:
  // A quarter of `body_bytes` is for medium bodies, and the rest for large ones.
  explicit MemoryBudget(const MemoryLimits& limits);

  // Each returns nothing if there is no room now. A MemoryUse without reservations admits one of
  // any size, so that a body above its limit can still be served alone.
  [[nodiscard]] std::optional<Reservation> try_admit_request(std::string_view owner);
  [[nodiscard]] std::optional<Reservation> try_reserve(std::size_t body_bytes,
                                                       std::string_view owner = {});
  // Lets the body's class exceed its limit by half, if the owner has less than an eighth of it. So
  // one tenant's waiting requests do not keep another's from being read.
  [[nodiscard]] std::optional<Reservation> try_overdraw(std::size_t body_bytes,
                                                        std::string_view owner);

  [[nodiscard]] std::size_t used() const { return all_.total; }

  [[nodiscard]] std::size_t used_by_bodies() const;

  [[nodiscard]] std::size_t limit() const { return total_limit_; }

  // The number of bodies that wait for room, on all threads. The waiters keep it up to date.
  [[nodiscard]] std::atomic<std::size_t>& waiters(MemoryUse use) {
    return waiters_[static_cast<std::size_t>(use)];
  }

  // When an upload last lost its reservation for being slow.
  [[nodiscard]] SteadyTime last_stall() const { return last_stall_; }

  void note_stall(SteadyTime now) { last_stall_ = now; }

 private:
  friend class Reservation;

  static constexpr std::size_t kUses = 4;
  // Owners with the same hash count as one. Slot 0 is for those that are unknown.
  static constexpr std::size_t kOwnerSlots = 1024;

  struct Account {
    void add(MemoryUse use, std::size_t bytes);
    void remove(MemoryUse use, std::size_t bytes);

    std::atomic<std::size_t> total = 0;
    std::array<std::atomic<std::size_t>, kUses> by_use = {};
  };

  [[nodiscard]] static std::size_t slot_of(std::string_view owner);
  [[nodiscard]] bool is_within_share(std::size_t owner) const;
  [[nodiscard]] std::optional<Reservation> reserve_within(std::size_t limit, MemoryUse use,
                                                          std::size_t bytes, std::size_t owner);

  std::size_t total_limit_;
  std::size_t request_bytes_;
  std::array<std::size_t, kUses> limits_;
  Account all_;
  std::array<Account, kOwnerSlots> owners_;
  std::array<std::atomic<std::size_t>, kUses> waiters_ = {};
  std::atomic<SteadyTime> last_stall_ = SteadyTime::min();
};

}  // namespace dynamod::http
