// The main thread runs discovery and the metrics port. Each further thread has its own server,
// connection pool and request handler on the one client port.
#include "cli/services/gateway_command.h"

#include <algorithm>
#include <list>
#include <utility>

#include <unistd.h>

#include "base/log_writer.h"
#include "base/system/cores.h"
#include "base/system/loop_thread.h"
#include "base/text/host_names.h"
#include "cli/framework/trace_export.h"
#include "cli/services/cluster_session.h"
#include "cli/services/publish_flags.h"
#include "gateway/gateway.h"
#include "gateway/reloaded_files.h"
#include "gateway/requests/request_handler.h"
#include "http/client/pooled_transport.h"
#include "http/client/resolving_dialer.h"
#include "http/multiplex/multiplexed_transport.h"
#include "http/server/server.h"
#include "http/server/shared_listener.h"
#include "http/server/tls.h"
#include "http/server/watchdog.h"

namespace dynamod::cli {

namespace {

// A pod without a CPU limit sees all the cores of its node.
constexpr unsigned kThreadsWithoutQuotaMax = 16;
constexpr Duration kScrapeGrace = std::chrono::seconds(1);
// Error events get this long to be written after the drain limit.
constexpr Duration kCutGrace = std::chrono::seconds(1);
constexpr Duration kLogCheckPeriod = std::chrono::seconds(1);
constexpr Duration kAddressRetryPeriod = std::chrono::milliseconds(100);

unsigned serving_threads(const GatewayFlags& flags, const Files& files) {
  if (flags.threads > 0) return flags.threads;
  const unsigned cores = usable_cores(files);
  return cgroup_cores(files) ? cores : std::min(cores, kThreadsWithoutQuotaMax);
}

// The handler limits bodies itself, to refuse them in the API's shape.
http::ServerOptions client_server_options(const gateway::GatewayOptions& options,
                                          std::size_t threads) {
  return {.request = {.body_bytes_max = UINT64_MAX},
          .connections_max = (limits_of(options).connections / threads) + 1,
          .closes_idle = true,
          .idle_limit = options.idle_limit,
          .body_limit = http::kUploadGrace};
}

class TrainerPort final : public http::Handler {
 public:
  explicit TrainerPort(gateway::RequestHandler& handler) : handler_(handler) {}

  [[nodiscard]] Async<http::Response> handle(http::Request request) override {
    return handler_.handle_on(gateway::Port::kTrainer, std::move(request));
  }

 private:
  gateway::RequestHandler& handler_;
};

class ServingThread {
 public:
  [[nodiscard]] Executor executor() { return thread_.executor(); }

  // `doors` and `shared` outlive the thread.
  Async<> start(ProcessDoors* doors, gateway::SharedState* shared, http::ServerOptions options,
                std::unique_ptr<http::Listener> listener) {
    return thread_.run(start_here(doors, shared, options, std::move(listener)));
  }

  // Call this only after start().
  Async<> listen(gateway::Port port, std::unique_ptr<http::Listener> listener) {
    return thread_.run(listen_here(port, std::move(listener)));
  }

  // Requests that run may take `limit`.
  Async<> stop(Duration limit) { return thread_.run(stop_here(limit)); }

 private:
  // Created, used and destroyed on the thread.
  struct Parts {
    Parts(LoopThread& thread, ProcessDoors& doors, gateway::SharedState& shared,
          const http::ServerOptions& options)
        : rng(random_seed()),
          dialer(http::make_resolving_dialer(thread.executor(), thread.clock())),
          transport(thread.executor(), thread.clock(), *dialer,
                    {.silence_limit = shared.options.answer_limit,
                     .gathers_reads = true,
                     .leaves_unready_peers = shared.options.frontend.has_value()}),
          multiplexed(thread.executor(), thread.clock(), *dialer, transport,
                      shared.options.answer_limit),
          handler({thread.executor(), thread.clock(), rng, doors.log, doors.metrics}, shared,
                  multiplexed),
          server(thread.executor(), thread.clock(), handler, options),
          trainer_server(thread.executor(), thread.clock(), trainer_port, options) {}

    Rng rng;
    std::unique_ptr<http::Dialer> dialer;
    http::PooledTransport transport;
    http::MultiplexedTransport multiplexed;
    gateway::RequestHandler handler;
    TrainerPort trainer_port{handler};
    http::Server server;
    http::Server trainer_server;
  };

  Async<> start_here(ProcessDoors* doors, gateway::SharedState* shared, http::ServerOptions options,
                     std::unique_ptr<http::Listener> listener) {
    parts_ = std::make_unique<Parts>(thread_, *doors, *shared, options);
    parts_->server.listen(std::move(listener));
    co_return Result<>();
  }

  Async<> listen_here(gateway::Port port, std::unique_ptr<http::Listener> listener) {
    (port == gateway::Port::kTrainer ? parts_->trainer_server : parts_->server)
        .listen(std::move(listener));
    co_return Result<>();
  }

  static Async<> stop_server(http::Server* server, Duration limit) {
    co_await server->stop(limit);
    co_return Result<>();
  }

