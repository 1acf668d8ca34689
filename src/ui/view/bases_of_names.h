// Says on which base model each gateway serves a name. Its metrics have only the name, and two
// gateways of a namespace may serve different adapters under it. Pure.
#pragma once

#include <map>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "ui/view/gateway_sample.h"

namespace dynamod::view {

class BasesOfNames {
 public:
  // `gateways` and their reports outlive it.
  explicit BasesOfNames(const std::vector<SampledGateway>& gateways);

  // Returns what the report of `gateway`, one of those, says. If it does not say, the result is the
  // base model on which the other gateways of its namespace agree, or else "".
  [[nodiscard]] std::string_view find(const SampledGateway& gateway, std::string_view name) const;

 private:
  using BasesByName = std::unordered_map<std::string_view, std::string_view>;

  std::map<const SampledGateway*, BasesByName> reported_;
};

}  // namespace dynamod::view
