// Raising a soft limit to the hard one needs no right.
#include "base/system/open_files.h"

namespace dynamod::base {

OpenFiles::OpenFiles() {
  ::getrlimit(RLIMIT_NOFILE, &given_);
  const rlimit raised{.rlim_cur = given_.rlim_max, .rlim_max = given_.rlim_max};
  ::setrlimit(RLIMIT_NOFILE, &raised);
}

OpenFiles::~OpenFiles() {
  ::setrlimit(RLIMIT_NOFILE, &given_);
}

}  // namespace dynamod::base
