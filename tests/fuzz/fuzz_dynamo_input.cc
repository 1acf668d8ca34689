// Any bytes as a worker's metadata, as a frontend's container or answer, and as the demands of
// gateways.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "agent/engine/dynamo_engine.h"
#include "protocol/engines/dynamo_namespace.h"
#include "protocol/engines/dynamo_runtime.h"
#include "protocol/placement/window_shares.h"
#include "protocol/worker/frontend_api.h"
#include "protocol/worker/gateway_demand.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  (void)engine::sequences_in_metadata(text);
  (void)engine::base_names_in_metadata(text);
  DYN_ASSERT(worker::answering_instances(text).size() <= 2);
  DYN_ASSERT(text.starts_with(engines::unsuffixed_namespace(text)));
  if (const auto served = worker::parse_served_names(text); served && !served->empty())
    DYN_ASSERT(worker::lists_adapter(*served, *served->begin()));
  for (const auto& entry : worker::parse_counted_workers(text).value_or(worker::CountedWorkers()))
    DYN_ASSERT(entry.second.prefill >= 0 && entry.second.others >= 0);
  if (const auto demand = worker::parse_demand(text))
    DYN_ASSERT(worker::parse_demand(worker::encode_demand(*demand)) == demand);

  const auto others = placement::parse_other_demands(text);
  DYN_ASSERT(placement::parse_other_demands(placement::encode_other_demands(others)) == others);
  const std::size_t share = placement::own_share(size + 1, others);
  DYN_ASSERT(share >= (size + 1) / (others.size() + 1) && share <= size + 1);

  const auto value = base::decode_json(text);
  if (!value || !value->is_object()) return 0;
  (void)placement::read_demand(value->get_object());
  (void)engines::frontend_sees(value->get_object(), "chat-d0d01234");
  (void)engines::dynamo_version(value->get_object());
  (void)engines::read_router_settings(value->get_object()).text();
  return 0;
}
