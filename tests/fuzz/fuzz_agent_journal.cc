// Any bytes as an agent's journal: what is read can be written and read again.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "agent/answers.h"
#include "agent/copies/demand_names.h"
#include "agent/journal.h"
#include "agent/lease.h"
#include "protocol/placement/peers.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod::agent;
  const auto journal = decode_journal(std::string_view(reinterpret_cast<const char*>(data), size));
  if (journal) DYN_ASSERT(decode_journal(encode_journal(*journal)) == *journal);

  // The agent's other inputs: its file of demand names, and the headers of a carried request.
  const std::string text(reinterpret_cast<const char*>(data), size);
  const auto names = decode_demand_names(text);
  DYN_ASSERT(decode_demand_names(encode_demand_names(names)) == names);
  for (const char* header : {"x-dynamod-model", "x-dynamod-uid", "x-dynamod-hold-ms"}) {
    const auto request = read_carried_request({{header, text}});
    if (request)
      DYN_ASSERT(request->hold <= kHoldMax && request->model.size() <= kIdentifierSizeMax);
  }
  const auto peers = dynamod::placement::parse_peers(text);
  if (peers)
    DYN_ASSERT(dynamod::placement::parse_peers(dynamod::placement::encode_peers(*peers)) == peers);
  (void)read_load_request("application/json", text);
  // What the operator reads of an agent's list.
  const auto list = dynamod::worker::parse_lora_answer(text);
  if (list) DYN_ASSERT(list->failures.size() <= dynamod::worker::kListedFailuresMax);
  return 0;
}
