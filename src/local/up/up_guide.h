// What a command that is built on `dynamod up` adds to its run.
#pragma once

#include <functional>
#include <string>

#include "local/up/one_machine.h"

namespace dynamod::cli {

class UpGuide {
 public:
  using Say = std::function<void(const std::string& line)>;

  virtual ~UpGuide() = default;
  // Before any pod starts. `doors` stay valid until stop() has ended.
  [[nodiscard]] virtual Result<> start(MachineDoors& doors) = 0;
  // Once, when everything that was applied is ready.
  [[nodiscard]] virtual Async<> when_ready(OneMachine& machine, Say say) = 0;

  // After when_ready() has succeeded, until it is cancelled or has nothing more to do.
  [[nodiscard]] virtual Async<> keep_running(OneMachine& /*machine*/, Say /*say*/) {
    co_return Result<>();
  }

  // Commands to try in another terminal, one indented line each.
  [[nodiscard]] virtual std::string next_steps() const = 0;
  // After the pods have ended, also if start() failed or was not called.
  virtual Task<> stop() = 0;
};

}  // namespace dynamod::cli
