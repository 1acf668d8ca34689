// Each series becomes a rate for its gateway; rates are then summed, also those of buckets.
#include "ui/view/gateway_sample.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <tuple>
#include <utility>

#include "base/seconds.h"
#include "base/text/text_pool.h"
#include "protocol/placement/version.h"
#include "ui/view/bases_of_names.h"
#include "ui/view/metrics_text.h"

namespace dynamod::view {

namespace {

using Kind = Series::Kind;
using Version = Series::Version;
using Values = std::map<Series, double>;

// A gateway reports at most this many, apart from those with a canary.
constexpr std::size_t kReportedModelsMax = 100;
constexpr std::size_t kSeriesMax = 20'000;    // a gateway has at most two thirds of this
constexpr std::size_t kTenantsMax = 100'000;  // 12 MB in each sample
constexpr double kCountMax = 1e18;            // so that sums and rates stay finite
constexpr std::string_view kBucketSuffix = "_bucket";

constexpr auto kMetricKinds = std::to_array<std::pair<std::string_view, Kind>>({
    {"dynamod_gateway_requests_total", Kind::kRequests},
    {"dynamod_gateway_lookups_total", Kind::kLookups},
    {"dynamod_gateway_in_flight", Kind::kInFlight},
    {"dynamod_gateway_first_byte_seconds", Kind::kFirstToken},
    {"dynamod_gateway_request_duration_seconds", Kind::kDuration},
    {"dynamod_gateway_adapter_requests_total", Kind::kRequests},
    {"dynamod_gateway_adapter_errors_total", Kind::kErrors},
    {"dynamod_gateway_adapter_misses_total", Kind::kMisses},
    {"dynamod_gateway_adapter_in_flight", Kind::kInFlight},
    {"dynamod_gateway_version_requests_total", Kind::kRequests},
    {"dynamod_gateway_version_errors_total", Kind::kErrors},
    {"dynamod_gateway_version_first_token_seconds", Kind::kFirstToken},
    {"dynamod_gateway_held_requests", Kind::kHeld},
});

std::optional<Series> token_series(std::string_view kind) {
  if (kind == "input") return Series{.kind = Kind::kInputTokens};
  if (kind == "cached") return Series{.kind = Kind::kCachedTokens};
  if (kind == "output") return Series{.kind = Kind::kOutputTokens};
  return std::nullopt;
}

std::optional<Series> series_of(const MetricLine& line, TextPool& names) {
  std::string_view name = line.name;
  if (name == "dynamod_gateway_tokens_total") return token_series(line.label("kind"));
  const bool is_bucket = name.ends_with(kBucketSuffix);
  if (is_bucket) name.remove_suffix(kBucketSuffix.size());
  const auto known =
      std::ranges::find(kMetricKinds, name, &std::pair<std::string_view, Kind>::first);
  if (known == kMetricKinds.end()) return std::nullopt;
  Series series{.model = names.get(line.label("model")), .kind = known->second};
  if (name.contains("_version_")) {
    const bool is_canary = line.label("version") == placement::kCanaryVersion;
    series.version = is_canary ? Version::kCanary : Version::kStable;
  }
  if (!is_bucket) return series;
  series.bound = parse_metric_number(line.label("le")).value_or(-1);
  const bool is_bound = series.bound >= 0;  // false for NaN
  if (series.bound > kCountMax) series.bound = std::numeric_limits<double>::infinity();
  return is_bound ? std::optional(series) : std::nullopt;
}

void add_line(const MetricLine& line, const Series& series, Values& values) {
  values[series] += line.value;
  if (!series.model.empty()) return;
  const std::string_view result = line.label("result");
  if (series.kind == Kind::kRequests && result != "ok" && result != "cancelled")
    values[{.kind = Kind::kErrors}] += line.value;
  if (series.kind == Kind::kLookups && line.label("load") != "hit")
    values[{.kind = Kind::kMisses}] += line.value;
}

std::optional<double> value_of(const Values& values, const Series& series) {
  const auto found = values.find(series);
  return found == values.end() ? std::nullopt : std::optional(found->second);
}

// What `series` was in `earlier`, if that can be known.
std::optional<double> baseline_of(const Series& series, const GatewaySample& earlier,
                                  const GatewaySample& last) {
  if (value_of(last.values, {}) < value_of(earlier.values, {})) return 0;  // a restart
  if (const auto value = value_of(earlier.values, series)) return value;
  if (series.model.empty() || !earlier.is_truncated) return 0;
  return std::nullopt;
}

Values series_rates(const std::deque<GatewaySample>& samples) {
  Values rates;
  const GatewaySample& last = samples.back();
  for (const auto& [series, value] : last.values) {
    if (series.kind == Kind::kInFlight || series.kind == Kind::kHeld) {
      rates[series] += value;
      continue;
    }
    for (const GatewaySample& earlier : samples) {
      const auto before = baseline_of(series, earlier, last);
      if (!before || earlier.time >= last.time) continue;
      const double seconds = to_seconds(last.time - earlier.time);
      rates[series] += (value < *before ? value : value - *before) / seconds;
      break;
    }
  }
  return rates;
}

// Adds the rates since the oldest sample. If the gateway has restarted since, they count from 0.
void add_tenant_window(const SampledGateway& gateway, const BasesOfNames& bases,
                       std::map<TenantGroup, TenantSample>& rates) {
  const GatewaySample& first = gateway.samples->front();
  const GatewaySample& last = gateway.samples->back();
  if (first.time >= last.time) return;
  const TenantSample none;
  const bool has_restarted = value_of(last.values, {}) < value_of(first.values, {});
  const auto sum_of = [&](const std::string& name) -> TenantCounts& {
    const std::string_view base = gateway.has_keys ? "" : bases.find(gateway, name);
    return rates[{gateway.ns, !gateway.has_keys, std::string(base)}][name];
  };
  add_tenant_rates(has_restarted ? none : first.tenants, last.tenants,
                   to_seconds(last.time - first.time), sum_of);
}

std::optional<TokenRates> tokens_of(const Values& total) {
  const auto input = value_of(total, {.kind = Kind::kInputTokens});
  if (!input) return std::nullopt;
  return TokenRates{*input, value_of(total, {.kind = Kind::kCachedTokens}).value_or(0),
                    value_of(total, {.kind = Kind::kOutputTokens}).value_or(0)};
}

using Buckets = std::map<double, double>;  // upper bound to cumulative count

void add_buckets(const Values& rates, const Series& first, Buckets& buckets) {
  for (auto at = rates.lower_bound(first); at != rates.end(); ++at) {
    const Series& series = at->first;
    if (series.model != first.model || series.version != first.version) return;
    if (series.kind != first.kind) return;
    buckets[series.bound] += at->second;
  }
}

// Interpolates within the bucket that has the rank. Beyond the last finite bound, it is that bound.
double quantile_of(const Buckets& buckets, double rank) {
  double lower_bound = 0;
  double lower_count = 0;
  for (const auto& [bound, count] : buckets) {
    if (std::isinf(bound)) break;
    if (count >= rank)
      return lower_bound + ((bound - lower_bound) * (rank - lower_count) / (count - lower_count));
    lower_bound = bound;
    lower_count = count;
  }
  return lower_bound;
}

std::optional<Quantiles> quantiles_of(const Buckets& buckets) {
  constexpr double kRateMin = 1e-9;
  const double total = buckets.empty() ? 0 : buckets.rbegin()->second;
  if (total < kRateMin) return std::nullopt;
  return Quantiles{.p50 = quantile_of(buckets, 0.5 * total),
                   .p95 = quantile_of(buckets, 0.95 * total),
                   .p99 = quantile_of(buckets, 0.99 * total)};
}

// The sum of some versions; nothing if none of them has a series.
std::optional<Rates> rates_of(const Values& values, const Text& model,
                              std::initializer_list<Version> versions) {
  Rates rates;
  Buckets buckets;
  bool is_known = false;
  for (const Version version : versions) {
    const auto requests = value_of(values, {model, version, Kind::kRequests});
    is_known = is_known || requests.has_value();
    rates.requests_per_second += requests.value_or(0);
    rates.errors_per_second += value_of(values, {model, version, Kind::kErrors}).value_or(0);
    add_buckets(values, {model, version, Kind::kFirstToken}, buckets);
  }
  rates.first_token = quantiles_of(buckets);
  return is_known ? std::optional(rates) : std::nullopt;
}

std::optional<double> hit_rate_of(std::optional<double> misses, double lookups) {
  if (!misses || lookups <= 0) return std::nullopt;
  return std::max(0.0, 1 - (*misses / lookups));
}

std::optional<ModelTraffic> model_traffic(const std::string& ns, const Text& model,
                                          const Values& values) {
  const auto overall = rates_of(values, model, {Version::kAll});
  const auto versions = rates_of(values, model, {Version::kStable, Version::kCanary});
  if (!overall && !versions) return std::nullopt;
  ModelTraffic traffic{.ns = ns, .model_name = model.str(), .all = overall ? *overall : *versions};
  if (versions) traffic.all.first_token = versions->first_token;
  // A request that still waits is neither a hit nor a miss.
  Buckets answers;
  for (const Version version : {Version::kStable, Version::kCanary})
    add_buckets(values, {model, version, Kind::kFirstToken}, answers);
  traffic.hit_rate =
      hit_rate_of(value_of(values, {model, Version::kAll, Kind::kMisses}),
                  answers.empty() ? traffic.all.requests_per_second - traffic.all.errors_per_second
                                  : answers.rbegin()->second);
  traffic.in_flight = value_of(values, {model, Version::kAll, Kind::kInFlight}).value_or(0);
  traffic.stable = rates_of(values, model, {Version::kStable}).value_or(Rates());
  traffic.canary = rates_of(values, model, {Version::kCanary});
  return traffic;
}

}  // namespace

Result<GatewaySample> read_gateway_sample(std::string_view metrics, SteadyTime time) {
  GatewaySample sample{.time = time};
  TextPool names;
  std::size_t models = 0;
  CHECK_OK(read_metrics(metrics, [&](const MetricLine& line) {
    if (line.name == "dynamod_gateway_sick_worker" && line.value > 0)
      sample.sick_workers.emplace(line.label("worker"), line.label("reason"));
    if (line.name == "dynamod_gateway_file_valid" && line.value == 0)
      sample.has_invalid_file = true;
    const bool is_count = line.value >= 0 && line.value <= kCountMax;  // false for NaN
    if (is_count && sample.tenants.size() <= kTenantsMax) add_tenant_line(line, sample.tenants);
    const auto series = series_of(line, names);
    if (!is_count || !series || sample.values.size() > kSeriesMax) return;
    add_line(line, *series, sample.values);
    if (line.name.ends_with("_adapter_requests_total")) ++models;
  }));
  if (sample.values.size() > kSeriesMax || sample.tenants.size() > kTenantsMax)
    return fail(Error::Kind::kTooLarge, "too many series");
  sample.is_truncated = models >= kReportedModelsMax;
  return sample;
}

void add_sample(std::deque<GatewaySample>& samples, GatewaySample sample) {
  const SteadyTime oldest = sample.time - kRateWindow;
  samples.push_back(std::move(sample));
  while (samples.size() > 2 && samples.front().time < oldest) samples.pop_front();
}

std::optional<Traffic> traffic_of(const std::vector<SampledGateway>& gateways, SteadyTime now) {
  const BasesOfNames bases(gateways);
  // The key is the namespace and the base model.
  std::map<std::pair<std::string_view, std::string_view>, Values> by_base;
  std::map<TenantGroup, TenantSample> tenants;
  Values total;
  bool is_measured = false;
  for (const SampledGateway& gateway : gateways) {
    if (gateway.samples->size() < 2 || now - gateway.samples->back().time > kRateWindow) continue;
    is_measured = true;
    for (const auto& [series, rate] : series_rates(*gateway.samples)) {
      if (series.model.empty()) {
        total[series] += rate;
      } else {
        by_base[{gateway.ns, bases.find(gateway, series.model.view())}][series] += rate;
      }
    }
    add_tenant_window(gateway, bases, tenants);
  }
  if (!is_measured) return std::nullopt;

  Traffic traffic;
  for (const auto& [key, values] : by_base) {
    Text previous;
    for (const auto& [series, value] : values) {
      if (std::exchange(previous, series.model) == series.model) continue;
      if (auto model = model_traffic(std::string(key.first), series.model, values))
        traffic.models.emplace_back(*std::move(model)).base = key.second;
    }
  }
  std::ranges::sort(traffic.models, {}, [](const ModelTraffic& model) {
    return std::tuple(-model.all.requests_per_second, -model.in_flight, std::string_view(model.ns),
                      std::string_view(model.model_name), std::string_view(model.base));
  });
  traffic.all = rates_of(total, {}, {Version::kAll}).value_or(Rates());
  traffic.hit_rate = hit_rate_of(value_of(total, {.kind = Kind::kMisses}).value_or(0),
                                 value_of(total, {.kind = Kind::kLookups}).value_or(0));
  traffic.in_flight = value_of(total, {.kind = Kind::kInFlight}).value_or(0);
  Buckets durations;
  add_buckets(total, {.kind = Kind::kDuration}, durations);
  traffic.duration = quantiles_of(durations);
  traffic.tokens = tokens_of(total);
  traffic.held = value_of(total, {.kind = Kind::kHeld}).value_or(0);
  add_tenants(tenants, traffic);
  return traffic;
}

}  // namespace dynamod::view
