// Tries, pauses between them, and the end of an answer that has stalled.
#include "adapter/download/range_reader.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/interruptible.h"
#include "http/server/pour.h"

namespace dynamod::adapter {

namespace {

constexpr std::chrono::seconds kStallLimit(30);  // without one byte
constexpr unsigned kTries = 6;                   // without one byte between them
constexpr Duration kFirstPause = std::chrono::milliseconds(500);
constexpr Duration kLongestPause = std::chrono::seconds(30);
constexpr double kSpread = 0.3;

// Interrupts a request when nothing has come for too long. One timer serves any number of bytes.
class StallWatch {
 public:
  StallWatch(Clock& clock, Interruption& interruption)
      : clock_(clock), interruption_(interruption), last_byte_(clock.now()) {
    arm();
  }

  StallWatch(const StallWatch&) = delete;
  StallWatch& operator=(const StallWatch&) = delete;

  ~StallWatch() { clock_.cancel(timer_); }

  void something_came() { last_byte_ = clock_.now(); }

 private:
  void arm() {
    timer_ = clock_.at(last_byte_ + kStallLimit, [this] {
      if (clock_.now() < last_byte_ + kStallLimit) return arm();
      interruption_.interrupt();
    });
  }

  Clock& clock_;
  Interruption& interruption_;
  SteadyTime last_byte_;
  Clock::TimerId timer_ = 0;
};

// One request for what is missing.
Async<> read_answer(RemoteFile* remote, RangeSink* sink, StallWatch* stall) {
  const ByteRange range = sink->missing();
  CO_TRY(const OpenRange opened, co_await remote->source.open(remote->uri, remote->file, range));
  stall->something_came();
  // It is kept for what comes after a break: the answer of a range has none.
  if (opened.offered.kind != OfferedDigest::Kind::kNone) remote->file.offered = opened.offered;
  const http::Taker take = [remote, sink, stall](std::string_view bytes) -> Result<http::Flow> {
    if (bytes.size() > sink->missing().size()) {
      return fail(Error::Kind::kConflict,
                  fmt::format("{} is longer than the source said", remote->file.name));
    }
    const std::uint64_t before = sink->missing().begin;
    Result<> taken = sink->take(bytes);
    // Less than before when what the sink had could not be written.
    remote->progress->done_bytes += sink->missing().begin - before;
    stall->something_came();
    CHECK_OK(std::move(taken));
    return http::Flow::kGoOn;
  };
  CO_CHECK(co_await http::pour(opened.body.get(), take));
  if (sink->missing().size() == 0) co_return Result<>();
  co_return fail(Error::Kind::kMayHaveArrived,
                 fmt::format("{} ended {} bytes early", remote->file.name, sink->missing().size()));
}

Async<> read_once(RemoteFile* remote, RangeSink* sink) {
  const auto interruption = std::make_shared<Interruption>();
  StallWatch stall(remote->clock, *interruption);
  std::optional<Result<>> read =
      co_await interruptible<void>(interruption, read_answer(remote, sink, &stall));
  if (read) co_return *std::move(read);
  co_return fail(Error::Kind::kTimeout,
                 fmt::format("{}: no byte came for {} s", remote->file.name, kStallLimit.count()));
}

}  // namespace

Async<> read_range(RemoteFile* remote, RangeSink* sink) {
  Duration pause = kFirstPause;
  unsigned tries = 0;
  while (sink->missing().size() > 0) {
    const std::uint64_t before = sink->missing().begin;
    const Result<> read = co_await read_once(remote, sink);
    if (read) continue;
    const std::uint64_t now = sink->missing().begin;
    if (now > before && remote->has_ranges()) {
      tries = 0;
      pause = kFirstPause;
    }
    if (!is_worth_a_try(read.error()) || ++tries >= kTries) co_return read;
    if (!remote->has_ranges()) {
      remote->progress->done_bytes -= now;
      sink->start_over();
    }
    if (read.error().kind == Error::Kind::kRateLimited) sink->slow_down();
    const Duration asked = read.error().retry_after.value_or(Duration::zero());
    if (asked > remote->retry_after_max) co_return read;
    if (read.error().kind == Error::Kind::kRateLimited)
      remote->progress->limited_until = remote->clock.now() + asked;
    if (sink->missing().size() == 0) break;
    const Duration wait = std::max(asked, remote->rng.jitter(pause, kSpread));
    co_await remote->clock.sleep_for(wait);
    pause = std::min(pause * 2, kLongestPause);
  }
  co_return Result<>();
}

Error damaged(const SourceFile& file, std::string_view difference) {
  return {
      Error::Kind::kConflict,
      fmt::format("{} has {}: it was damaged on the way or in the store", file.name, difference)};
}

Result<std::string> agreed_sha256(const SourceFile& file, std::string sha256) {
  if (file.sha256.empty() || sha256 == file.sha256) return sha256;
  return std::unexpected(
      damaged(file, fmt::format("the SHA-256 {}, the source says {}", sha256, file.sha256)));
}

}  // namespace dynamod::adapter
