// Adds the agent to an existing vLLM or SGLang workload, so that DynamoModels find its pods
// without a graph. Pure: text in, text out.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace dynamod::install {

struct InjectOptions {
  std::string base_model = {};  // what DynamoModels give as baseModelName
  std::string image = {};       // of the agent
  std::string container = {};   // the engine's container; "" finds it by command and image
  std::string engine = {};      // "vllm" or "sglang", for a container that does not show it
  bool for_gateway = false;     // as in a graph with a gateway; Dynamo's workers are then accepted
  bool agent_auth = false;      // the agent requires tokens; implied by `for_gateway`
  // Whose tokens it accepts: NAMESPACE/NAME, and names in its own namespace.
  std::string operator_account = "dynamo-system/dynamo-operator";
  std::vector<std::string> gateway_accounts = {"dynamod-gateway"};
};

struct Injected {
  std::string yaml = {};
  std::vector<std::string> notes = {};     // what was added
  std::vector<std::string> warnings = {};  // what the user still has to do
};

// Changes every Deployment and StatefulSet of the YAML stream that runs an engine and passes all
// other documents through, without comments. Injecting the output again changes nothing. Error
// kInvalid if no workload runs an engine, or if one cannot take the agent.
[[nodiscard]] Result<Injected> inject_agent(std::string_view yaml, const InjectOptions& options);

}  // namespace dynamod::install
