// Reads request bodies into memory, within a MemoryBudget. A body that waits for memory is not
// read, so TCP slows its client down. Each thread needs its own reader.
#pragma once

#include <array>
#include <list>
#include <memory>
#include <string>

#include "base/context.h"
#include "http/body/memory_budget.h"
#include "http/message.h"

namespace dynamod::http {

// An upload gets this long, plus the time that its bytes so far take at the minimal rate. The
// server must end one that sends nothing for as long.
inline constexpr Duration kUploadGrace = std::chrono::seconds(10);
inline constexpr std::size_t kUploadBytesPerSecondMin = std::size_t{64} << 10;

struct ReadBody {
  Reservation reservation;  // keep it as long as the bytes
  std::string bytes;
};

// Returns the kRateLimited error for a request that the budget does not admit.
[[nodiscard]] Error out_of_memory();

class BodyReader {
 public:
  // `budget` outlives it. A body waits for at most `wait_limit` for each reservation, and not at
  // all if `waiters_max` of its class already do.
  BodyReader(const Context& context, MemoryBudget& budget, Duration wait_limit,
             std::size_t bytes_max, std::size_t waiters_max = SIZE_MAX)
      : executor_(context.executor),
        clock_(context.clock),
        budget_(budget),
        wait_limit_(wait_limit),
        bytes_max_(bytes_max),
        waiters_max_(waiters_max) {}

  // Reads the whole body, and charges it to the tenant `owner`, which must outlive the call.
  // `length` is the Content-Length, if there is one. Fails with kTooLarge beyond `bytes_max`,
  // kRateLimited if no memory became free, kTimeout for a slow upload, or the body's own error.
  [[nodiscard]] Async<ReadBody> read(std::unique_ptr<Body> body,
                                     std::optional<std::uint64_t> length,
                                     std::string_view owner = {});

 private:
  class Waiter;

  Async<Reservation> reserve(std::size_t bytes, std::string_view owner);
  Async<Reservation> reserve_in_turn(std::size_t bytes, std::string_view owner);

  Executor executor_;
  Clock& clock_;
  MemoryBudget& budget_;
  Duration wait_limit_;
  std::size_t bytes_max_;
  std::size_t waiters_max_;
  std::array<std::list<Waiter*>, 4> queues_;  // The index is a MemoryUse.
};

}  // namespace dynamod::http
