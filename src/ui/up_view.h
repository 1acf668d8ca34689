// What `dynamod up` prints while it runs: on a terminal a picture that is drawn again with every
// change, in a pipe one line a change. The picture is of the objects, or one line with a phase.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "ui/object_watch.h"
#include "ui/view_text.h"

namespace dynamod::cli {

// Of the terminal on standard output, less a few lines for what else is on it.
[[nodiscard]] ViewSize screen_size();

class UpView {
 public:
  // Both outlive the view.
  UpView(Clock& clock, const ObjectWatch& watch, std::string own_namespace);

  // Prints a line above the picture.
  void say(const std::string& line);
  // What has changed since the last time.
  void update();
  // Shows `phase` and the time since the last "", in place of the objects from now on.
  void show_phase(std::string phase);
  // The picture stays as it is; what is said from now on stands below it, and the next one after
  // that.
  void keep();
  // The picture stays, and there is no next one.
  void end();

  [[nodiscard]] bool terminal() const { return terminal_; }

 private:
  void print_changes();
  [[nodiscard]] std::string phase_line() const;
  void draw();
  void erase();

  Clock& clock_;
  const ObjectWatch& watch_;
  std::string own_namespace_;
  bool terminal_;
  bool ended_ = false;
  std::optional<std::string> phase_;
  SteadyTime phases_since_;
  std::size_t drawn_ = 0;                         // lines of the picture
  std::map<ObjectWatch::Key, ObjectState> told_;  // in a pipe
};

}  // namespace dynamod::cli
