// Flags of `dynamod up`, `down` and `status`, and their twins in the environment: --data-dir is
// DYNAMOD_DATA_DIR, and so on.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/env.h"
#include "base/log.h"
#include "node/image_map.h"

namespace CLI {
class App;
}

namespace dynamod::cli {

struct UpOptions {
  std::string data_dir;  // default_data_dir()
  std::uint16_t port = 6443;
  std::vector<std::string> manifests;      // files and folders
  std::string image_map;                   // file; "" for none
  std::vector<node::ImageMapping> images;  // after those of the file; no flag sets them
  int gpus = -1;                           // -1: those found
  bool merge_kubeconfig = false;
  bool detach = false;
  bool exit_when_ready = false;
  Duration ready_timeout = std::chrono::minutes(10);  // of exit_when_ready and detach
  LogLevel log_level = LogLevel::kInfo;
};

// $XDG_STATE_HOME/dynamod, or .local/state/dynamod in the home folder.
[[nodiscard]] std::string default_data_dir(const Env& env);

// Each declares its flags on `command`; `options` outlives it.
void add_up_flags(CLI::App& command, UpOptions& options, const Env& env);
void add_data_dir_flag(CLI::App& command, std::string& data_dir, const Env& env);

}  // namespace dynamod::cli
