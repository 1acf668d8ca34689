// The plan that a follower reads from its leader, and the hosts of a group.
#include <cstddef>
#include <cstdint>
#include <string>

#include "agent/group/members.h"
#include "agent/group/sync_api.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod::agent;
  const std::string text(reinterpret_cast<const char*>(data), size);
  if (const auto plan = parse_sync_plan(text)) {
    DYN_ASSERT(parse_sync_plan(encode_sync_plan(*plan)) == plan);
    for (const std::string& link : plan->links) DYN_ASSERT(!link.contains('.'));
  }
  for (const GroupSettings& settings :
       {GroupSettings{3, 0, text}, GroupSettings{3, 0, "a", text}}) {
    if (const auto members = group_members(settings, 9090)) DYN_ASSERT(members->size() == 3);
  }
  return 0;
}
