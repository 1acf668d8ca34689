// Lets the key q end a command that redraws the terminal, as it ends top.
#pragma once

#include <optional>

#include <termios.h>

#include "base/context.h"
#include "base/task_group.h"

namespace dynamod::plugin {

// Until stop(), keys are not echoed, and q acts like Ctrl-C. It does nothing unless standard input
// is a terminal that has this process in the foreground.
class QuitKey {
 public:
  explicit QuitKey(const Context& context);

  // Restores the terminal. Must have ended before the object is destroyed.
  [[nodiscard]] Task<> stop();

 private:
  Async<> read_keys();

  Clock& clock_;
  std::optional<termios> saved_;
  TaskGroup tasks_;
};

}  // namespace dynamod::plugin
