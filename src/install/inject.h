// Adds the agent to the vLLM and SGLang workloads of a file, so that DynamoModels find their pods
// without a graph. Pure: text in, text out.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace dynamod::install {

inline constexpr std::string_view kDefaultOperatorAccount = "dynamo-system/dynamo-operator";
inline constexpr std::string_view kDefaultGatewayAccount = "dynamod-gateway";

// The image, the accounts and `for_gateway` stay as an earlier run set them, unless they are
// given.
struct InjectOptions {
  std::string base_model = {};  // what DynamoModels give as baseModelName; "" for each engine's own
  std::string image = {};       // The agent runs this image.
  std::string container = {};   // the engine's container; "" finds it by command and image
  std::string engine = {};      // "vllm" or "sglang", for a container that does not show it
  // Injects as in a graph with a gateway. Dynamo's workers are then accepted.
  bool for_gateway = false;
  // The agent accepts tokens of these accounts. The operator's is NAMESPACE/NAME, and the gateways'
  // are names in the agent's namespace.
  std::optional<std::string> operator_account = {};
  std::vector<std::string> gateway_accounts = {};
  std::vector<std::string> workloads = {};  // the names of those to change; none: all engines
  // The annotations dynamod.dev/weights and dynamod.dev/weights-size. "false" removes the weights.
  std::optional<std::string> weights = {};
  std::optional<std::string> weights_size = {};
};

struct Injected {
  std::string yaml = {};
  std::vector<std::string> notes = {};           // what was added
  std::vector<std::string> skipped = {};         // workloads that look like engines, and why
  std::vector<std::string> warnings = {};        // what the user still has to do
  std::set<std::string> operator_accounts = {};  // The agents that require tokens accept these.
  bool is_for_gateway = false;
  bool has_weights = false;
};

// Changes the Deployments, StatefulSets and LeaderWorkerSets that run an engine, and the Service of
// a StatefulSet whose pods share one. It passes all other documents through, without comments.
// `manifest` is in any form that kubectl reads. Injecting the output
// again updates the agents. Error kInvalid if no workload gets the agent, or if a chosen one cannot
// take it.
[[nodiscard]] Result<Injected> inject_agent(std::string_view manifest,
                                            const InjectOptions& options);

}  // namespace dynamod::install
