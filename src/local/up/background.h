// Going on in the background once all is well: a second process does the work from the beginning,
// and the first one stays with the terminal until it hears that it may leave, or that the other has
// failed.
#pragma once

#include <sys/types.h>

#include "base/result.h"
#include "base/system/unique_fd.h"

namespace dynamod::cli {

class Background {
 public:
  // Stays in the foreground: leave_terminal() does nothing.
  [[nodiscard]] static Result<Background> none() { return Background(); }

  // Forks. Before any thread is started.
  [[nodiscard]] static Result<Background> begin();

  [[nodiscard]] bool is_parent() const { return child_ > 0; }

  // In the parent: until the child leaves the terminal. When it ends before that it has said why,
  // and this ends the process with its status; with that of Ctrl-C when it was told to stop.
  [[nodiscard]] Result<> wait();

  // In the child: the terminal is not touched any more.
  void leave_terminal();

 private:
  pid_t child_ = 0;
  UniqueFd pipe_;  // the parent reads, the child writes one byte
};

}  // namespace dynamod::cli
