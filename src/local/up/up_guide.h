// What a command that is built on `dynamod up` adds to its run.
#pragma once

#include <functional>
#include <string>

#include "local/up/one_machine.h"

namespace dynamod::cli {

// Describes the start to a user who knows nothing of Kubernetes. No objects are shown beside it.
class Narrator {
 public:
  virtual ~Narrator() = default;
  // What the user is waiting for; "" while everything serves.
  [[nodiscard]] virtual Async<std::string> phase(OneMachine& machine) = 0;
  // What runs in a container, such as "engine".
  [[nodiscard]] virtual std::string part_name(const std::string& container) const = 0;
};

class UpGuide {
 public:
  using Say = std::function<void(const std::string& line)>;

  virtual ~UpGuide() = default;
  // Before any pod starts. `doors` stay valid until stop() has ended.
  [[nodiscard]] virtual Result<> start(MachineDoors& doors) = 0;

  // Null if the objects are shown.
  [[nodiscard]] virtual Narrator* narrator() { return nullptr; }

  // Once the API runs, before the manifests are applied.
  [[nodiscard]] virtual Async<> before_manifests(OneMachine& /*machine*/) { co_return Result<>(); }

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
