#include "agent/demand/leases.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "agent/queue/waiting_requests.h"
#include "base/wait_for.h"
#include "base/with_timeout.h"

namespace dynamod::agent {

namespace {

// A request that waits for its turn looks this often whether its copy has opened again.
constexpr Duration kTurnRecheckInterval = std::chrono::seconds(1);

CounterMetric request_metric(Metrics& metrics, LoadKind kind) {
  return metrics.counter("dynamod_agent_adapter_requests_total",
                         "Requests that got an adapter, by what they had to wait for.",
                         {{"load", std::string(to_string(kind))}});
}

std::unexpected<placement::Refusal> still_loading(const CarriedRequest& request) {
  return std::unexpected(placement::Refusal{
      placement::Refusal::Kind::kLoading,
      fmt::format("Model '{}' is still loading: try again shortly", request.model)});
}

}  // namespace

// Counts a request while it waits.
class Leases::Held {
 public:
  // `load` may be null, and outlives the object.
  Held(Leases& leases, const CarriedRequest& request, DemandLoad* load)
      : leases_(leases),
        load_(load),
        is_trial_(request.is_trial),
        tenant_(leases.held_tenants_.insert(request.tenant)),
        counted_(
            leases.table_.lease(request.version.uid.empty()
                                    ? nullptr
                                    : leases.table_.copies().entry(request.version, request.model),
                                nullptr, LoadKind::kHit)) {
    leases_.held_metric_.set(static_cast<double>(++leases_.held_));
    if (load_ == nullptr) return;
    ++waiters();
    load_->fetch.join();
  }

  Held(const Held&) = delete;
  Held& operator=(const Held&) = delete;

  ~Held() {
    leases_.held_metric_.set(static_cast<double>(--leases_.held_));
    leases_.held_tenants_.erase(tenant_);
    if (load_ == nullptr) return;
    --waiters();
    load_->waiters->last_left_at = leases_.services_.clock.now();
    // A copy may have been closed for it.
    if (load_->waiters->requests == 0 && !load_->outcome) leases_.table_.notify();
    load_->fetch.leave();
    if (load_->waiters->empty()) leases_.loader_.abandon(*load_);
  }

 private:
  [[nodiscard]] std::size_t& waiters() const {
    return is_trial_ ? load_->waiters->trials : load_->waiters->requests;
  }

