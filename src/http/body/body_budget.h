// The memory that all threads together may use for request bodies. A body reserves its whole length
// once it is no longer small, so uploads cannot deadlock.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/system/clock.h"

namespace dynamod::http {

// A body of this size needs no reservation: its connection buffers as much anyway.
inline constexpr std::size_t kSmallBodyBytesMax = std::size_t{64} << 10;
inline constexpr std::size_t kMediumBodyBytesMax = std::size_t{1} << 20;

// Each class has its own share, so that large uploads cannot delay long prompts.
enum class BodyClass : std::uint8_t { kMedium, kLarge };

[[nodiscard]] constexpr BodyClass body_class(std::size_t bytes) {
  return bytes <= kMediumBodyBytesMax ? BodyClass::kMedium : BodyClass::kLarge;
}

// Returns its bytes to the budget when it is destroyed.
class Reservation {
 public:
  Reservation() = default;
  Reservation(Reservation&& other) noexcept;
  Reservation& operator=(Reservation&& other) noexcept;

  ~Reservation() { shrink_to(0); }

  void shrink_to(std::size_t bytes);

  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  friend class BodyBudget;

  Reservation(std::atomic<std::size_t>& used, std::atomic<std::size_t>& owned, std::size_t bytes)
      : used_(&used), owned_(&owned), bytes_(bytes) {}

  std::atomic<std::size_t>* used_ = nullptr;
  std::atomic<std::size_t>* owned_ = nullptr;
  std::size_t bytes_ = 0;
};

// It outlives its reservations.
class BodyBudget {
 public:
  // A quarter is for medium bodies, and the rest for large ones.
  explicit BodyBudget(std::size_t bytes) : limits_{bytes / 4, bytes - (bytes / 4)} {}

  // Returns nothing if the class has no room now. A class that is unused admits any one body.
  // `owner` is the body's tenant, or "" if that is unknown.
  [[nodiscard]] std::optional<Reservation> try_reserve(std::size_t bytes,
                                                       std::string_view owner = {});
  // For an owner that has less than an eighth of the class, which may then exceed its limit by
  // half. So one tenant's waiting requests do not keep another's from being read.
  [[nodiscard]] std::optional<Reservation> try_overdraw(std::size_t bytes, std::string_view owner);

  [[nodiscard]] std::size_t used() const { return used_[0] + used_[1]; }

  // The number of bodies that wait for room, on all threads. The waiters keep it up to date.
  [[nodiscard]] std::atomic<std::size_t>& waiters(BodyClass kind) {
    return waiters_[static_cast<std::size_t>(kind)];
  }

  // When an upload last lost its reservation for being slow.
  [[nodiscard]] SteadyTime last_stall() const { return last_stall_; }

  void note_stall(SteadyTime now) { last_stall_ = now; }

 private:
  // Owners with the same hash count as one.
  static constexpr std::size_t kOwnerSlots = 1024;

  [[nodiscard]] std::atomic<std::size_t>& owned_by(std::string_view owner, std::size_t index);
  [[nodiscard]] std::optional<Reservation> reserve_within(std::size_t limit, std::size_t bytes,
                                                          std::string_view owner);

  std::array<std::size_t, 2> limits_;  // by BodyClass
  std::array<std::atomic<std::size_t>, 2> used_ = {};
  std::array<std::array<std::atomic<std::size_t>, kOwnerSlots>, 2> owned_ = {};
  std::array<std::atomic<std::size_t>, 2> waiters_ = {};
  std::atomic<SteadyTime> last_stall_ = SteadyTime::min();
};

}  // namespace dynamod::http
