// Any bytes as two samples of a gateway's metrics, separated by a form feed, as a worker's
// list and as the playground's question. Whatever they say, the numbers that users see are finite
// and not negative.
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "ui/dashboard/playground.h"
#include "ui/view/gateway_sample.h"
#include "ui/view/worker_list.h"

namespace {

using namespace dynamod;

void check_number(double number) {
  DYN_ASSERT(std::isfinite(number) && number >= 0);
}

void check_rates(const view::Rates& rates) {
  check_number(rates.requests_per_second);
  check_number(rates.errors_per_second);
  const view::Quantiles quantiles = rates.first_token.value_or(view::Quantiles());
  for (const double seconds : {quantiles.p50, quantiles.p95, quantiles.p99}) check_number(seconds);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (const auto asked = dashboard::parse_question(bytes)) {
    const std::int32_t tokens = asked->question.max_tokens;
    DYN_ASSERT(tokens >= 1 && tokens <= dashboard::kAnswerTokensMax);
  }
  TextPool texts;
  if (const auto list = view::read_worker_list(bytes, texts))
    DYN_ASSERT(!list->engine.contains('\x1b'));

  const std::size_t split = bytes.find('\f');
  const SteadyTime now(std::chrono::seconds(2));
  const auto first = view::read_gateway_sample(bytes.substr(0, split), SteadyTime());
  const auto second = view::read_gateway_sample(bytes.substr(split + 1), now);
  if (!first || !second) return 0;
  const std::deque<view::GatewaySample> samples{*first, *second};
  const view::Traffic traffic = view::traffic_of({{"ns", &samples}}, now).value();
  check_rates(traffic.all);
  check_number(traffic.hit_rate.value_or(0));
  check_number(traffic.tokens.value_or(view::TokenRates()).cached_share().value_or(0));
  for (const view::TenantTraffic& tenant : traffic.tenants) {
    check_rates(tenant.all);
    check_number(tenant.mean_first_token.value_or(0));
    check_number(tenant.tokens.cached_share().value_or(0));
  }
  for (const view::ModelTraffic& model : traffic.models) {
    check_rates(model.all);
    check_rates(model.canary.value_or(model.stable));
    check_number(model.hit_rate.value_or(0));
  }
  return 0;
}
