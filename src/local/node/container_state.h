// What the node knows of a container: its runs, and what is being done with it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/system/clock.h"

namespace dynamod::node {

// One life of a container, from its start to its end.
struct ContainerRun {
  std::string id = {};
  std::int64_t attempt = 0;  // restarts before it
  bool running = false;
  WallTime started{};
  WallTime finished{};
  int exit_code = 0;
  std::string reason = {};   // "Completed", "Error", "OOMKilled", "StartError"
  std::string message = {};  // its termination message
};

struct ContainerState {
  enum class Work : std::uint8_t { kNone, kStarting, kStopping };

  std::optional<ContainerRun> run = {};       // the latest
  std::optional<ContainerRun> previous = {};  // the one before, ended
  Work work = Work::kNone;

  // While it runs. Without a probe of that kind, both follow from running.
  bool started = false;
  bool ready = false;

  // Set when a probe says that it must end.
  std::string unhealthy = {};
  std::optional<Duration> unhealthy_grace = {};

  // Why it does not run although it should; "" for the usual reasons.
  std::string waiting_reason = {};
  std::string waiting_message = {};
  std::optional<SteadyTime> retry_at = {};  // after a start that could not even be tried

  Duration back_off{};                        // before the next restart; none before the first
  std::optional<SteadyTime> started_at = {};  // of the latest run
  std::optional<SteadyTime> ended_at = {};

  [[nodiscard]] bool running() const { return run && run->running; }

  [[nodiscard]] bool ended() const { return run && !run->running; }

  [[nodiscard]] bool succeeded() const { return ended() && run->exit_code == 0; }
};

}  // namespace dynamod::node
