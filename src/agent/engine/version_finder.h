// Asks an engine for its version, which selects the rules for its adapters.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "agent/engine/engine_http.h"
#include "base/async_mutex.h"
#include "base/context.h"
#include "base/task_group.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::engine {

// A load waits at most this long for the engine's answer.
inline constexpr Duration kVersionLimit = std::chrono::seconds(3);
// The least time between two requests to a running engine, which may be replaced by another.
inline constexpr Duration kVersionPause = std::chrono::minutes(1);

class VersionFinder {
 public:
  using Listener = std::function<void(engines::EngineVersion)>;

  // `transport` must outlive the object, and `kind` must have a version route. `on_change` is
  // called when the version is first known, and whenever it changes.
  VersionFinder(const Context& context, http::Transport& transport, Url engine,
                engines::EngineKind kind, Listener on_change);

  // Call before each load. Starts a request if one is due, and waits for it unless an earlier one
  // has reached the engine.
  Task<> refresh();

  // Makes a request due, because the engine has started and may be another one.
  void note_start() { next_request_.reset(); }

  [[nodiscard]] std::optional<engines::EngineVersion> version() const { return version_; }

  // Returns the version as the engine last reported it, such as "0.31.0+cpu", or "" before that.
  [[nodiscard]] const std::string& text() const { return text_; }

  Task<> stop() { return tasks_.stop(); }

 private:
  Async<> ask(AsyncMutex::Lock lock);
  void adopt(engines::EngineVersion version);

  Context context_;
  EngineHttp http_;
  const engines::EngineTraits& traits_;
  Listener on_change_;
  std::optional<engines::EngineVersion> version_;
  std::string text_;
  std::optional<SteadyTime> next_request_;  // empty until a request has reached the engine
  AsyncMutex asking_;
  TaskGroup tasks_;
};

}  // namespace dynamod::engine
