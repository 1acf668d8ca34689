// One program and its keeper: a small process of ours above it, to which all return that the
// program leaves behind. When the program ends, the keeper ends the rest and then itself, with the
// program's exit code. The keeper does the same when the supervisor is killed.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <sys/types.h>

#include "base/system/unique_fd.h"
#include "local/shim/protocol.h"

namespace dynamod::shim {

// What the program sees of the machine.
struct Surroundings {
  std::vector<Mount> mounts = {};
  std::string stage = {};
  std::string host_name = {};
  int memory_group = -1;  // the entrance of one (memory_group.h)
  pid_t join = 0;         // the keeper whose view is shared; 0: the mounts above
};

// What is left when the program has ended and others of its own have not.
enum class Leftovers : std::uint8_t {
  kEnd,
  kLeave,  // to the supervisor, until the pod ends: `kubectl exec ... -- sh -c "server &"`
};

struct Process {
  pid_t keeper = 0;
  base::UniqueFd input;  // invalid unless stdin is open
  base::UniqueFd output;
  base::UniqueFd errors;  // invalid with a terminal
  bool terminal = false;

  // SIGKILL goes to all that the program has started, other signals to the program alone.
  void signal(int number) const;
};

// Returns when the program runs; our ends of its streams do not block. Errors are in the words of
// Kubernetes' runtimes: `exec: "x": executable file not found in $PATH`.
[[nodiscard]] Result<Process> start_process(const ProcessSpec& spec, const Surroundings& around,
                                            Leftovers leftovers);

// What the program's exit code is, from a wait status: 128 + signal when it was killed.
[[nodiscard]] int exit_code_of(int wait_status);

}  // namespace dynamod::shim
