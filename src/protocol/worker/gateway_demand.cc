#include "protocol/worker/gateway_demand.h"

#include <chrono>
#include <cstddef>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"

namespace dynamod::worker {

namespace {

constexpr Duration kDemandCallLimit = std::chrono::seconds(3);
constexpr std::size_t kDemandBytesMax = std::size_t{1} << 20;  // This fits 2,000 base models.

}  // namespace

std::string encode_demand(const GatewayDemand& demand) {
  json::object bases;
  for (const auto& [name, counts] : demand)
    bases[name] = json::object{{"begun", counts.begun}, {"open", counts.open}};
  return encode_json(json::object{{"baseModels", std::move(bases)}});
}

std::optional<GatewayDemand> parse_demand(std::string_view body) {
  const json::value document = decode_json(body).value_or(nullptr);
  const json::value* bases = find_json(document, "baseModels");
  if (bases == nullptr || !bases->is_object()) return std::nullopt;
  GatewayDemand demand;
  for (const auto& [name, value] : bases->get_object()) {
    if (!value.is_object()) return std::nullopt;
    const RequestCounts counts{.begun = integer_in(value.get_object(), "begun", -1),
                               .open = integer_in(value.get_object(), "open", -1)};
    if (counts.begun < 0 || counts.open < 0) return std::nullopt;
    demand.emplace(name, counts);
  }
  return demand;
}

Async<GatewayDemand> ask_demand(http::Transport* transport, Url gateway) {
  http::Request request{.target = std::string(kDemandPath)};
  const http::SendOptions options{.deadline = kDemandCallLimit,
                                  .response_bytes_max = kDemandBytesMax};
  CO_TRY(http::Response response,
         co_await transport->send(std::move(gateway), std::move(request), options));
  CO_TRY(const std::string body,
         co_await http::read_all(std::move(response.body), kDemandBytesMax));
  std::optional<GatewayDemand> demand = parse_demand(body);
  if (demand) co_return *std::move(demand);
  co_return fail(Error::Kind::kBadRequest, fmt::format("{} answered HTTP {} without the counts",
                                                       kDemandPath, response.status));
}

}  // namespace dynamod::worker
