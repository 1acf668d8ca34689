// The shares are max-min fair.
#include "protocol/placement/window_shares.h"

#include <algorithm>

#include "base/document/json_fields.h"

namespace dynamod::placement {

namespace {

constexpr std::size_t kGatewayIdBytesMax = 64;
constexpr std::size_t kDemandsBytesMax = 4096;

std::uint32_t as_demand(std::int64_t requests) {
  return static_cast<std::uint32_t>(std::clamp<std::int64_t>(requests, 0, UINT32_MAX));
}

}  // namespace

std::string encode_demand(const GatewayDemand& demand) {
  return encode_json(json::object{{"gateway", demand.gateway}, {"requests", demand.requests}});
}

Result<GatewayDemand> read_demand(const json::object& body) {
  const std::string_view gateway = text_in(body, "gateway");
  if (gateway.empty() || gateway.size() > kGatewayIdBytesMax)
    return fail(Error::Kind::kBadRequest, "gateway must be a string of 1 to 64 bytes");
  return GatewayDemand{std::string(gateway), as_demand(integer_in(body, "requests"))};
}

std::string encode_other_demands(std::span<const std::uint32_t> others) {
  return encode_json(json::object{{"others", json::array(others.begin(), others.end())}});
}

std::vector<std::uint32_t> parse_other_demands(std::string_view body) {
  std::vector<std::uint32_t> others;
  const Result<json::value> value = decode_json(body, {.size_bytes_max = kDemandsBytesMax});
  if (!value || !value->is_object()) return others;
  for (const json::value& item : array_in(value->get_object(), "others")) {
    if (item.is_int64() && others.size() < kSharingGatewaysMax)
      others.push_back(as_demand(item.get_int64()));
  }
  return others;
}

std::vector<std::uint32_t> DemandBoard::post(const GatewayDemand& demand, SteadyTime now) {
  std::erase_if(entries_, [&](const auto& entry) {
    return entry.first == demand.gateway || now - entry.second.posted_at >= kShareLifetime;
  });
  std::vector<std::uint32_t> others;
  others.reserve(entries_.size());
  for (const auto& [gateway, entry] : entries_) others.push_back(entry.requests);
  if (entries_.size() < kSharingGatewaysMax) entries_[demand.gateway] = {demand.requests, now};
  return others;
}

std::size_t own_share(std::size_t window, std::vector<std::uint32_t> others) {
  std::ranges::sort(others);
  std::size_t gateways = others.size() + 1;
  for (const std::size_t demand : others) window -= std::min(demand, window / gateways--);
  return std::max<std::size_t>(window, 1);
}

}  // namespace dynamod::placement
