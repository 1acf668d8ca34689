// The objects that `dynamod serve` creates, on this machine or for a cluster. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/document/json.h"
#include "base/system/env.h"
#include "local/serve/adapter_search.h"
#include "local/serve/engine_flags.h"
#include "local/serve/engine_room.h"
#include "local/serve/vllm_choice.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::serve {

// Pods share the machine's ports, and 8000 and 8080 are often taken on all addresses.
inline constexpr std::uint16_t kGatewayPodPort = 28000;
inline constexpr std::uint16_t kGatewayMetricsPort = 28080;
inline constexpr std::array<std::uint16_t, 3> kPodPorts{engines::kSystemPort, kGatewayPodPort,
                                                        kGatewayMetricsPort};

// How the graph differs on this machine. None of it needs a mount.
struct MachinePlan {
  std::string address = {};  // HOST:PORT
  std::string cache_dir = {};
  std::string working_dir = {};  // Relative paths in the engine's flags start here.
  bool requests_gpus = false;
  std::int64_t user = 0;  // the ID that all pods run as
};

struct ServePlan {
  std::string base_name = {};  // Clients use this name.
  std::string base_path = {};  // "" for a model on the hub
  engines::EngineKind engine = engines::EngineKind::kVllm;
  std::string engine_url = {};  // Names a running engine; "" starts one in each worker.
  VllmChoice vllm = {};
  EngineFlags engine_flags = {};
  unsigned rank_limit = 0;  // 0 if that of a running engine is not known
  RoomOffer offer = {};
  bool is_replacement = false;  // Its engines start once those of the earlier plan have ended.
  std::vector<std::string> slot_flags = {};
  int workers = 1;
  std::string api_keys_file = {};
  std::vector<std::string> publish_flags = {};
  std::vector<std::string> folders = {};    // the values of --adapters-from
  std::string idle_after = {};              // If it is "", the engine never idles.
  std::optional<MachinePlan> machine = {};  // none for a cluster
};

// "qwen3-0-6b"; short enough for the names that are derived from it.
[[nodiscard]] std::string graph_name(const std::string& base_name);
// The Secret that stands for `api_keys_file` on a cluster.
[[nodiscard]] std::string api_keys_secret(const ServePlan& plan);

[[nodiscard]] json::object graph_manifest(const ServePlan& plan);

// Gives each adapter its object's name and its placement, and keeps both while it exists. The first
// adapters are loaded on every worker, and the others on demand.
class ModelManifests {
 public:
  explicit ModelManifests(const ServePlan& plan);

  // Whether manifest() would keep this adapter loaded.
  [[nodiscard]] bool is_kept(const std::string& name) const;

  [[nodiscard]] std::size_t kept_max() const { return kept_max_; }

  // Error kInvalid if the API would refuse the model.
  [[nodiscard]] Result<json::object> manifest(const FoundAdapter& adapter);

  // Registers an object that an earlier run has left.
  void remember(const std::string& name, const std::string& object, bool is_kept);

  // Frees the host slot of an adapter that is parked. Returns its object's name, or "".
  std::string release(const std::string& name);

 private:
  std::string base_name_;
  std::size_t kept_max_;
  std::map<std::string, std::string> objects_;  // The key is the adapter's name.
  std::set<std::string> taken_;                 // the names of objects
  std::set<std::string> kept_;
};

// The user's variables that pods get, as the user's own `vllm serve` would: all but those that
// locate programs, choose a cluster, or would set a flag of the agent or the gateway.
[[nodiscard]] std::map<std::string, std::string> inherited_variables(const Env& env);

}  // namespace dynamod::serve
