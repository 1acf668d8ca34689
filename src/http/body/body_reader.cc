#include "http/body/body_reader.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/notifier.h"
#include "base/with_timeout.h"
#include "http/body/upload_pace.h"

namespace dynamod::http {

namespace {

// Other threads free memory without telling this one, so the first in each queue polls.
constexpr Duration kBudgetPollInterval = std::chrono::milliseconds(2);
// After a stall the newest waiter goes first for this long. Older ones may have stalled too, and
// each of those would hold the memory for another second.
constexpr Duration kNewestFirstFor = std::chrono::milliseconds(500);

std::unexpected<Error> too_large(std::size_t bytes_max) {
  return fail(Error::Kind::kTooLarge,
              fmt::format("The request body is larger than the limit of {} MiB.", bytes_max >> 20));
}

Duration upload_time_allowed(std::size_t bytes) {
  return kUploadGrace + std::chrono::milliseconds(bytes * 1000 / kUploadBytesPerSecondMin);
}

// A body of unknown length reserves the most that its class allows.
std::size_t bytes_to_reserve(std::size_t size, std::optional<std::uint64_t> length,
                             std::size_t bytes_max) {
  if (length >= size) return *length;
  return size <= kMediumBodyBytesMax ? kMediumBodyBytesMax : bytes_max;
}

}  // namespace

// It is in its class's queue until it has its reservation or is destroyed.
class BodyReader::Waiter {
 public:
  Waiter(BodyReader& reader, std::size_t bytes, std::string_view owner)
      : budget_(reader.budget_),
        queue_(reader.queues_[static_cast<std::size_t>(body_class(bytes))]),
        bytes_(bytes),
        owner_(owner),
        changed_(reader.executor_),
        entry_(queue_.insert(queue_.end(), this)) {
    ++budget_.waiters(body_class(bytes_));
  }

  Waiter(const Waiter&) = delete;
  Waiter& operator=(const Waiter&) = delete;

  ~Waiter() {
    if (!reservation_) leave_queue();
  }

  // The first waiter polls for the whole queue.
  Async<Reservation> wait(Clock& clock) {
    while (!reservation_) {
      if (queue_.front() != this) {
        co_await changed_.wait();
        continue;
      }
      const bool is_newest_first = budget_.last_stall() > clock.now() - kNewestFirstFor;
      Waiter* const next = is_newest_first ? queue_.back() : this;
      if (!next->try_admit()) co_await clock.sleep_for(kBudgetPollInterval);
    }
    co_return *std::move(reservation_);
  }

 private:
  bool try_admit() {
    reservation_ = budget_.try_reserve(bytes_, owner_);
    if (!reservation_) return false;
    leave_queue();
    changed_.notify();
    return true;
  }

  void leave_queue() {
    --budget_.waiters(body_class(bytes_));
    queue_.erase(entry_);
    if (!queue_.empty()) queue_.front()->changed_.notify();
  }

  MemoryBudget& budget_;
  std::list<Waiter*>& queue_;
  std::size_t bytes_;
  std::string_view owner_;
  Notifier changed_;
  std::optional<Reservation> reservation_;
  std::list<Waiter*>::iterator entry_;
};

Error out_of_memory() {
  return {Error::Kind::kRateLimited,
          "The memory for open requests is in use. Send fewer at a time, or try again later."};
}

Async<ReadBody> BodyReader::read(std::unique_ptr<Body> body, std::optional<std::uint64_t> length,
                                 std::string_view owner) {
  if (length > bytes_max_) co_return too_large(bytes_max_);
  ReadBody read;
  if (!body || length == 0) co_return read;
  // It also covers the start of a larger body, while that waits.
  const std::size_t small_bytes = std::min(length.value_or(UINT64_MAX), kSmallBodyBytesMax);
  std::optional<Reservation> small = budget_.try_reserve(small_bytes, owner);
  if (!small) co_return std::unexpected(out_of_memory());
  read.reservation = *std::move(small);
  std::optional<UploadPace> pace;  // while it reads into a reservation
  SteadyTime started = clock_.now();
  for (;;) {
    auto reading = pace ? pace->next(*body) : body->next();
    CO_TRY(std::optional<std::string> piece, co_await std::move(reading));
    if (!piece) break;
    const std::size_t size = read.bytes.size() + piece->size();
    if (size > bytes_max_) co_return too_large(bytes_max_);
    const SteadyTime now = clock_.now();
    if (now - started > upload_time_allowed(size)) {
      co_return fail(Error::Kind::kTimeout,
                     fmt::format("The request body arrives more slowly than {} KiB/s.",
                                 kUploadBytesPerSecondMin >> 10));
    }
    if (size > kSmallBodyBytesMax && size > read.reservation.bytes()) {
      const std::size_t bytes = bytes_to_reserve(size, length, bytes_max_);
      pace.reset();
      CO_TRY(read.reservation, co_await reserve(bytes, owner));
      pace.emplace(clock_, budget_, body_class(bytes));
      read.bytes.reserve(bytes);
      started += clock_.now() - now;
    }
    if (read.bytes.empty() && size == length.value_or(size) && !pace) {
      read.bytes = *std::move(piece);
    } else {
      if (read.bytes.empty()) read.bytes.reserve(read.reservation.bytes());
      read.bytes += *piece;
    }
  }
  if (read.bytes.size() < read.reservation.bytes()) {
    read.bytes.shrink_to_fit();
    read.reservation.shrink_to(read.bytes.size());
  }
  co_return read;
}

Async<Reservation> BodyReader::reserve(std::size_t bytes, std::string_view owner) {
  if (auto reservation = budget_.try_overdraw(bytes, owner)) co_return *std::move(reservation);
  const std::size_t waiters = queues_[static_cast<std::size_t>(body_class(bytes))].size();
  if (waiters == 0) {
    if (auto reservation = budget_.try_reserve(bytes, owner)) co_return *std::move(reservation);
  }
  if (waiters < waiters_max_) {
    Result<Reservation> reserved =
        co_await with_timeout(clock_, wait_limit_, "", reserve_in_turn(bytes, owner));
    if (reserved) co_return reserved;
  }
  co_return fail(Error::Kind::kRateLimited,
                 "The memory for large request bodies is in use. Try again later.");
}

Async<Reservation> BodyReader::reserve_in_turn(std::size_t bytes, std::string_view owner) {
  Waiter waiter(*this, bytes, owner);
  co_return co_await waiter.wait(clock_);
}

}  // namespace dynamod::http
