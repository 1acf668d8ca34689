// The agent is assembled as `dynamod agent --versioned-names` does it.
#include "sim/gateway/worker_pod.h"

#include <utility>

#include "agent/agent.h"
#include "agent/auth/access.h"
#include "agent/carrier/carrier.h"
#include "agent/progress/progress_monitor.h"
#include "protocol/placement/capabilities.h"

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

}  // namespace

struct WorkerPod::AgentProcess {
  explicit AgentProcess(WorkerPod& pod)
      : context(pod.world_.environment, pod.name_),
        storage(pod.world_.environment, pod.world_.store, pod.volume_),
        link(pod.world_.environment, pod.engines_),
        transport(pod.world_.environment.net.client(pod.name_)),
        core({context.get(), faults, storage, link}, {.base_model = kBaseModel,
                                                      .slots = pod.world_.environment.options.slots,
                                                      .naming = agent::Naming::kVersioned}),
        metrics(context.get().executor, context.get().clock, *transport,
                url_of(pod.engine_address()), engines::EngineKind::kVllm),
        monitor({context.get(), core, *transport, *transport, metrics},
                {.engine = url_of(pod.engine_address()), .kind = engines::EngineKind::kMock}),
        admission(context.get(), metrics, {pod.world_.environment.options.slots.batch}),
        carrier({context.get(), core.leases(), monitor.transport(), core.handler(),
                 pod.world_.environment.options.has_fair_queue ? &admission : nullptr},
                {.engine = url_of(pod.engine_address()),
                 .kind = engines::EngineKind::kMock,
                 .direct_calls = agent::DirectCalls::kServed}),
        access(pod.world_.environment, link.traits().has_frontend ? core.handler() : carrier),
        port(pod.world_.environment, pod.address(), access) {
    if (pod.world_.environment.options.has_fair_queue && !link.traits().has_frontend)
      core.adapters().announce_shedding();
  }

  ProcessContext context;
  Faults faults;
  SimStorage storage;
  EngineLink link;
  std::unique_ptr<http::Transport> transport;
  agent::Agent core;
  engine::MetricsReader metrics;
  agent::ProgressMonitor monitor;
  agent::Admission admission;
  agent::Carrier carrier;
  AccessCheck access;
  Port port;
  bool is_dead = false;
  Broadcast died;
};

WorkerPod::WorkerPod(WorkerWorld world, std::string name, std::string ip)
    : world_(world),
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
  while (!process->is_dead) co_await process->died.wait();
  // The broken connections cancel their handlers first.
  co_await world_.environment.loop.sleep_for(std::chrono::microseconds(1));
  co_await process->carrier.stop();
  co_await process->admission.stop();
  co_await process->monitor.stop();
  co_await process->metrics.stop();
  co_await process->core.stop();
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
  http::Request hook{.target = std::string(placement::kDrainPath)};
  const http::SendOptions options;
  CO_CHECK(co_await world_.environment.net.send(url_of(address()), std::move(hook), options));
  world_.environment.note(name_ + ": SIGTERM");
  co_await process->core.shut_down();
  // Dynamo's worker finishes its requests, which the agent does not see.
  while (process->link.traits().has_frontend && has_engine() &&
         !engine().mock().in_flight().empty())
    co_await world_.environment.loop.sleep_for(std::chrono::milliseconds(100));
  // The server's grace period, in which the last bytes reach the gateway.
  co_await world_.environment.loop.sleep_for(std::chrono::milliseconds(100));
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
