// The agent is assembled as `dynamod agent --versioned-names` does it.
#include "sim/gateway/worker_pod.h"

#include <utility>

#include "agent/agent.h"
#include "agent/auth/access.h"
#include "agent/carrier/carrier.h"
#include "agent/progress/progress_monitor.h"
#include "http/server/server.h"
#include "protocol/placement/refusal.h"

namespace dynamod::sim {

namespace {

// The rules of --agent-auth, for callers that are known by their names instead of tokens.
class AccessCheck final : public http::Handler {
 public:
  AccessCheck(Environment& environment, http::Handler& next)
      : environment_(environment), next_(next) {}

  Async<http::Response> handle(http::Request request) override {
    agent::Caller caller = agent::Caller::kAnonymous;
    if (request.peer.starts_with("op-")) caller = agent::Caller::kOperator;
    if (request.peer.starts_with("gw-")) caller = agent::Caller::kGateway;
    if (environment_.options.is_strict &&
        !agent::is_permitted(agent::route_of(request), caller,
                             agent::DirectInference::kGatewayOnly))
      environment_.violate(request.peer + " may not call " + request.target);
    return next_.handle(std::move(request));
  }

 private:
  Environment& environment_;
  http::Handler& next_;
};

class ArrivalRecord final : public http::Handler {
 public:
  ArrivalRecord(Environment& environment, std::string pod, http::Handler& next)
      : environment_(environment), pod_(std::move(pod)), next_(next) {}

  Async<http::Response> handle(http::Request request) override {
    if (request.path().ends_with("/completions")) return record(std::move(request));
    return next_.handle(std::move(request));
  }

 private:
  Async<http::Response> record(http::Request request) {
    const std::string id = request.headers.get("x-request-id");
    const std::size_t index = environment_.histories[id].arrivals.size();
    environment_.histories[id].arrivals.emplace_back(pod_, environment_.loop.now());
    CO_TRY(http::Response response, co_await next_.handle(std::move(request)));
    environment_.histories[id].arrivals[index].lacked_memory =
        placement::has_cause(response.headers, placement::Refusal::Cause::kMemory);
    co_return response;
  }

  Environment& environment_;
  std::string pod_;
  http::Handler& next_;
};

engines::EngineKind engine_kind(const ClusterOptions& options) {
  return options.is_real_size ? engines::EngineKind::kVllm : engines::EngineKind::kMock;
}

http::ServerOptions agent_server_options() {
  return {.request = {.body_bytes_max = UINT64_MAX},
          .speaks_http_2 = true,
          .connections_max = agent::CarrierOptions().limits.connections,
          .closes_idle = true};
}

}  // namespace

struct WorkerPod::AgentProcess {
  explicit AgentProcess(WorkerPod& pod)
      : context(pod.world_.environment, pod.name_),
        storage(pod.world_.environment, pod.world_.store, pod.volume_),
        disk(pod.world_.open_disk ? pod.world_.open_disk(pod.name_) : nullptr),
        link(pod.world_.environment, pod.engines_),
        transport(pod.world_.environment.net.client(pod.name_)),
        core({context.get(), faults, disk ? disk->storage() : storage, link},
             {.base_model = kBaseModel,
              .slots = pod.world_.environment.options.slots,
              .naming = agent::Naming::kVersioned}),
        metrics(context.get().executor, context.get().clock, *transport,
                url_of(pod.engine_address()), engines::EngineKind::kVllm),
        monitor({context.get(), core, *transport, *transport, metrics},
                {.engine = url_of(pod.engine_address()),
                 .kind = engine_kind(pod.world_.environment.options)}),
        admission(context.get(), metrics, {pod.world_.environment.options.slots.batch}),
        carrier({context.get(), core.leases(), monitor.transport(), core.handler(),
                 pod.world_.environment.options.has_fair_queue ? &admission : nullptr},
                {.engine = url_of(pod.engine_address()),
                 .kind = engine_kind(pod.world_.environment.options),
                 .direct_calls = agent::DirectCalls::kServed}),
        access(pod.world_.environment, link.traits().has_frontend ? core.handler() : carrier),
        port(pod.world_.environment, pod.address(), disk ? disk->serve_files(access) : access),
        arrivals(pod.world_.environment, pod.name_, access),
        server(context.get().executor, context.get().clock, arrivals, agent_server_options()) {
    if (pod.world_.environment.options.has_fair_queue && !link.traits().has_frontend)
      core.adapters().announce_shedding();
  }

