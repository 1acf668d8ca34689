// How many files this process may have open: connections are files, and a cluster has thousands of
// workers.
#pragma once

#include <sys/resource.h>

namespace dynamod::base {

// While it lives, as many as the system lets us (the hard limit). Programs start with a soft limit
// that mostly is 1024, for the sake of select(), which nothing here uses.
class OpenFiles {
 public:
  OpenFiles();
  ~OpenFiles();
  OpenFiles(const OpenFiles&) = delete;
  OpenFiles& operator=(const OpenFiles&) = delete;

  // The limit that this process was given, for programs that it starts: they may use select().
  [[nodiscard]] const rlimit& given() const { return given_; }

  [[nodiscard]] rlim_t limit() const { return given_.rlim_max; }

 private:
  rlimit given_{};
};

}  // namespace dynamod::base
