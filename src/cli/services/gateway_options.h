// The flags of `dynamod gateway`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "base/log.h"
#include "gateway/options.h"
#include "kube/client/kube_config.h"

namespace dynamod::cli {

struct Command;

struct GatewayFlags {
  gateway::GatewayOptions options = {};
  client::KubeConfigChoice cluster = {};
  std::string host;  // "" is every IPv4 and IPv6 address
  std::uint16_t port = 8000;
  std::optional<std::pair<std::string, std::uint16_t>> extra_address = {};
  std::uint16_t metrics_port = 8080;
  unsigned threads = 0;  // 0: by the cores
  std::string tls_cert_file = {};
  std::string tls_key_file = {};
  std::string api_keys_file = {};
  std::string agent_token_file = {};
  Duration drain_delay = std::chrono::seconds(5);
  Duration drain_limit = std::chrono::seconds(60);
  LogLevel log_level = LogLevel::kInfo;
};

// `flags` outlives the command.
void add_gateway_flags(Command& command, GatewayFlags& flags);

}  // namespace dynamod::cli
