// A gateway may report tens of thousands of tenants, so each is one small record.
#include "ui/view/tenant_sample.h"

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

namespace dynamod::view {

namespace {

constexpr std::string_view kPrefix = "dynamod_gateway_tenant_";

struct Counter {
  std::string_view name;
  std::string_view kind;
  double TenantCounts::* member;
};

constexpr auto kCounters = std::to_array<Counter>({
    {"in_flight", "", &TenantCounts::in_flight},
    {"requests_total", "", &TenantCounts::requests},
    {"errors_total", "", &TenantCounts::errors},
    {"limited_total", "", &TenantCounts::limited},
    {"tokens_total", "input", &TenantCounts::input_tokens},
    {"tokens_total", "cached", &TenantCounts::cached_tokens},
    {"tokens_total", "output", &TenantCounts::output_tokens},
    {"first_byte_seconds_count", "", &TenantCounts::first_bytes},
    {"first_byte_seconds_sum", "", &TenantCounts::first_byte_seconds},
});

TenantTraffic tenant_traffic(const TenantGroup& group, const std::string& name,
                             const TenantCounts& rates) {
  constexpr double kRateMin = 1e-9;
  TenantTraffic tenant{.ns = group.ns,
                       .name = name,
                       .is_model = group.are_models,
                       .all = {rates.requests, rates.errors},
                       .limited_per_second = rates.limited,
                       .in_flight = rates.in_flight,
                       .tokens = {rates.input_tokens, rates.cached_tokens, rates.output_tokens},
                       .base = group.base};
  if (rates.first_bytes >= kRateMin)
    tenant.mean_first_token = rates.first_byte_seconds / rates.first_bytes;
  return tenant;
}

}  // namespace

void add_tenant_line(const MetricLine& line, TenantSample& sample) {
  if (!line.name.starts_with(kPrefix)) return;
  const auto counter = std::ranges::find_if(kCounters, [&line](const Counter& known) {
    return known.name == line.name.substr(kPrefix.size()) && known.kind == line.label("kind");
  });
  if (counter == kCounters.end()) return;
  sample[std::string(line.label("tenant"))].*counter->member += line.value;
}

void add_tenant_rates(const TenantSample& earlier, const TenantSample& last, double seconds,
                      const std::function<TenantCounts&(const std::string&)>& sum_of) {
  for (const auto& [name, now] : last) {
    const auto found = earlier.find(name);
    const bool is_new = found == earlier.end() || now.requests < found->second.requests;
    const TenantCounts before = is_new ? TenantCounts() : found->second;
    if (now.in_flight <= 0 && now.requests <= before.requests) continue;
    TenantCounts& sum = sum_of(name);
    sum.in_flight += now.in_flight;
    for (const Counter& counter : kCounters) {
      if (counter.member == &TenantCounts::in_flight) continue;
      sum.*counter.member += std::max(0.0, now.*counter.member - before.*counter.member) / seconds;
    }
  }
}

void add_tenants(const std::map<TenantGroup, TenantSample>& rates, Traffic& traffic) {
  std::map<TrafficKey, ModelTraffic*> models;
  for (ModelTraffic& model : traffic.models)
    models[{model.ns, model.model_name, model.base}] = &model;
  for (const auto& [group, tenants] : rates) {
    for (const auto& [name, counts] : tenants) {
      TenantTraffic tenant = tenant_traffic(group, name, counts);
      const auto model =
          group.are_models ? models.find({group.ns, name, group.base}) : models.end();
      if (model == models.end()) {
        traffic.tenants.push_back(std::move(tenant));
      } else {
        model->second->tokens = tenant.tokens;
      }
    }
  }
  std::ranges::sort(traffic.tenants, {}, [](const TenantTraffic& tenant) {
    return std::tuple(-tenant.all.requests_per_second, -tenant.in_flight,
                      std::string_view(tenant.ns), std::string_view(tenant.name),
                      std::string_view(tenant.base));
  });
  traffic.active_tenants = traffic.tenants.size();
  traffic.tenants.resize(std::min(traffic.tenants.size(), kShownTenantsMax));
  traffic.tenants.shrink_to_fit();
}

}  // namespace dynamod::view
