// The requests with which the agent examines an engine that sends no output.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "agent/engine/engine_http.h"
#include "protocol/engines/watch_rules.h"
#include "protocol/worker/engine_signals.h"

namespace dynamod::agent {

enum class ProbeResult : std::uint8_t { kAnswered, kUnanswered, kRefused };

enum class PauseReport : std::uint8_t {
  kNoAnswer,
  kRunning,  // This is also assumed if the engine has no route that reports a pause.
  kPaused,
  kPausedOrUnhealthy,  // SGLang says the same after a health check has timed out
};

class EngineChecks {
 public:
  // `transport` adds the engine's key, and outlives the object.
  EngineChecks(http::Transport& transport, Url engine, engines::EngineKind kind);

  // Sends the smallest request of each kind of model in turn, until the engine accepts one. The
  // next call starts with that one. `model` is a name of the base model, and `rank` the one that
  // must answer, if any.
  [[nodiscard]] Task<ProbeResult> probe(std::string model, worker::Rank rank);
  // Whether the HTTP server answers no request at all.
  [[nodiscard]] Task<bool> is_silent();
  [[nodiscard]] Task<PauseReport> read_pause();

  // A route that answered 404 is not asked again until this is called.
  void note_restart() { missing_routes_.clear(); }

 private:
  Async<engine::EngineAnswer> get_if_present(std::string_view route, Duration limit);

  engine::EngineHttp http_;
  const engines::WatchRules& rules_;
  std::size_t accepted_probe_ = 0;
  std::set<std::string> missing_routes_;
};

}  // namespace dynamod::agent
