// Which process serves a data folder: written by `dynamod up`, read by `dynamod down` and `dynamod
// status`.
#pragma once

#include <optional>
#include <string>

#include <sys/types.h>

#include "base/system/files.h"

namespace dynamod::cli {

struct RunningProcess {
  pid_t pid = 0;
  std::string started = {};  // of /proc/<pid>/stat: a pid alone may be somebody else's by now

  friend bool operator==(const RunningProcess&, const RunningProcess&) = default;
};

// Where it is in a data folder.
[[nodiscard]] inline std::string running_file(const std::string& data_dir) {
  return data_dir + "/up.json";
}

[[nodiscard]] Result<> write_running_file(Files& files, const std::string& path);
// Nothing when there is no file, or its process has ended.
[[nodiscard]] std::optional<RunningProcess> find_running(const Files& files,
                                                         const std::string& path);

// Sends SIGTERM and waits for the end. Error kTimeout after `limit`.
[[nodiscard]] Result<> end_process(const RunningProcess& process, Duration limit);

}  // namespace dynamod::cli
