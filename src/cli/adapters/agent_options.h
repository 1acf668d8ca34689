// Flags of `dynamod agent` and their twins in the environment. Where a stock Dynamo worker has a
// variable for the same (DYN_SYSTEM_HOST, DYN_SYSTEM_PORT), it is the twin.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "adapter/sources/source_guard.h"
#include "agent/group/members.h"
#include "agent/progress/judge.h"
#include "base/log.h"
#include "base/system/env.h"
#include "protocol/placement/slots.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::cli {

struct Command;

// Where adapters are kept, and what they must fit: shared by `agent`, `check` and `cache`.
struct CacheFlags {
  std::string dir;               // "" is default_cache_dir()
  std::uint64_t size_bytes = 0;  // 0: as much as the disk has
  unsigned keep_free_percent = 0;
  std::uint64_t storage_limit_bytes = 0;  // 0: none
};

// One of the engine's keys.
struct KeyFlags {
  std::string value;
  std::string file;
};

struct AgentClusterFlags {
  std::string kubeconfig;  // "" is the pod's in-cluster configuration
  std::string name_space;  // "" is $POD_NAMESPACE, then the pod's or the kubeconfig's
};

struct AgentAuthFlags {
  bool is_required = false;
  bool is_waived = false;        // --agent-auth=false was given.
  std::string operator_account;  // NAMESPACE/NAME
  std::vector<std::string> gateway_accounts;
  std::string peer_token_file;  // "" for no copying between agents
};

struct WeightsFlags {
  std::vector<weights::Reference> references;  // empty if the base weights are not managed
  std::string files_dir = "/dynamod/weights";
  std::string hub_dir = "/dynamod/hub";
  std::uint64_t volume_bytes = 0;  // 0: as much as the disk has
};

struct AgentFlags {
  std::string engine;             // vllm, sglang, dynamo or mock
  std::string engine_version;  // "" asks the engine
  std::string engine_url;         // "" is this machine
  std::uint16_t engine_port = 0;  // there; 0 is the engine's own default
  std::string engine_socket;      // If it is set, the engine listens there and not at its URL.
  std::string frontend_url;       // of a Dynamo worker
  KeyFlags api_key;
  KeyFlags admin_key;
  AgentClusterFlags cluster;
  AgentAuthFlags auth;
  agent::GroupSettings group;
  bool supervise = false;
  std::string host;  // "" is every IPv4 and IPv6 address
  std::uint16_t port = 9090;
  std::uint16_t client_port = 0;  // 0 if clients do not call the agent in place of the engine
  std::string base_model;  // its name
  std::string base_dir;    // its folder or config.json
  bool no_base_search = false;
  unsigned rank_max = 0;  // 0: not known
  unsigned rank_ceiling = 0;
  bool adds_vocabulary = false;
  bool knows_vocabulary = false;
  std::string engine_flags;  // those that decide what its slots cost and hold
  bool probe = false;     // of every load
  std::string name;       // among the agents of this cache; "" makes one
  placement::Slots slots;
  bool versioned_names = false;
  bool no_fair_queue = false;
  agent::StallLimits stall_limits;
  Duration mock_load_time{};
  double mock_token_rate = 0;
  adapter::SourceRestrictions sources;
  CacheFlags cache;
  WeightsFlags weights;
  LogLevel log_level = LogLevel::kInfo;
};

// Declares the flags on `command`; `flags` outlives it.
void add_agent_flags(Command& command, AgentFlags& flags);
void add_cache_flags(Command& command, CacheFlags& flags);

// $XDG_CACHE_HOME/dynamod/adapters, ~/.cache/dynamod/adapters or /var/cache/dynamod/adapters.
[[nodiscard]] std::string default_cache_dir(const Env& env);

}  // namespace dynamod::cli