  Async<> stop_here(Duration limit) {
    http::Watchdog cut(thread_.clock());
    cut.arm(limit, [this] { parts_->handler.cut(); });
    TaskGroup stops(thread_.executor());
    for (http::Server* server : {&parts_->server, &parts_->trainer_server})
      stops.spawn("stop a server", stop_server(server, limit + kCutGrace));
    co_await stops.wait_idle();
    cut.disarm();
    co_await parts_->handler.stop();
    co_await parts_->multiplexed.stop();
    co_await parts_->transport.stop();
    parts_.reset();
    co_return Result<>();
  }

  LoopThread thread_;
  std::unique_ptr<Parts> parts_;
};

class GatewayProcess {
 public:
  // All outlive the process.
  GatewayProcess(ProcessDoors& doors, const LogWriter& log_writer, const GatewayFlags& flags,
                 client::KubeClient& client)
      : doors_(doors),
        log_writer_(log_writer),
        flags_(flags),
        reloads_(make_thread_offload(doors.executor, 1)),
        dialer_(http::make_tcp_dialer(doors.executor)),
        agents_(doors.executor, *doors.clock, *dialer_),
        gateway_({doors.context(), client, agents_}, flags.options),
        metrics_server_(doors.executor, *doors.clock, gateway_),
        threads_(serving_threads(flags, *doors.files)),
        tasks_(doors.executor) {}

  Async<> run() {
    CO_CHECK(load_secrets());
    std::vector<Executor> executors;
    for (ServingThread& thread : threads_) executors.push_back(thread.executor());
    CO_TRY(auto metrics,
           http::make_tcp_listener(doors_.executor, flags_.host, flags_.metrics_port));
    CO_TRY(auto listeners, http::make_shared_listeners(executors, flags_.host, flags_.port, tls_));
    doors_.log.info("Serving",
                    {{"address", listeners.front()->address()},
                     {"metrics", metrics->address()},
                     {"namespace", flags_.options.name_space},
                     {"threads", std::to_string(threads_.size())},
                     {"requests_max", std::to_string(limits_of(flags_.options).requests)}});
    TraceExport traces(doors_.context(), gateway_.shared().tracer);
    metrics_server_.listen(std::move(metrics));
    gateway_.start();
    for (gateway::ReloadedFiles& files : secrets_) tasks_.spawn("reload a Secret", files.run());
    tasks_.spawn("count lost log lines", count_lost_lines());
    const http::ServerOptions options = client_server_options(flags_.options, threads_.size());
    for (std::size_t index = 0; index < threads_.size(); ++index) {
      const Result<> started = co_await threads_[index].start(&doors_, &gateway_.shared(), options,
                                                              std::move(listeners[index]));
      DYN_ASSERT(started);
    }
    const auto [extra_host, extra_port] = flags_.extra_address.value_or(std::pair(flags_.host, 0));
    if (const gateway::PublishOptions& publish = flags_.options.publish;
        publish.trainer_port != 0) {
      const std::string host = flags_.extra_address ? trainer_host_beside(publish, extra_host)
                                                    : publish.trainer_host.value_or(flags_.host);
      co_await listen_when_free(executors, gateway::Port::kTrainer, host, publish.trainer_port);
    }
    if (flags_.extra_address)
      co_await listen_when_free(executors, gateway::Port::kClients, extra_host, extra_port);
    co_await doors_.stop->wait();
    co_await drain();
    co_await traces.exporter.stop();
    doors_.log.info("Stopped");
    co_return Result<>();
  }

 private:
  // In a rolling update the previous gateway holds the address until this one is ready.
  Task<> listen_when_free(std::vector<Executor> executors, gateway::Port kind, std::string host,
                          std::uint16_t port) {
    for (bool is_first = true; !doors_.stop->received(); is_first = false) {
      auto listeners = http::make_shared_listeners(executors, host, port, tls_);
      if (listeners) {
        doors_.log.info("Serving", {{"address", listeners->front()->address()}});
        for (std::size_t index = 0; index < threads_.size(); ++index)
          (void)co_await threads_[index].listen(kind, std::move((*listeners)[index]));
        co_return;
      }
      if (is_first)
        doors_.log.warning(kind == gateway::Port::kTrainer ? "Waiting for --trainer-port"
                                                           : "Waiting for --extra-address",
                           {{"error", listeners.error().message}});
      co_await doors_.clock->sleep_for(kAddressRetryPeriod);
    }
  }

  Async<> count_lost_lines() {
    CounterMetric lost = doors_.metrics.counter(
        "dynamod_gateway_log_lines_lost_total",
        "Log lines that were dropped, because the log was not read or could not be written.");
    for (;;) {
      co_await doors_.clock->sleep_for(kLogCheckPeriod);
      lost.add(static_cast<double>(log_writer_.dropped()) - lost.value());
    }
  }

