// Any bytes as a graph's gateway flags: what is accepted consists of flags, and has two ports.
#include <cstddef>
#include <cstdint>

#include "controllers/graph/gateway/gateway_args.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  const auto args =
      controllers::graph::parse_gateway_args({reinterpret_cast<const char*>(data), size});
  if (!args) return 0;
  for (const std::string& flag : args->flags) DYN_ASSERT(flag.starts_with("--"));
  DYN_ASSERT(!args->has("--namespace"));
  DYN_ASSERT(args->port > 0 && args->metrics_port > 0 && args->port != args->metrics_port);
  DYN_ASSERT(args->drain_delay >= Duration::zero() && args->drain_limit > Duration::zero());
  DYN_ASSERT(unknown_flag_warnings(*args).size() <= args->flags.size());
  return 0;
}