  Leases& leases_;
  DemandLoad* load_;
  bool is_trial_;
  std::multiset<std::string>::iterator tenant_;
  Lease counted_;
};

Leases::Leases(const Services& services)
    : services_(services),
      table_(services.adapters.slots().table()),
      held_metric_(
          services.metrics.gauge("dynamod_agent_held_requests", "Requests that wait for a load.")),
      request_metrics_{request_metric(services.metrics, LoadKind::kHit),
                       request_metric(services.metrics, LoadKind::kDisk),
                       request_metric(services.metrics, LoadKind::kFetch)},
      loader_({services.context(), services.storage, services.adapters, revocations_}) {}

Task<LeaseResult> Leases::acquire(CarriedRequest request) {
  const placement::Replacement* replacement =
      request.generation > 0 ? replacements_.peek(request.version.uid) : nullptr;
  if (replacement != nullptr && replacement->outdates(request.version.digest, request.generation)) {
    LeaseResult refused = std::unexpected(elsewhere(request, "a trainer has replaced it"));
    count(refused);
    co_return refused;
  }
  std::optional<LeaseResult> result =
      services_.drain.refuses_new_requests() && !request.has_waited
          ? std::optional<LeaseResult>(std::unexpected(elsewhere(request, "it is terminating")))
          : answer_now(request, LoadKind::kHit);
  if (!result) {
    LeaseResult after_waiting = co_await hold(std::move(request));
    result.emplace(std::move(after_waiting));
  }
  count(*result);
  co_return *std::move(result);
}

Task<LeaseResult> Leases::ensure(CarriedRequest request) {
  // A gateway is waiting, and no load will replace an outdated copy that the frontend can reach.
  if (request.uri.empty() && request.hold > Duration::zero()) {
    const ResidentPtr other = table_.find(request.model);
    const auto serves = [&request](const auto& held) { return request.version.is_served_by(held); };
    if (other && other->role == Role::kDemand && other->state == ResidentState::kLoaded &&
        std::ranges::none_of(other->versions, serves)) {
      table_.apply(other, ResidentEvent::kDismissed);
    }
  }
  LeaseResult result = co_await acquire(std::move(request));
  if (const ResidentPtr resident = result ? table_.find(result->engine_name()) : nullptr) {
    resident->reserved_until = services_.clock.now() + kEnsuredFor;
  }
  co_return result;
}

// The engine's text stays out of the failure, as for a client's request.
Task<CheckResult> Leases::check(CarriedRequest request, std::string engine_name) {
  Adapters& adapters = services_.adapters;
  if (adapters.progress().state != placement::EngineProgress::kNormal) {
    co_return CheckResult::kPassed;
  }
  auto asking = adapters.slots().next_token(std::move(engine_name));
  const Result<engine::NextToken> token =
      co_await with_timeout(services_.clock, kCheckLimit, "check", std::move(asking));
  if (token) {
    note_success(request);
    co_return CheckResult::kPassed;
  }
  const Error::Kind kind = token.error().kind;
  if (kind == Error::Kind::kMayHaveArrived) {
    adapters.request_poll();
    co_return CheckResult::kDropped;
  }
  if (kind != Error::Kind::kInternal) co_return CheckResult::kPassed;
  services_.log.warning("The engine failed the check of a LoRA",
                        {{"lora", request.model}, {"error", token.error().message}});
  note_failure(request, lora::EndpointReason::kLoadFailed,
               "the engine answered a request with a server error; see its log");
  co_return CheckResult::kFailed;
}

bool Leases::is_downloading(const placement::Version& version) const {
  const std::shared_ptr<DemandLoad> load = loader_.find(version);
  return load && !load->fetched_at;
}

// A stopping agent finishes the requests that no gateway recalls.
std::optional<placement::Refusal> Leases::confirm(const Lease& lease) const {
  const Adapters& adapters = services_.adapters;
  const ResidentPtr resident = table_.find(lease.engine_name());
  const bool has_copy =
      lease.engine_name().empty() || (resident && resident->serial == lease.serial());
  if (has_copy && adapters.is_engine_up() && !adapters.is_stalled() && !adapters.is_paused())
    return std::nullopt;
  return placement::Refusal{
      placement::Refusal::Kind::kElsewhere,
      "The worker's engine has stalled, paused or restarted while the request "
      "waited for it"};
}

// A request that could not load its adapter again, or wait for that, keeps its copy.
bool Leases::is_preempted(const CarriedRequest& request, const Lease& lease) const {
  if (!services_.adapters.slots().is_preempted(lease.serial())) return false;
  const ResidentPtr resident = table_.find(lease.engine_name());
  return resident && resident->is_closed && !refusal_for(request) && !why_not_load(request) &&
         has_room_to_hold(request.tenant) && loader_.would_load(request);
}

Task<bool> Leases::recheck(Lease lease) {
  if (services_.adapters.is_stalled()) co_return false;  // the poll might only time out
  co_await services_.adapters.poll_soon();
  if (services_.adapters.readiness() == Readiness::kStarting) co_return true;
  if (lease.engine_name().empty()) co_return false;
  const ResidentPtr resident = table_.find(lease.engine_name());
  co_return !resident || resident->serial != lease.serial();
}

void Leases::note_success(const CarriedRequest& request) {
  services_.adapters.failures().clear(request.version);
}

void Leases::note_failure(const CarriedRequest& request, lora::EndpointReason reason,
                          const std::string& message) {
  if (!request.version.uid.empty()) services_.adapters.failures().add(request, {reason, message});
}

void Leases::revoke(const std::vector<std::string>& uids) {
  for (const std::string& uid : uids) {
    revocations_.add(uid);
    table_.drop_model(uid);
    services_.adapters.failures().clear_model(uid);
  }
  services_.adapters.fetcher().supersede_models(
      [this](const std::string& uid) { return revocations_.contains(uid); });
  wake_requests();
}

void Leases::replace(placement::Replacement replacement) {
  const std::string uid = replacement.uid;
  const placement::Replacement* known = replacements_.peek(uid);
  if (known != nullptr && known->generation >= replacement.generation) return;
  // A frontend's requests bypass the agent. A gateway that sees no copy asks it for one first.
  if (services_.adapters.has_frontend()) table_.copies().withdraw_others(uid, replacement.digest);
  replacements_.put(uid, std::move(replacement));
}

void Leases::wake_requests() {
  table_.notify();
  loader_.wake_requests();
}

std::optional<placement::Refusal> Leases::refusal_for(const CarriedRequest& request) const {
  if (services_.drain.is_shutting_down()) return elsewhere(request, "it is shutting down");
  if (services_.adapters.is_stalled()) return elsewhere(request, "its engine has stalled");
  if (services_.adapters.is_paused()) return elsewhere(request, "its engine is paused or asleep");
  if (request.version.uid.empty()) return std::nullopt;
  if (revocations_.contains(request.version.uid)) {
    return placement::Refusal{placement::Refusal::Kind::kRevoked,
                              fmt::format("Model '{}' has been deleted", request.model)};
  }
  if (services_.adapters.readiness() == Readiness::kReady) return std::nullopt;
  return elsewhere(request, "its engine is not ready for adapters",
                   placement::Refusal::Cause::kEngineDown);
}

// A copy is closed so that it becomes idle. A short request beside a long one does not delay that.
CopyPtr Leases::usable_copy(const CarriedRequest& request) const {
  if (CopyPtr open = table_.copies().find_open(request.version)) return open;
  if (request.waiting == nullptr || !request.waiting->would_end_first) return nullptr;
  const CopyPtr closed = table_.copies().find_closed(request.version);
  if (!closed) return nullptr;
  const Resident& resident = *closed->resident;
  const bool passes = !services_.adapters.slots().is_preempted(resident.serial) &&
                      request.waiting->would_end_first(resident.engine_name, resident.closed_at);
  return passes ? closed : nullptr;
}

std::optional<LeaseResult> Leases::answer_now(const CarriedRequest& request, LoadKind kind) {
  if (auto refusal = refusal_for(request)) return std::unexpected(*std::move(refusal));
  if (request.version.uid.empty()) return answer_by_name(request.model, kind);
  const CopyPtr copy = usable_copy(request);
  if (!copy) return std::nullopt;
  // After a model is renamed, a frontend knows only the name that is in the engine.
  const bool needs_name = services_.adapters.options().naming == Naming::kUnchanged ||
                          services_.adapters.has_frontend();
  if (needs_name && copy->name != request.model) return std::nullopt;
  const ResidentPtr resident = copy->resident;
  // A canary may be an earlier version, whose copy would otherwise expire.
  const bool is_reclaimed = resident->role == Role::kReleased || request.is_canary;
  if (is_reclaimed && !request.uri.empty()) table_.apply(resident, ResidentEvent::kDemanded);
  // The promotion of a model without kept copies reaches the agent only through its requests.
  if (copy->is_canary && !request.is_canary) table_.bind(copy->version, resident);
  if (!request.tenant.empty()) resident->tenant = request.tenant;
  return table_.lease(copy, resident, kind);
}

// SGLang answers for any unknown name with the base model, so only known names reach the engine.
std::optional<LeaseResult> Leases::answer_by_name(const std::string& name, LoadKind kind) {
  const Adapters& adapters = services_.adapters;
  if (name.empty() || adapters.is_base_name(name)) return table_.lease(nullptr, nullptr, kind);
  if (adapters.readiness() == Readiness::kStarting) {
    return std::unexpected(
        elsewhere({name}, "its engine is not ready", placement::Refusal::Cause::kEngineDown));
  }
  const KeptName* kept = table_.find_kept(name);
  if (kept != nullptr && kept->serving && kept->serving->is_open()) {
    return table_.lease(table_.copies().find_open(kept->claim.version), kept->serving, kind);
  }
  if (is_kept_copy_coming({name})) return std::nullopt;
  const ResidentPtr other = table_.find(name);
  // The engine has loaded this adapter by itself, as with --lora-modules.
  if (other && other->weights.digest.empty() && other->state == ResidentState::kLoaded)
    return table_.lease(nullptr, other, kind);
  // An engine that reports no base model, such as the mock, refuses unknown names itself.
  if (!adapters.knows_base_names() && !other) {
    return table_.lease(nullptr, nullptr, kind);
  }
  return std::unexpected(placement::Refusal{placement::Refusal::Kind::kUnknown,
                                            fmt::format("The model '{}' does not exist", name)});
}

// The operator's load is running, or the engine has lost the copy and is about to get it back.
bool Leases::is_kept_copy_coming(const CarriedRequest& request) const {
  const KeptName* kept = table_.find_kept(request.model);
  if (kept == nullptr) return false;
  const Claim& claim = kept->claim;
  const bool is_serving = kept->serving && kept->serving->is_open();
  const auto is_wanted = [&request](const placement::Version& version) {
    return request.version.uid.empty() || request.version.is_served_by(version);
  };
  if (claim.held && is_wanted(claim.version)) return !is_serving;
  return claim.incoming && is_wanted(*claim.incoming);
}

std::optional<placement::Refusal> Leases::why_not_load(const CarriedRequest& request) const {
  const Adapters& adapters = services_.adapters;
  if (request.uri.empty()) return elsewhere(request, "this version is not loaded");
  if (services_.drain.is_draining()) return elsewhere(request, "it is terminating");
  if (!adapters.slots().has_spare_slots()) {
    return elsewhere(request, "kept copies take all its host slots",
                     placement::Refusal::Cause::kSlotsKept);
  }
  if (adapters.options().naming == Naming::kUnchanged && request.is_canary) {
    return elsewhere(request, "a canary needs an agent with --versioned-names");
  }
  if (adapters.options().naming == Naming::kUnchanged && adapters.is_base_name(request.model)) {
    return placement::Refusal{
        placement::Refusal::Kind::kFailed,
        fmt::format("Model '{}' has the name of its base model", request.model),
        placement::Refusal::Cause::kOther, lora::EndpointReason::kNameConflict};
  }
  return std::nullopt;
}

bool Leases::has_room_to_hold(const std::string& tenant) const {
  return held_ < kHeldRequestsMax ||
         (held_ < kHeldRequestsMax + kHeldRequestsReserve && !tenant.empty() &&
          held_tenants_.count(tenant) < kSmallTenantHeldMax);
}

Task<LeaseResult> Leases::hold(CarriedRequest request) {
  if (!has_room_to_hold(request.tenant)) {
    co_return std::unexpected(placement::Refusal{
        placement::Refusal::Kind::kBusy,
        fmt::format("{} requests are waiting for loads on this worker: try again shortly", held_)});
  }
  for (;;) {
    std::optional<LeaseResult> result;
    if (is_kept_copy_coming(request)) {
      result = co_await wait_for_kept(&request);
    } else {
      result = co_await wait_for_demand(&request);
    }
    if (result) co_return *std::move(result);
  }
}

Task<std::optional<LeaseResult>> Leases::wait_for_kept(CarriedRequest* request) {
  const Held held(*this, *request, nullptr);
  const Claim& claim = table_.find_kept(request->model)->claim;
  const bool is_restored = claim.held && (!claim.incoming || claim.incoming == claim.version);
  const auto is_over = [this, request] {
    return !is_kept_copy_coming(*request) || refusal_for(*request).has_value();
  };
  const SteadyTime began = services_.clock.now();
  const bool has_ended =
      co_await wait_for(services_.clock, table_.changed(), request->hold, is_over);
  request->hold -= services_.clock.now() - began;
  if (!has_ended) co_return still_loading(*request);
  co_return answer_now(*request, is_restored ? LoadKind::kDisk : LoadKind::kFetch);
}

Task<std::optional<LeaseResult>> Leases::wait_for_demand(CarriedRequest* request) {
  std::shared_ptr<DemandLoad> load = loader_.find(request->version);
  if (!load) {
    if (auto refusal = why_not_load(*request)) co_return std::unexpected(*std::move(refusal));
    CO_TRY(load, loader_.start(*request));
  }
  const Held held(*this, *request, load.get());
  for (;;) {
    if (auto refusal = refusal_for(*request)) {
      if (load->has_reached_engine && !services_.adapters.is_engine_up())
        refusal->fault = placement::Refusal::Fault::kDied;
      co_return std::unexpected(*std::move(refusal));
    }
    if (load->outcome) co_return lease_loaded(*request, *load);
    const bool awaits_turn = request->waiting != nullptr && load->awaits_turn();
    if (awaits_turn) {
      if (auto reopened = answer_now(*request, LoadKind::kDisk)) co_return reopened;
      if (request->waiting->is_recalled()) co_return std::unexpected(recalled(*request));
    }
    auto waiting =
        awaits_turn ? wait_for_turn(request, load.get()) : wait_for_own_load(request, load.get());
    const bool goes_on = co_await std::move(waiting);
    if (!goes_on) co_return still_loading(*request);
  }
}

Task<bool> Leases::wait_for_own_load(CarriedRequest* request, DemandLoad* load) {
  const bool takes_turns = request->waiting != nullptr;
  const auto spent = [this, load, takes_turns] {
    const SteadyTime now = services_.clock.now();
    return takes_turns ? load->own_time(now) : now.time_since_epoch();
  };
  const auto is_over = [this, request, load, takes_turns] {
    return load->outcome || refusal_for(*request) || (takes_turns && load->awaits_turn());
  };
  const Duration before = spent();
  const bool has_ended = co_await wait_for(services_.clock, load->changed, request->hold, is_over);
  request->hold -= spent() - before;
  co_return has_ended || request->hold >= std::chrono::milliseconds(1);
}

// If nothing ahead of it advances for a whole hold, as when a load hangs, no turn may ever come.
Task<bool> Leases::wait_for_turn(const CarriedRequest* request, DemandLoad* load) {
  Clock& clock = services_.clock;
  WaitingRequest& waiting = *request->waiting;
  const auto is_over = [this, request, load, &waiting] {
    return load->outcome || !load->awaits_turn() || waiting.is_recalled() || refusal_for(*request);
  };
  const SteadyTime began = clock.now();
  const WaitingRequest::Wait wait(waiting, [load] { load->changed.notify_all(); });
  waiting.on_lease_wait(true);
  for (;;) {
    const bool has_ended = co_await wait_for(clock, load->changed, kTurnRecheckInterval, is_over);
    if (has_ended) break;
    if (usable_copy(*request)) break;
    if (clock.now() - std::max(began, loader_.advanced_at()) > request->hold) co_return false;
  }
  if (!load->outcome && !load->awaits_turn()) waiting.on_lease_wait(false);
  co_return true;
}

std::optional<LeaseResult> Leases::lease_loaded(const CarriedRequest& request,
                                                const DemandLoad& load) {
  const DemandLoad::Outcome& outcome = load.outcome.value();
  if (!outcome) return std::unexpected(outcome.error());
  // Even if the next load has already closed it: this request was there first.
  const ResidentPtr& resident = outcome->placed.resident;
  if (resident->state != ResidentState::kLoaded) return answer_now(request, outcome->kind);
  CopyPtr copy = table_.copies().entry(loaded_version(request.version, *resident), request.model);
  Lease lease = table_.lease(std::move(copy), resident, outcome->kind);
  if (outcome->kind == LoadKind::kFetch)
    lease.set_downloaded_at(load.fetched_at.value_or(SteadyTime()));
  return lease;
}

void Leases::count(const LeaseResult& result) {
  if (!result) {
    if (result.error().cause == placement::Refusal::Cause::kRecalled) return;
    return services_.metrics
        .counter("dynamod_agent_refusals_total", "Requests that the agent refused itself.",
                 {{"refusal", std::string(result.error().word())}})
        .add();
  }
  if (!result->engine_name().empty()) request_metrics_.at(std::to_underlying(result->load())).add();
}

}  // namespace dynamod::agent
