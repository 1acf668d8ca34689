// The settings of the embedded API server and of `dynamod up`. The flags that fill them are in cli.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/log.h"
#include "local/node/image_map.h"
#include "local/up/gpus.h"

namespace dynamod::cli {

inline constexpr std::uint16_t kUsualApiPort = 6443;

// What to do if the API server's port is in use.
enum class BusyPort : std::uint8_t { kFail, kTakeAnother };

// The flags of `dynamod up` that describe the machine, which its data directory keeps.
enum class RememberedFlag : std::uint8_t { kPort, kImageMap, kGpus, kLogLevel, kSourcePolicy };

struct ApiServerFlags {
  std::string data_dir;
  std::uint16_t port = kUsualApiPort;
  BusyPort busy_port = BusyPort::kFail;
  std::string bind_address = "127.0.0.1";
  std::string token_auth_file;
  std::string client_ca_file;
  // It goes with tls_private_key_file. If it is empty, certificates are generated.
  std::string tls_cert_file;
  std::string tls_private_key_file;
  std::string service_cluster_ip_range = "10.96.0.0/16";
  std::string default_namespace = "default";  // The written kubeconfig has this default.
  std::vector<std::string> disabled_plugins;  // ServiceAccount is the only one that can be
  LogLevel log_level = LogLevel::kInfo;
};

struct UpOptions {
  std::string data_dir;  // default_data_dir()
  std::uint16_t port = kUsualApiPort;
  BusyPort busy_port = BusyPort::kFail;
  std::vector<std::string> manifests;  // the values of -f
  bool recursive = false;
  std::string image_map;                   // file; "" for none
  std::vector<node::ImageMapping> images;  // They follow those of the file. No flag sets them.
  int gpus = -1;                           // -1: those found
  std::optional<Gpus> found_gpus;          // A command that has already asked the driver sets it.
  std::set<std::string> printed_engine_notes;  // See EngineLaunches.
  // Each start of `serve` waits for all remembered models, and has no etcd to protect.
  bool paces_background = true;
  std::string source_policy;               // file; "" for none
  std::string metrics_bind_address = "0";  // The operator serves metrics here; "0" serves none.
  bool merge_kubeconfig = false;
  bool detach = false;
  bool exit_when_ready = false;
  // It limits the wait of exit_when_ready and detach.
  Duration ready_timeout = std::chrono::minutes(10);
  LogLevel log_level = LogLevel::kInfo;
  std::set<RememberedFlag> given;  // These were given on the command line or in the environment.
  bool forget_flags = false;
};

}  // namespace dynamod::cli
