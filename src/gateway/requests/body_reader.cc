// A body that waits for memory is not read, so TCP slows its client down.
#include "gateway/requests/body_reader.h"

#include <utility>

#include <fmt/format.h>

#include "base/with_timeout.h"
#include "protocol/inference/request_body.h"

namespace dynamod::gateway {

namespace {

// Other threads free memory without telling this one, so the first in each queue polls.
constexpr Duration kBudgetPollInterval = std::chrono::milliseconds(2);

std::unexpected<Error> too_large() {
  return fail(Error::Kind::kTooLarge,
              fmt::format("The request body is larger than the limit of {} MiB.",
                          inference::kRequestBytesMax >> 20));
}

Duration upload_time_allowed(std::size_t bytes) {
  return kUploadGrace + std::chrono::milliseconds(bytes * 1000 / kUploadBytesPerSecondMin);
}

// A body of unknown length reserves the most that its class allows.
std::size_t bytes_to_reserve(std::size_t size) {
  return size <= kMediumBodyBytesMax ? kMediumBodyBytesMax : inference::kRequestBytesMax;
}

}  // namespace

// A place in a queue, while it exists.
class BodyReader::Turn {
 public:
  Turn(std::list<Notifier>& queue, const Executor& executor)
      : queue_(queue), entry_(queue.emplace(queue.end(), executor)) {}

  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

  ~Turn() {
    queue_.erase(entry_);
    if (!queue_.empty()) queue_.front().notify();
  }

  [[nodiscard]] bool is_first() const { return entry_ == queue_.begin(); }

  [[nodiscard]] Task<> wait() const { return entry_->wait(); }

 private:
  std::list<Notifier>& queue_;
  std::list<Notifier>::iterator entry_;
};

Async<ReadBody> BodyReader::read(std::unique_ptr<http::Body> body,
                                 std::optional<std::uint64_t> length) {
  if (length > inference::kRequestBytesMax) co_return too_large();
  ReadBody read;
  if (length > kSmallBodyBytesMax) {
    CO_TRY(read.reservation, co_await reserve(*length));
    read.bytes.reserve(*length);
  }
  SteadyTime started = clock_.now();
  while (body) {
    CO_TRY(std::optional<std::string> piece, co_await body->next());
    if (!piece) break;
    const std::size_t size = read.bytes.size() + piece->size();
    if (size > inference::kRequestBytesMax) co_return too_large();
    const SteadyTime now = clock_.now();
    if (now - started > upload_time_allowed(size)) {
      co_return fail(Error::Kind::kTimeout,
                     fmt::format("The request body arrives more slowly than {} KiB/s.",
                                 kUploadBytesPerSecondMin >> 10));
    }
    if (size > kSmallBodyBytesMax && size > read.reservation.bytes()) {
      const std::size_t bytes = bytes_to_reserve(size);
      CO_TRY(read.reservation, co_await reserve(bytes));
      read.bytes.reserve(bytes);
      started += clock_.now() - now;
    }
    if (read.bytes.empty() && read.reservation.bytes() == 0) {
      read.bytes = *std::move(piece);
    } else {
      read.bytes += *piece;
    }
  }
  if (read.bytes.size() < read.reservation.bytes()) {
    read.bytes.shrink_to_fit();
    read.reservation.shrink_to(read.bytes.size());
  }
  co_return read;
}

Async<Reservation> BodyReader::reserve(std::size_t bytes) {
  if (queues_[static_cast<std::size_t>(body_class(bytes))].empty()) {
    if (auto reservation = budget_.try_reserve(bytes)) co_return *std::move(reservation);
  }
  Result<Reservation> reserved =
      co_await with_timeout(clock_, wait_limit_, "", reserve_in_turn(bytes));
  if (reserved) co_return reserved;
  co_return fail(Error::Kind::kRateLimited,
                 "The gateway's memory for large request bodies is in use. Try again later.");
}

Async<Reservation> BodyReader::reserve_in_turn(std::size_t bytes) {
  const Turn turn(queues_[static_cast<std::size_t>(body_class(bytes))], executor_);
  while (!turn.is_first()) co_await turn.wait();
  for (;;) {
    if (auto reservation = budget_.try_reserve(bytes)) co_return *std::move(reservation);
    co_await clock_.sleep_for(kBudgetPollInterval);
  }
}

}  // namespace dynamod::gateway
