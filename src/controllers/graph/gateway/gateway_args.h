// The further flags that a graph gives its gateway. Only those that shape the pod are interpreted;
// the gateway checks the others itself, because its image may be of another version. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "kinds/stop_periods.h"

namespace dynamod::controllers::graph {

// The Deployment holds them twice, once in an annotation.
inline constexpr std::size_t kGatewayArgsBytesMax = 16'384;

struct GatewayArgs {
  std::vector<std::string> flags = {};  // each is --name or --name=value
  // The values in `flags`, or the defaults of `dynamod gateway`.
  std::int64_t port = 8000;
  std::int64_t metrics_port = 8080;
  std::int64_t body_memory_mib = 256;
  Duration drain_delay = std::chrono::seconds(5);
  Duration drain_limit = kinds::kLongGracePeriod;  // The pod gets this default as a flag.

  // Whether a flag has the same name as `flag`, which may have a value.
  [[nodiscard]] bool has(std::string_view flag) const;

  // A gateway creates DynamoModels for trainers, and for the adapters in a folder.
  [[nodiscard]] bool creates_models() const {
    return has("--publish-from") || has("--adapters-from");
  }
};

// `text` is words separated by white space, or a JSON list of them. Error kInvalid names the flag
// and what to write.
[[nodiscard]] Result<GatewayArgs> parse_gateway_args(std::string_view text);

// Returns the names of the flags of this release's gateway. A test compares them with its command.
[[nodiscard]] std::span<const std::string_view> gateway_flag_names();

// Returns a warning for each flag that is not among them. It is no error, because the gateway's
// image may be newer.
[[nodiscard]] std::vector<std::string> unknown_flag_warnings(const GatewayArgs& args);

// Returns a warning for the first value of --adapters-from that this release's gateway refuses.
[[nodiscard]] std::optional<std::string> folder_warning(const GatewayArgs& args);

}  // namespace dynamod::controllers::graph
