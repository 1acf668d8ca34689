// The order in which things start and end.
#include "local/up/one_machine.h"

#include <utility>

#include "adapter/cache/retention.h"
#include "base/text/url.h"
#include "base/with_timeout.h"
#include "controllers/operator/token_transport.h"
#include "install/install_names.h"
#include "kube/documents.h"
#include "kube/runtime/leader_election.h"
#include "local/controllers/caches.h"
#include "local/up/directories.h"
#include "local/up/engine_launches.h"
#include "local/up/operator_mirror.h"
#include "local/up/served_kinds.h"

namespace dynamod::cli {

namespace {

constexpr unsigned kOffloadThreads = 4;  // one for the journal, the others for documents and files
constexpr Duration kSettleLimit = std::chrono::seconds(30);  // usually some milliseconds
constexpr Duration kScrapeGrace = std::chrono::seconds(1);
constexpr Duration kServedPeriod = std::chrono::milliseconds(1);
constexpr std::int64_t kCrashLogLines = 400;  // vLLM prints several tracebacks after the cause
constexpr std::int64_t kCrashLogBytesMax = 1 << 20;

ApiServerFlags plane_flags(const UpOptions& options) {
  ApiServerFlags flags;
  flags.data_dir = options.data_dir;
  flags.port = options.port;
  flags.busy_port = options.busy_port;
  flags.default_namespace = kDefaultNamespace;
  return flags;
}

OperatorOptions machine_operator_options(const UpOptions& options) {
  OperatorOptions result;
  result.operator_namespace = kDefaultNamespace;
  result.service_account = kOperatorName;
  result.source_policy = options.source_policy;
  result.paces_background = options.paces_background;
  return result;
}

ControlPlaneExtensions extensions(kube::PodStreams& streams,
                                  const kinds::CurrentSourcePolicy& policy,
                                  const ControlPlane* plane) {
  return {.admissions = machine_admissions(policy, std::bind_front(&ControlPlane::serves, plane)),
          .completions = served_completions(),
          .conversions = served_conversions(),
          .streams = &streams};
}

// The cache is on this machine, so it follows the operator even while no worker runs.
Async<> update_machine_cache(Offload* pool, std::string root, placement::RetentionUpdate update) {
  auto apply = [root = std::move(root), update = std::move(update)] -> Result<> {
    adapter::Cache cache({.root = root});
    CHECK_OK(cache.open());
    return adapter::apply_retention(cache, update);
  };
  co_return co_await offload(*pool, std::move(apply));
}

// Stored pods start before the controllers do, and would otherwise mount the CA of an earlier run.
Async<> publish_authority(client::KubeClient* client, std::string pem) {
  using controllers::builtin::ConfigMap;
  const client::ListQuery query{.field_selector = std::string("metadata.name=") +
                                                  controllers::builtin::kAuthorityMap};
  CO_TRY(const auto maps, co_await client->list<ConfigMap>(query));
  const json::value patch = json::object{{"data", json::object{{"ca.crt", pem}}}};
  const client::PatchOptions options;
  for (const ConfigMap& map : maps)
    CO_CHECK(co_await client->merge_patch(ConfigMap::kType, map.metadata.key(), patch, options));
  co_return Result<>();
}

}  // namespace

MachineDoors::MachineDoors(LogLevel level, Log::Sink sink, const Env& process_env)
    : ProcessDoors(level, std::move(sink)),
      env(process_env),
      offload(make_thread_offload(executor, kOffloadThreads)) {}

OneMachine::OneMachine(MachineDoors& doors, const UpOptions& options)
    : doors_(doors),
      options_(options),
      plane_flags_(plane_flags(options)),
      operator_options_(machine_operator_options(options)),
      source_policy_({doors.context(), *doors.files}),
      plane_(doors, *doors.offload, plane_flags_,
             extensions(streams_, source_policy_.policy(), &plane_)),
      metrics_(doors.metrics),
      metrics_server_(doors.executor, *doors.clock, metrics_) {}

Async<> OneMachine::start() {
  CO_CHECK(source_policy_.start(operator_options_.source_policy));
  CO_CHECK(co_await plane_.start());
  CO_CHECK(serve_metrics());
  const client::ClusterAccess access = plane_.access();
  transport_ = std::make_unique<http::HandlerTransport>(*doors_.clock, plane_.handler());
  client_ = std::make_unique<client::KubeClient>(*transport_, *doors_.clock, access);
  CO_CHECK(co_await install());
  CO_CHECK(co_await publish_authority(client_.get(), access.certificate_authority_pem));

  const runtime::InformerServices services{doors_.context(), *client_};
  controllers_ = std::make_unique<controllers::builtin::Controllers>(
      services, controllers::builtin::ControllersOptions{
                    .authority_pem = access.certificate_authority_pem, .instance = "dynamod"});
  make_operator();

  // What the last run said of its pods, and of all that stands on them, may be true no more. Each
  // part starts when those below it have said what they found, and nobody reads before.
  CO_CHECK(co_await start_node(&access));
  co_await settle(node_->wait_settled());
  controllers_->start();
  co_await settle(controllers_->wait_settled(kSettleLimit));
  operator_->start();
  runtime::leader_gauge(doors_.metrics).set(1);
  co_await settle(operator_->wait_settled(kSettleLimit));

  json::value mirror = operator_mirror(doors_.env, log_file(options_.data_dir));
  const client::ApplyOptions apply_options;
  CO_CHECK(co_await client_->apply(kube::kDeployments, std::move(mirror), apply_options));
  answers_ = std::make_unique<GraphAnswers>(plane_.handler(), *client_, *doors_.clock);
  plane_.serve(*answers_);
  co_return Result<>();
}

Result<> OneMachine::serve_metrics() {
  const std::string& address = options_.metrics_bind_address;
  if (address == "0") return {};
  const std::string flag = "--metrics-bind-address " + address;
  auto parsed = split_host_port(address);
  if (!parsed) return std::unexpected(std::move(parsed).error().within(flag));
  const auto& [host, port] = *parsed;
  auto listener = http::make_tcp_listener(doors_.executor, host, port, nullptr);
  if (!listener) return std::unexpected(std::move(listener).error().within(flag));
  metrics_server_.listen(*std::move(listener));
  return {};
}

Async<> OneMachine::start_node(const client::ClusterAccess* access) {
  engines_ = std::make_unique<EngineLaunches>(
      doors_, doors_.env, options_.printed_engine_notes,
      [this](std::string line) { doors_.engine_notes.push_back(std::move(line)); });
  node_ = std::make_unique<NodeHost>(doors_, *doors_.offload, *client_, doors_.env);
  NodeFlags node_flags{.folder = options_.data_dir + "/node",
                       .image_map = options_.image_map,
                       .images = options_.images,
                       .gpus = options_.gpus,
                       .found_gpus = options_.found_gpus.value_or(Gpus()),
                       .engines = engines_.get(),
                       .cache_dir = machine_cache_dir(options_.data_dir)};
  ApiPlace api{access->server.host, access->server.port, access->certificate_authority_pem};
  CO_CHECK(co_await node_->start(std::move(node_flags), std::move(api)));
  streams_.use(&node_->streams());
  co_return Result<>();
}

Task<> OneMachine::settle(Async<> part) {
  const Result<> settled =
      co_await with_timeout(*doors_.clock, kSettleLimit, "the first reconcile", std::move(part));
  if (settled) co_return;
  doors_.log.warning("Startup did not finish in time; statuses may be from the previous run",
                     {{"error", settled.error().message}});
}

// What `kubectl apply -f <(dynamod manifests)` brings to a cluster, as far as one machine needs it.
Async<> OneMachine::install() {
  const client::ApplyOptions options;
  std::vector<std::pair<std::string, std::string>> resources;  // group and plural
  for (json::value& definition : served_definitions()) {
    resources.emplace_back(string_at(definition, "spec.group"),
                           string_at(definition, "spec.names.plural"));
    CO_CHECK(co_await client_->apply(kube::kDefinitions, std::move(definition), options));
  }
  // A controller that started earlier would log a 404 and back off.
  for (const auto& [group, plural] : resources) co_await settle(wait_until_served(group, plural));
  json::value ns = {{"apiVersion", "v1"},
                    {"kind", "Namespace"},
                    {"metadata", {{"name", std::string(kDefaultNamespace)}}}};
  CO_CHECK(co_await client_->apply(kube::kNamespaces, std::move(ns), options));
  // Agents recognise the operator by tokens of this account.
  const kube::ResourceType& accounts = controllers::graph::kServiceAccounts;
  const kube::ObjectKey key{std::string(kDefaultNamespace), std::string(kOperatorName)};
  json::value account = controllers::graph::wanted_object(accounts, key, {}).object;
  CO_CHECK(co_await client_->apply(accounts, std::move(account), options));
  co_return Result<>();
}

Async<> OneMachine::wait_until_served(std::string group, std::string plural) {
  while (!registry().find_any(group, plural)) co_await doors_.clock->sleep_for(kServedPeriod);
  co_return Result<>();
}

Async<std::string> OneMachine::container_log(kube::ObjectKey pod, std::string container,
                                             LogPart part) {
  kube::LogQuery query{.container = std::move(container), .limit_bytes = kCrashLogBytesMax};
  if (part == LogPart::kLastLines) query.tail_lines = kCrashLogLines;
  CO_TRY(const auto reader, co_await streams_.logs(std::move(pod), query));
  std::string log;
  for (;;) {
    CO_TRY(const auto piece, co_await reader->next());
    if (!piece) co_return log;
    log += *piece;
  }
}

void OneMachine::make_operator() {
  workers_ = http::make_curl_transport(doors_.executor, *doors_.clock, worker_connection_options());
  tokens_ = std::make_unique<TokenTransport>(
      *doors_.clock, *workers_, *client_,
      kube::ObjectKey{operator_options_.operator_namespace, operator_options_.service_account});
  worker_client_ = std::make_unique<worker::WorkerClient>(
      *tokens_, worker::WorkerLimits{.load = operator_options_.load_timeout,
                                     .unload = operator_options_.unload_timeout,
                                     .list = operator_options_.list_timeout});
  operator_ = std::make_unique<OperatorControllers>(
      OperatorControllers::Services{doors_.context(), doors_.faults, *client_, *worker_client_,
                                    *workers_, source_policy_.policy(),
                                    std::bind_front(update_machine_cache, doors_.offload.get(),
                                                    machine_cache_dir(options_.data_dir))},
      operator_options_, "dynamod");
}

Async<> OneMachine::stop() {
  if (operator_) {
    co_await operator_->finish();
    co_await operator_->stop();
  }
  streams_.use(nullptr);
  Result<> stopped;
  if (node_) stopped = co_await node_->stop(node::PodsAfter::kEnd);
  if (controllers_) co_await controllers_->stop();
  co_await metrics_server_.stop(kScrapeGrace);
  co_await plane_.stop();
  co_await source_policy_.stop();
  co_return stopped;
}

}  // namespace dynamod::cli
