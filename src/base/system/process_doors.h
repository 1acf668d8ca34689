// What every sub-command that keeps running has: the core thread's loop and the real doors on it.
#pragma once

#include <cstdint>
#include <memory>

#include <boost/asio/io_context.hpp>

#include "base/async.h"
#include "base/context.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/system/clock.h"
#include "base/system/files.h"
#include "base/system/open_files.h"
#include "base/system/process_signals.h"
#include "base/system/rng.h"

namespace dynamod::cli {

[[nodiscard]] std::uint64_t random_seed();

// Lives as long as the process; a sub-command derives from it what it needs besides.
struct ProcessDoors {
  explicit ProcessDoors(LogLevel level, Log::Sink sink = stderr_log_sink());

  [[nodiscard]] Context context() { return {executor, *clock, rng, log, metrics}; }

  OpenFiles open_files;
  net::io_context loop{1};
  Executor executor;
  std::unique_ptr<Clock> clock;
  Log log;
  Metrics metrics;
  Rng rng;
  std::unique_ptr<Files> files;
  std::unique_ptr<StopSignal> stop;
};

// Runs the loop on this thread until `all` has ended.
[[nodiscard]] Result<> run_to_end(ProcessDoors& doors, Async<> all);

}  // namespace dynamod::cli
