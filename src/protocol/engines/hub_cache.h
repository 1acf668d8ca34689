// How an engine finds its model in a prepared Hugging Face cache without a hub: the variables that
// lead it there, and the settings that lead it elsewhere. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "protocol/engines/command_line.h"

namespace dynamod::engines {

inline constexpr std::string_view kHubOfflineVariable = "HF_HUB_OFFLINE";
inline constexpr std::string_view kServedNameFlag = "--served-model-name";

// A flag or a variable with which the engine would not read the cache at `cache_path` offline.
// Returns "" if there is none.
[[nodiscard]] std::string setting_against_cache(const CommandLine& line,
                                                std::string_view cache_path);

// Whether the engine labels its metrics with the snapshot's path when it is offline. Only plain
// vLLM without a served name does: SGLang and Dynamo's workers keep the model argument.
[[nodiscard]] bool labels_metrics_with_path(const CommandLine& line);

struct HubFlag {
  std::string_view name;
  std::string value;
};

// The flags beside the model and its --revision that make an engine look something up.
struct HubFlags {
  std::vector<HubFlag> models = {};  // a tokenizer, a configuration, a draft model; also paths
  std::vector<HubFlag> revisions = {};
  std::vector<HubFlag> adapters = {};  // The engine loads these at its start.
};

// `line` was read from `container`. Values that cannot be read are left out.
[[nodiscard]] HubFlags further_hub_flags(const json::object& container, const CommandLine& line);

// Says which files of its model an engine is sure to open.
struct FileNeeds {
  bool tokenizer = false;
  bool consolidated = false;
  bool transformers = false;
  bool tokenizer_follows_layout = false;
};

// `model` is the engine's model argument. If that is unknown, the command line is not trusted.
[[nodiscard]] FileNeeds file_needs(const json::object& container, const std::string& model);

}  // namespace dynamod::engines