  ProcessContext context;
  Faults faults;
  SimStorage storage;
  std::unique_ptr<AgentDisk> disk;  // If there is one, it takes the place of `storage`.
  EngineLink link;
  std::unique_ptr<http::Transport> transport;
  agent::Agent core;
  engine::MetricsReader metrics;
  agent::ProgressMonitor monitor;
  agent::Admission admission;
  agent::Carrier carrier;
  AccessCheck access;
  Port port;
  ArrivalRecord arrivals;
  http::Server server;  // It listens only in a cluster of real size.
  bool is_dead = false;
  Broadcast died;
};

WorkerPod::WorkerPod(WorkerWorld world, std::string name, std::string ip)
    : grace(world.environment.options.worker_grace),
      hook(world.environment.options.worker_hook),
      world_(world),
      name_(std::move(name)),
      ip_(std::move(ip)),
      tasks_(world.environment.loop.executor()) {
  start_engine();
  start_agent();
}

WorkerPod::~WorkerPod() = default;

void WorkerPod::start_engine() {
  engines_.push_back(std::make_unique<EngineProcess>(world_, name_, engine_address(), volume_));
}

void WorkerPod::start_agent() {
  agents_.push_back(std::make_unique<AgentProcess>(*this));
  world_.store.peers["http://" + address()] = &volume_;
  tasks_.spawn("agent", run_agent(agents_.back().get()));
}

Async<> WorkerPod::run_agent(AgentProcess* process) {
  const Result<> started = co_await process->core.start();
  if (!started) world_.environment.violate(name_ + " cannot start: " + started.error().message);
  if (!process->link.traits().has_frontend) process->monitor.start();
  if (!process->is_dead) process->port.open();
  const bool is_real_size = world_.environment.options.is_real_size;
  if (is_real_size) process->server.listen(world_.environment.pipes.listen(address()));
  while (!process->is_dead) co_await process->died.wait();
  if (is_real_size) co_await process->server.stop(Duration::zero());
  // The broken connections cancel their handlers first.
  co_await world_.environment.loop.sleep_for(std::chrono::microseconds(1));
  co_await process->carrier.stop();
  co_await process->admission.stop();
  co_await process->monitor.stop();
  co_await process->metrics.stop();
  co_await process->core.stop();
  if (process->disk) co_await process->disk->close();
  co_return Result<>();
}

bool WorkerPod::has_agent() const {
  return !agents_.back()->is_dead;
}

void WorkerPod::kill_agent() {
  AgentProcess& process = *agents_.back();
  if (std::exchange(process.is_dead, true)) return;
  world_.store.peers.erase("http://" + address());
  process.storage.kill();
  process.link.kill();
  process.port.close();
  process.died.notify_all();
}

Async<> WorkerPod::drain() {
  AgentProcess* process = agents_.back().get();
  http::Request call{.target = hook};
  const http::SendOptions options;
  CO_CHECK(co_await world_.environment.net.send(url_of(address()), std::move(call), options));
  world_.environment.note(name_ + ": SIGTERM");
  if (world_.environment.options.is_real_size) tasks_.spawn("SIGTERM", terminate_engine());
  co_await process->core.shut_down();
  // Dynamo's worker finishes its requests, which the agent does not see.
  while (process->link.traits().has_frontend && has_engine() &&
         !engine().mock().in_flight().empty())
    co_await world_.environment.loop.sleep_for(std::chrono::milliseconds(100));
  // The server's grace period, in which the last bytes reach the gateway.
  co_await world_.environment.loop.sleep_for(std::chrono::milliseconds(100));
  co_return Result<>();
}

Async<> WorkerPod::terminate_engine() {
  co_await engine().terminate();
  co_return Result<>();
}

Task<> WorkerPod::stop() {
  kill_agent();
  kill_engine();
  co_await tasks_.wait_idle();
  co_await tasks_.stop();
  for (const auto& process : engines_) co_await process->stop();
}

}  // namespace dynamod::sim
