// Requests through gateways, as rates over the last seconds.
#pragma once

#include <algorithm>
#include <compare>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/system/clock.h"

namespace dynamod::view {

// The values are seconds, estimated from a histogram's buckets as Prometheus does.
struct Quantiles {
  double p50 = 0;
  double p95 = 0;
  double p99 = 0;

  friend bool operator==(const Quantiles&, const Quantiles&) = default;
};

struct Rates {
  double requests_per_second = 0;
  double errors_per_second = 0;
  std::optional<Quantiles> first_token = {};  // absent if no answer began

  friend bool operator==(const Rates&, const Rates&) = default;
};

// The values are tokens per second, and count only requests that have ended.
struct TokenRates {
  double input = 0;
  double cached = 0;  // the part of the input that an engine's prefix cache had
  double output = 0;

  // 0 to 1; absent without input.
  [[nodiscard]] std::optional<double> cached_share() const {
    return input > 0 ? std::optional(std::min(1.0, cached / input)) : std::nullopt;
  }

  friend bool operator==(const TokenRates&, const TokenRates&) = default;
};

struct TenantTraffic {
  std::string ns = {};  // The gateways run in this namespace.
  std::string name = {};
  bool is_model = false;  // its gateways have no keys
  Rates all = {};         // It has no quantiles, and its errors leave out the limited requests.
  double limited_per_second = 0;
  double in_flight = 0;
  std::optional<double> mean_first_token = {};  // The unit is seconds.
  TokenRates tokens = {};
  std::string base = {};  // A model has it, as in ModelTraffic.

  friend bool operator==(const TenantTraffic&, const TenantTraffic&) = default;
};

inline constexpr std::size_t kShownTenantsMax = 100;

struct ModelTraffic {
  std::string ns = {};          // The gateways run in this namespace.
  std::string model_name = {};  // the clients' name
  Rates all = {};
  std::optional<double> hit_rate = {};  // 0 to 1: requests that did not wait for a load
  double in_flight = 0;
  Rates stable = {};
  std::optional<Rates> canary = {};       // absent if no gateway has a series for it
  std::optional<TokenRates> tokens = {};  // known only while it is a tenant
  std::string base = {};                  // "" if no gateway says on which base model it serves it

  friend bool operator==(const ModelTraffic&, const ModelTraffic&) = default;
};

// Summed over the gateways.
struct Traffic {
  Rates all = {};  // base models included
  std::optional<double> hit_rate = {};
  double in_flight = 0;
  // It measures the time to the end of a successful answer.
  std::optional<Quantiles> duration = {};
  std::vector<ModelTraffic> models = {};  // busiest first; each gateway reports at most 200
  std::optional<TokenRates> tokens = {};  // absent if no gateway counts them
  double held = 0;                        // requests that wait in a gateway for a worker
  // The busiest, without idle ones and those that are in `models`.
  std::vector<TenantTraffic> tenants = {};
  std::size_t active_tenants = 0;  // It includes those beyond kShownTenantsMax.

  friend bool operator==(const Traffic&, const Traffic&) = default;
};

// Identifies a model's traffic. Two base models may each have an adapter of one name.
struct TrafficKey {
  std::string ns = {};
  std::string model_name = {};
  std::string base = {};

  friend auto operator<=>(const TrafficKey&, const TrafficKey&) = default;
};

// Looks `key` up in a map. Traffic of an unknown base model counts for every model of its name.
template <class Value>
[[nodiscard]] const Value* find_traffic(const std::map<TrafficKey, Value>& map, TrafficKey key) {
  auto found = map.find(key);
  key.base.clear();
  if (found == map.end()) found = map.find(key);
  return found == map.end() ? nullptr : &found->second;
}

// One point of a model's chart.
struct TrafficPoint {
  WallTime time = {};
  Rates stable = {};
  std::optional<Rates> canary = {};
};

}  // namespace dynamod::view
