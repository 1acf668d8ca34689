#include "cli/serve/request_metrics.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/host_names.h"
#include "base/text/url.h"
#include "http/client/curl_transport.h"
#include "install/install_names.h"
#include "kinds/gateway_pod.h"
#include "kinds/names.h"
#include "kube/pod.h"
#include "local/serve/serve_manifests.h"
#include "ui/view/observation.h"

namespace dynamod::cli {

namespace {

// Prometheus gives up after 10 s, and should still get the operator's metrics.
constexpr Duration kGatewayScrapeLimit = std::chrono::seconds(5);

}  // namespace

bool may_show_request_metrics(std::string_view bind_address, bool requires_keys) {
  const auto address = split_host_port(bind_address);
  return !requires_keys || (address && is_loopback_host(address->first));
}

std::string gateway_families(std::string_view page) {
  std::string kept;
  for (const auto part : std::views::split(page, '\n')) {
    const std::string_view line(part.begin(), part.end());
    const bool is_comment = line.starts_with("# HELP ") || line.starts_with("# TYPE ");
    if (line.substr(is_comment ? line.find(' ', 2) + 1 : 0).starts_with("dynamod_gateway_"))
      kept.append(line) += '\n';
  }
  return kept;
}

Async<std::string> read_request_metrics(Instance* instance) {
  const client::ListQuery query{
      .ns = std::string(kDefaultNamespace),
      .label_selector = fmt::format("{}={}", kinds::kComponentTypeLabel, kinds::kGatewayType)};
  CO_TRY(const std::vector<kube::Pod> pods,
         co_await instance->machine.client().list<kube::Pod>(query));
  const auto gateway = std::ranges::find_if(
      pods, [](const kube::Pod& pod) { return kube::is_ready(pod) && !kube::terminating(pod); });
  if (gateway == pods.end() ||
      !may_show_request_metrics(instance->plan.options.metrics_bind_address,
                                view::has_api_keys(*gateway)))
    co_return "";
  const auto transport = http::make_curl_transport(instance->doors.executor, *instance->doors.clock,
                                                   {.proxy = http::ProxyPolicy::kNone});
  const Url peer{"http", gateway->status.pod_ip, serve::kGatewayMetricsPort, "/"};
  http::Request request{.target = "/metrics"};
  const http::SendOptions limits{.deadline = kGatewayScrapeLimit};
  CO_TRY(http::Response response, co_await transport->send(peer, std::move(request), limits));
  CO_TRY(const std::string page,
         co_await http::read_all(std::move(response.body), limits.response_bytes_max));
  co_return gateway_families(page);
}

}  // namespace dynamod::cli
