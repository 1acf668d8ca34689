// Writes log lines on a thread of its own, so that a reader that pauses stops no other thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <thread>

#include "base/log.h"

namespace dynamod::base {

// This holds about 25,000 lines of an access log.
inline constexpr std::size_t kUnwrittenLogBytesMax = std::size_t{8} << 20;
inline constexpr Duration kLogFlushLimit = std::chrono::seconds(2);

class LogWriter {
 public:
  // `descriptor` stays open until the process ends. Lines are dropped while `bytes_max` wait.
  explicit LogWriter(int descriptor, std::size_t bytes_max = kUnwrittenLogBytesMax);
  LogWriter(const LogWriter&) = delete;
  LogWriter& operator=(const LogWriter&) = delete;
  // Waits for the remaining lines, for at most kLogFlushLimit.
  ~LogWriter();

  // Returns a sink that any thread may use, and that may outlive the writer.
  [[nodiscard]] Log::Sink sink() const;

  // The lines that found no room, or whose write failed.
  [[nodiscard]] std::uint64_t dropped() const;

 private:
  struct Queue;

  std::shared_ptr<Queue> queue_;
  std::thread thread_;
};

}  // namespace dynamod::base