  Result<> load_secrets() {
    if (!flags_.api_keys_file.empty()) {
      secrets_.emplace_back(
          doors_.context(), *doors_.files, *reloads_, std::vector{flags_.api_keys_file},
          [this](const auto& contents) { return apply_keys(contents[0]); },
          [this] { gateway_.shared().keys.keep_those_in(""); });
    }
    if (!flags_.agent_token_file.empty()) {
      secrets_.emplace_back(
          doors_.context(), *doors_.files, *reloads_, std::vector{flags_.agent_token_file},
          [this](const auto& text) { return gateway_.shared().agent_token.replace(text[0]); });
    }
    if (!flags_.tls_cert_file.empty()) {
      secrets_.emplace_back(
          doors_.context(), *doors_.files, *reloads_,
          std::vector{flags_.tls_cert_file, flags_.tls_key_file},
          [this](const auto& contents) { return apply_certificate(contents[0], contents[1]); });
    }
    for (gateway::ReloadedFiles& files : secrets_) {
      CHECK_OK(files.load());
    }
    return {};
  }

  Result<> apply_keys(const std::string& text) {
    std::vector<std::string> warnings;
    TRY(const std::size_t count, gateway_.shared().keys.replace(text, &warnings));
    for (const std::string& warning : warnings)
      doors_.log.warning("In the file of API keys, " + warning, {{"file", flags_.api_keys_file}});
    if (count == 0) {
      doors_.log.warning("The file has no API key, so every request is refused",
                         {{"file", flags_.api_keys_file}});
    }
    return {};
  }

  Result<> apply_certificate(const std::string& certificate, const std::string& key) {
    if (tls_) return tls_->reload(certificate, key);
    TRY(tls_, http::ServerTls::make({.certificate_pem = certificate, .key_pem = key}));
    return {};
  }

  // Load balancers learn late that a pod is not ready, so the port stays open for a while.
  Task<> drain() {
    doors_.log.info("Draining on a signal");
    gateway_.begin_drain();
    co_await doors_.clock->sleep_for(flags_.drain_delay);
    TaskGroup stops(doors_.executor);
    for (ServingThread& thread : threads_) stops.spawn("drain", thread.stop(flags_.drain_limit));
    co_await stops.wait_idle();
    if (gateway_.shared().is_cutting) {
      doors_.log.warning(
          "Requests were still running at --drain-limit, and ended with an error; raise it, and "
          "the pod's grace period");
    }
    co_await tasks_.stop();
    co_await metrics_server_.stop(kScrapeGrace);
    co_await gateway_.stop();
    co_await agents_.stop();
  }

  ProcessDoors& doors_;
  const LogWriter& log_writer_;
  const GatewayFlags& flags_;
  std::unique_ptr<Offload> reloads_;
  std::unique_ptr<http::Dialer> dialer_;
  http::PooledTransport agents_;
  gateway::Gateway gateway_;
  http::Server metrics_server_;
  std::shared_ptr<http::ServerTls> tls_;
  std::list<gateway::ReloadedFiles> secrets_;
  std::vector<ServingThread> threads_;
  TaskGroup tasks_;
};

Async<> serve_gateway(ProcessDoors* doors, const LogWriter* log_writer, const Env* env,
                      GatewayFlags flags) {
  ClusterSession session(*doors, *env);
  const client::KubeClientOptions client_options;
  CO_CHECK(co_await session.open(flags.cluster, client_options));
  std::string& name_space = flags.options.name_space;
  if (name_space.empty()) name_space = session.access().default_namespace;
  flags.options.process = {cgroup_memory(*doors->files).value_or(0), doors->open_files.limit()};
  if (!flags.tls_cert_file.empty()) flags.options.request_bytes = http::kTlsRequestBytes;
  // Only the gateways of `serve`, `demo` and `up` have an extra address.
  if (flags.extra_address && flags.api_keys_file.empty()) {
    flags.options.open_to = is_loopback_host(flags.extra_address->first)
                                ? gateway::OpenTo::kLocalPrograms
                                : gateway::OpenTo::kPrograms;
  }
  flags.options.traces = trace_settings_or_warn(*env, doors->log, "dynamod-gateway");
  GatewayProcess process(*doors, *log_writer, flags, session.client());
  co_return co_await process.run();
}

}  // namespace

Result<> run_gateway(const GatewayFlags& flags, const Env& env) {
  if (flags.options.hold_limit > gateway::kHoldLimitMax) {
    return fail(Error::Kind::kInvalid,
                "--hold-limit must be at most 5m, because clients give up after 10 minutes");
  }
  if (std::max(flags.options.answer_limit, flags.options.idle_limit) > inference::kAnswerLimitMax) {
    return fail(Error::Kind::kInvalid, "--answer-limit and --idle-limit must be at most 24h");
  }
  CHECK_OK(check_publish_flags(flags.options.publish, !flags.api_keys_file.empty()));
  if (const std::uint16_t port = flags.options.publish.trainer_port;
      port != 0 && (port == flags.port || port == flags.metrics_port))
    return fail(Error::Kind::kInvalid, "--trainer-port must differ from --port and --metrics-port");
  const LogWriter log_writer(STDERR_FILENO);
  ProcessDoors doors(flags.log_level, log_writer.sink());
  return run_to_end(doors, serve_gateway(&doors, &log_writer, &env, flags));
}

}  // namespace dynamod::cli
