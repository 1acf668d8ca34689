#include "protocol/placement/drain_request.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "base/text/number.h"
#include "base/text/url.h"
#include "protocol/placement/capabilities.h"

namespace dynamod::placement {

std::string drain_target(const DrainRequest& request) {
  std::vector<std::pair<std::string, std::string>> query;
  if (!request.starts_drain) query.emplace_back("start", "false");
  if (request.serve_limit)
    query.emplace_back("serve", std::to_string(request.serve_limit->count()));
  if (request.asks_engine) query.emplace_back("engine", "true");
  return std::string(kDrainPath) + (query.empty() ? "" : "?" + encode_query(query));
}

DrainRequest parse_drain_query(std::string_view query) {
  DrainRequest request;
  const auto parameters = decode_query(query);
  if (!parameters) return request;
  for (const auto& [name, value] : *parameters) {
    if (name == "start") request.starts_drain = value != "false";
    if (name == "engine") request.asks_engine = value == "true";
    if (const auto seconds = parse_number<std::uint16_t>(value); seconds && name == "serve")
      request.serve_limit = std::chrono::seconds(*seconds);
  }
  return request;
}

}  // namespace dynamod::placement
