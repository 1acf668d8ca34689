// A gateway's counters for each tenant, and the rates between two such samples. Pure.
#pragma once

#include <compare>
#include <functional>
#include <map>
#include <string>

#include "ui/view/metrics_text.h"
#include "ui/view/traffic.h"

namespace dynamod::view {

// Counts in a sample, and rates after add_tenant_rates(). `in_flight` is always a count.
struct TenantCounts {
  double in_flight = 0;
  double requests = 0;
  double errors = 0;
  double limited = 0;
  double input_tokens = 0;
  double cached_tokens = 0;
  double output_tokens = 0;
  double first_bytes = 0;
  double first_byte_seconds = 0;
};

// The key is the tenant's name.
using TenantSample = std::map<std::string, TenantCounts, std::less<>>;

// Ignores a line that is not about a tenant.
void add_tenant_line(const MetricLine& line, TenantSample& sample);

// A tenant that `earlier` lacks, or whose requests have decreased, is taken to have started at 0.
// The rates are added to what `sum_of` returns for the name. Idle tenants are left out.
void add_tenant_rates(const TenantSample& earlier, const TenantSample& last, double seconds,
                      const std::function<TenantCounts&(const std::string&)>& sum_of);

struct TenantGroup {
  std::string ns = {};
  bool are_models = false;
  std::string base = {};  // Only models have one.

  friend auto operator<=>(const TenantGroup&, const TenantGroup&) = default;
};

// Sets the tenants of `traffic`, and the tokens of its models.
void add_tenants(const std::map<TenantGroup, TenantSample>& rates, Traffic& traffic);

}  // namespace dynamod::view
