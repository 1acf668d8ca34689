// Flags become the options of each controller here.
#include "controllers/operator/operator_controllers.h"

#include <functional>

#include "base/memory/allocator.h"
#include "controllers/operator/operator_settings.h"

namespace dynamod::cli {

namespace {

using controllers::graph::GraphOperator;
using controllers::graph::GraphOperatorOptions;
using controllers::model::ModelOperator;
using controllers::model::ModelOperatorOptions;

// Of the 10 s in which SIGTERM ends us.
constexpr Duration kGraphsLimit = std::chrono::milliseconds(500);
constexpr Duration kStopLimit = std::chrono::seconds(8);
constexpr Duration kEventsLimit = std::chrono::seconds(1);
constexpr std::size_t kSpareConnections = 64;  // idle ones beyond those of the workers
constexpr std::size_t kWorkerReadBytes =
    4096;  // a thousand calls are out at once, and answers are short
constexpr Duration kConnectionsPeriod = std::chrono::seconds(1);
constexpr Duration kMemoryPeriod = std::chrono::seconds(30);

ModelOperatorOptions model_options(const OperatorOptions& flags,
                                   kinds::CurrentSourcePolicy& source_policy) {
  ModelOperatorOptions options;
  options.source_policy = &source_policy;
  options.name_space = flags.name_space;
  if (flags.controllers == ControllerSet::kModel)
    options.components = controllers::model::ComponentWatch::kOff;
  options.pool.list_period = flags.list_period;
  options.pool.load_limit = flags.load_timeout;
  options.observe.worker_port = flags.worker_port;
  options.controller.plan.unload_give_up = flags.unload_give_up;
  if (!flags.paces_background) options.background_period = std::chrono::milliseconds(1);
  return options;
}

GraphOperatorOptions graph_options(const OperatorOptions& flags, ModelOperator& models) {
  const controllers::graph::RenderOptions render = render_options(flags);
  return {.name_space = flags.name_space,
          .infrastructure = render.infrastructure,
          .ingress = render.ingress,
          .frontend_callers = {flags.operator_namespace, flags.scrapers},
          .agent_image = render.agent_image,
          .agent_auth = render.agent_auth,
          .has_ipv6_pods = flags.has_ipv6_pods,
          .serving_facts = models.serving_facts()};
}

}  // namespace

controllers::graph::RenderOptions render_options(const OperatorOptions& flags) {
  const std::string account =
      flags.service_account.empty() ? "" : flags.operator_namespace + "/" + flags.service_account;
  return {.infrastructure = {.nats_server = flags.nats_server,
                             .etcd_endpoints = flags.etcd_endpoints,
                             .model_express_url = flags.model_express_url,
                             .prometheus_endpoint = flags.prometheus_endpoint},
          .ingress = {.class_name = flags.ingress_class,
                      .host_suffix = flags.ingress_host_suffix,
                      .tls_secret = flags.ingress_tls_secret},
          .agent_image = flags.agent_image,
          .agent_auth = {.operator_account = account}};
}

OperatorControllers::OperatorControllers(Services services, const OperatorOptions& options,
                                         const std::string& instance)
    : clock_(services.clock),
      worker_connections_(services.worker_connections),
      events_({services.context(), services.client},
              {.controller = "dynamod.dev/operator", .instance = instance}),
      models_({services.context(), services.faults, services.client, events_, services.workers,
               services.local_cache, services.cluster},
              model_options(options, services.source_policy)),
      tasks_(services.executor) {
  if (options.controllers == ControllerSet::kModel) return;
  graphs_ = std::make_unique<GraphOperator>(
      GraphOperator::Services{services.context(), services.faults, services.client, events_,
                              services.worker_connections},
      graph_options(options, models_));
}

void OperatorControllers::start() {
  events_.start();
  models_.start();
  if (graphs_) graphs_->start();
  tasks_.spawn("keep connections to workers", keep_connections());
  tasks_.spawn("give back memory", give_back_memory());
}

Async<> OperatorControllers::wait_settled(Duration limit) {
  if (graphs_) CO_CHECK(co_await graphs_->wait_settled(limit));
  CO_CHECK(co_await models_.wait_settled(limit));
  co_return Result<>{};
}

Task<> OperatorControllers::finish() {
  if (graphs_) co_await graphs_->finish(kGraphsLimit);
  co_await models_.finish(kStopLimit);
  co_await events_.drain(kEventsLimit);
}

Task<> OperatorControllers::stop() {
  co_await tasks_.stop();
  if (graphs_) co_await graphs_->stop();
  co_await models_.stop();
  co_await events_.stop();
}

Async<> OperatorControllers::keep_connections() {
  for (;;) {
    worker_connections_.set_idle_connections(models_.idle_connections() + kSpareConnections);
    co_await clock_.sleep_for(kConnectionsPeriod);
  }
}

// A burst of models leaves holes all over the heap, which malloc gives back only when it is told
// to.
Async<> OperatorControllers::give_back_memory() {
  for (;;) {
    co_await clock_.sleep_for(kMemoryPeriod);
    return_free_memory();
  }
}

http::CurlOptions worker_connection_options() {
  http::CurlOptions options;
  options.proxy = http::ProxyPolicy::kNone;
  options.read_bytes = kWorkerReadBytes;
  options.max_connections = 0;  // the worker pool limits what it sends to each
  options.idle_connections = kSpareConnections;
  return options;
}

}  // namespace dynamod::cli
