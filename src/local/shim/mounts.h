// A view of the file system for one container: the machine's own, with some folders and files at
// places where the machine has others or none. Needs root or user namespaces; the machine itself is
// never changed.
#pragma once

#include <string>
#include <vector>

#include <sys/types.h>

#include "local/shim/protocol.h"

namespace dynamod::shim {

struct OwnView {
  std::vector<Mount> mounts = {};
  std::string stage = {};  // an empty folder
  std::string host_name = {};
  std::string folder = {};  // made in the view when the machine has none, as container runtimes do
};

// Gives the calling process (of one thread) its own view. Error kForbidden: the machine does not
// allow it.
[[nodiscard]] Result<> enter_own_view(const OwnView& wanted);

// Gives it the view of process `pid`, a child of ours.
[[nodiscard]] Result<> enter_view_of(pid_t pid);

}  // namespace dynamod::shim
