#include "gateway/gateway.h"

#include <utility>

#include <fmt/format.h>

#include "base/metric_text.h"
#include "protocol/worker/gateway_demand.h"

namespace dynamod::gateway {

namespace {

std::string demand_metrics_text(const Router& router) {
  const std::vector<BasePtr> bases = router.bases();
  if (bases.empty()) return "";
  MetricText requests("dynamod_gateway_base_model_requests_total", MetricType::Counter,
                      "Requests that began for a base model or its adapters.");
  MetricText in_flight("dynamod_gateway_base_model_in_flight", MetricType::Gauge,
                       "Requests for a base model or its adapters that are held or running.");
  MetricText held("dynamod_gateway_held_requests", MetricType::Gauge,
                  "Requests that wait in the gateway for a worker.");
  for (const BasePtr& base : bases) {
    const MetricLabels label{{"base_model", base->name()}};
    requests.add(label, base->demand().requests.load());
    in_flight.add(label, base->demand().in_flight.load());
    held.add(label, base->demand().held.load());
  }
  return requests.text() + in_flight.text() + held.text();
}

worker::GatewayDemand demand_of(const Router& router) {
  worker::GatewayDemand all;
  for (const BasePtr& base : router.bases()) {
    const BaseDemand& demand = base->demand();
    all[base->name()] = {.begun = static_cast<std::int64_t>(demand.requests),
                         .open = static_cast<std::int64_t>(demand.in_flight + demand.publications)};
  }
  return all;
}

}  // namespace

Gateway::Gateway(const GatewayServices& services, const GatewayOptions& options)
    : context_(services.context()),
      shared_{.options = options,
              .router = Router(upstream_of(options), options.base_models),
              .memory = http::MemoryBudget(limits_of(options)),
              .activity = ActivityLog(services.clock.wall()),
              .tracer = telemetry::Tracer(options.traces)},
      discovery_({services.context(), services.client}, services.workers, shared_.router,
                 shared_.agent_token, options),
      observability_(services.metrics),
      sick_(services.log),
      queues_(context_, shared_, services.workers),
      lookups_(context_, shared_, services.client, services.workers),
      tasks_(services.executor) {
  if (options.frontend) upkeep_.emplace(context_, shared_, services.workers);
  if (!options.publish.sources.empty())
    shared_.publisher = &publisher_.emplace(context_, shared_, services.client, services.workers);
  shared_.lookups = &lookups_;
  discovery_.on_contact([this] { shared_.is_synced = discovery_.synced().has_value(); });
  observability_.add_ready_check("gateway", [this] { return readiness(); });
}

void Gateway::start() {
  discovery_.start();
  tasks_.spawn("age the adapters' usage", age_usage());
  tasks_.spawn("review the workers", review_workers());
  queues_.start();
  if (publisher_) publisher_->start();
  lookups_.start();
  if (!upkeep_) return;
  tasks_.spawn("keep the accepted copies", upkeep_->keep_accepted_copies());
  tasks_.spawn("share the windows", upkeep_->share_windows());
}

Task<> Gateway::stop() {
  co_await tasks_.stop();
  co_await queues_.stop();
  if (publisher_) co_await publisher_->stop();
  co_await lookups_.stop();
  co_await discovery_.stop();
}

Result<> Gateway::readiness() {
  if (shared_.is_draining) return fail(Error::Kind::kUnavailable, "the gateway is stopping");
  if (was_ready_) return {};
  CHECK_OK(discovery_.synced());
  if (const std::size_t untried = discovery_.untried_workers(); untried > 0) {
    return fail(Error::Kind::kUnavailable, fmt::format("connecting to {} worker(s)", untried));
  }
  was_ready_ = true;
  return {};
}

Async<http::Response> Gateway::handle(http::Request request) {
  if (request.path() == telemetry::kActivityPath && request.method == "GET") {
    co_return http::text_response(
        200, telemetry::encode_activity(activity(ActivityLog::Scope::kAll)), "application/json");
  }
  if (request.path() == worker::kDemandPath && request.method == "GET")
    co_return http::json_response(200, worker::encode_demand(demand_of(shared_.router)));
  const bool is_scrape = request.path() == "/metrics";
  if (is_scrape) update_gauges();
  CO_TRY(http::Response response, co_await observability_.handle(std::move(request)));
  if (is_scrape && response.status == 200) {
    CO_TRY(const std::string text, co_await http::read_all(std::move(response.body), SIZE_MAX));
    response.body = http::text_body(
        text + sick_.metrics_text() + demand_metrics_text(shared_.router) + queues_.metrics_text() +
        shared_.usage.metrics_text() + trouble_metrics_text(activity(ActivityLog::Scope::kRecent)) +
        shared_.keys.accounts().metrics_text());
  }
  co_return response;
}

telemetry::Activity Gateway::activity(ActivityLog::Scope scope) const {
  return shared_.activity.report(shared_.router, scope, context_.clock.now(),
                                 context_.clock.wall());
}

Async<> Gateway::age_usage() {
  for (;;) {
    co_await context_.clock.sleep_for(AdapterUsage::kAgingInterval);
    shared_.usage.age();
    shared_.activity.prune(shared_.router, context_.clock.now());
    shared_.keys.accounts().age(context_.clock.now());
  }
}

Async<> Gateway::review_workers() {
  constexpr Duration kReviewInterval = std::chrono::seconds(1);
  for (;;) {
    co_await context_.clock.sleep_for(kReviewInterval);
    shared_.stalls.beat(context_.clock.now());
    shared_.activity.review(context_.clock.now());
    sick_.update(shared_.router.review(context_.clock.now()));
  }
}

void Gateway::update_gauges() {
  sick_.update(shared_.router.review(context_.clock.now()));
  const auto set = [this](const char* name, const char* help, std::size_t value) {
    context_.metrics.gauge(name, help).set(static_cast<double>(value));
  };
  const Router::Counts counts = shared_.router.counts();
  set("dynamod_gateway_models", "Accepted adapters in the catalogue.", counts.models);
  set("dynamod_gateway_workers", "Worker pods.", counts.workers);
  set("dynamod_gateway_usable_workers", "Workers whose agent is connected and ready.",
      counts.usable_workers);
  set("dynamod_gateway_body_bytes", "Memory reserved for request bodies.",
      shared_.memory.used_by_bodies());
  set("dynamod_gateway_memory_bytes", "Memory reserved for open requests and their bodies.",
      shared_.memory.used());
  set("dynamod_gateway_memory_limit_bytes", "The most memory that may be reserved.",
      shared_.memory.limit());
  set("dynamod_gateway_api_server_connected", "1 while the API server answers the watches.",
      discovery_.is_connected() ? 1 : 0);
}

}  // namespace dynamod::gateway
