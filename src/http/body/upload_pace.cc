// Credit is spent per check, not per elapsed time, so a pause of this thread costs a client little.
#include "http/body/upload_pace.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace dynamod::http {

namespace {

constexpr std::size_t kChecksPerSecond = 8;
constexpr Duration kCheckInterval = std::chrono::milliseconds(1000 / kChecksPerSecond);
constexpr std::size_t kBytesPerCheck = kContendedBytesPerSecondMin / kChecksPerSecond;

}  // namespace

UploadPace::UploadPace(Clock& clock, MemoryBudget& budget, MemoryUse kind)
    : clock_(clock), budget_(budget), kind_(kind) {
  schedule_check();
}

Async<std::optional<std::string>> UploadPace::next(Body& body) {
  auto piece = co_await interruptible(interruption_, body.next());
  if (!piece) {
    co_return fail(Error::Kind::kTimeout,
                   fmt::format("The request body arrives more slowly than {} KiB/s while other "
                               "requests wait for its memory. Try again.",
                               kContendedBytesPerSecondMin >> 10));
  }
  if (*piece && **piece) {
    credit_bytes_ = std::min(credit_bytes_ + (**piece)->size(), kContendedBytesPerSecondMin);
  }
  co_return *std::move(piece);
}

void UploadPace::schedule_check() {
  timer_ = clock_.at(clock_.now() + kCheckInterval, [this] { check(); });
}

void UploadPace::check() {
  if (budget_.waiters(kind_) > 0) credit_bytes_ -= std::min(credit_bytes_, kBytesPerCheck);
  if (credit_bytes_ > 0) {
    schedule_check();
    return;
  }
  budget_.note_stall(clock_.now());
  interruption_->interrupt();
}

}  // namespace dynamod::http
