// A gateway's counters at one moment, and the traffic between such samples. Pure.
#pragma once

#include <compare>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/text/text.h"
#include "protocol/telemetry/activity.h"
#include "ui/view/tenant_sample.h"
#include "ui/view/traffic.h"

namespace dynamod::view {

// Rates are averages over this time.
inline constexpr Duration kRateWindow = std::chrono::seconds(10);

struct Series {
  enum class Version : std::uint8_t { kAll, kStable, kCanary };
  enum class Kind : std::uint8_t {
    kRequests,
    kErrors,
    kLookups,
    kMisses,
    kInFlight,
    kFirstToken,
    kDuration,
    kHeld,
    kInputTokens,
    kCachedTokens,
    kOutputTokens,
  };

  Text model = {};  // "" for the whole gateway
  Version version = Version::kAll;
  Kind kind = Kind::kRequests;
  double bound = 0;  // The upper bound of a histogram's bucket.

  friend auto operator<=>(const Series&, const Series&) = default;
};

struct GatewaySample {
  SteadyTime time = {};
  std::map<Series, double> values = {};
  // The gateway reported only its busiest models, so a missing series may have any value.
  bool is_truncated = false;
  std::map<std::string, std::string> sick_workers = {};  // the reasons, by pod name
  bool has_invalid_file = false;  // A file of keys or certificates is invalid.
  TenantSample tenants = {};
};

// Ignores other metrics, and values that no counter can have. Errors: kBadRequest and kTooLarge.
[[nodiscard]] Result<GatewaySample> read_gateway_sample(std::string_view metrics, SteadyTime time);

// Appends `sample`, and drops those that rates no longer need.
void add_sample(std::deque<GatewaySample>& samples, GatewaySample sample);

struct SampledGateway {
  std::string ns;
  const std::deque<GatewaySample>* samples;  // oldest first
  bool has_keys = false;                     // otherwise its tenants are models
  // The report says on which base model it serves each name. It is null if it is not known.
  const telemetry::Activity* activity = nullptr;
};

// Sums the gateways that have two samples, the last within kRateWindow of `now`. Returns nothing if
// there is none. A counter that has decreased is taken to have restarted at 0.
[[nodiscard]] std::optional<Traffic> traffic_of(const std::vector<SampledGateway>& gateways,
                                                SteadyTime now);

}  // namespace dynamod::view
