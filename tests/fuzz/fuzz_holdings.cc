// Any bytes as a line of an agent's holdings, and as the query of a drain: what is read can be
// written and read again.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/placement/drain_request.h"
#include "protocol/placement/holdings.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace placement = dynamod::placement;
  const std::string_view line(reinterpret_cast<const char*>(data), size);
  const auto update = placement::parse_update(line);
  if (update) DYN_ASSERT(placement::parse_update(placement::encode_update(*update)) == *update);
  const placement::DrainRequest drain = placement::parse_drain_query(line);
  const std::string target = placement::drain_target(drain);
  DYN_ASSERT(placement::parse_drain_query(target.substr(target.find('?') + 1)) == drain);
  return 0;
}
