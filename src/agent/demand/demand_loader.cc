#include "agent/demand/demand_loader.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "agent/lease.h"
#include "base/seconds.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::agent {

namespace {

using RefusalKind = placement::Refusal::Kind;
using RefusalCause = placement::Refusal::Cause;

// A source's errors name buckets, paths and credentials' origins, which clients need not know.
constexpr std::string_view kSourceErrorShown =
    "its source could not be used; the log of the worker's agent has the details";
constexpr std::string_view kSourceChangedShown =
    "its files were changed after they were accepted; restore them, or accept the new ones by "
    "changing the DynamoModel's annotation dynamod.dev/reconcile";
constexpr std::string_view kDiskFull = "the cache's disk has no room for it";
constexpr std::string_view kDiskFailedShown = "the worker cannot use its cache's disk";
constexpr std::string_view kFollowerShown = "a follower could not get the files";

std::string_view result_word(const DemandLoad::Outcome& outcome) {
  if (outcome) return to_string(outcome->kind);
  return outcome.error().cause == RefusalCause::kSlotsBusy ? "slots_busy" : "error";
}

}  // namespace

DemandLoad::DemandLoad(Fetcher& fetcher, const CarriedRequest& wanted)
    : request(wanted),
      fetch(fetcher, {wanted.model,
                      wanted.uri,
                      {wanted.version.revision, wanted.version.uid, wanted.terms, wanted.peers,
                       wanted.known_digest},
                      wanted.is_canary ? Purpose::kCanary : Purpose::kDemand}) {}

DemandLoader::DemandLoader(Services services)
    : services_(std::move(services)),
      table_(services_.adapters.slots().table()),
      queue_metric_(services_.metrics.gauge("dynamod_agent_queued_loads",
                                            "Loads for requests that have not yet ended.")),
      seconds_metric_(services_.metrics.histogram(
          "dynamod_agent_demand_load_seconds", "Duration of successful loads for requests.",
          {0.001, 0.0025, 0.005, 0.01, 0.025, 0.1, 0.25, 1, 2.5, 10, 30, 120})),
      tasks_(services_.executor) {}

std::shared_ptr<DemandLoad> DemandLoader::find(const placement::Version& version) const {
  const auto found = loads_.find(version);
  return found == loads_.end() ? nullptr : found->second;
}

std::expected<std::shared_ptr<DemandLoad>, placement::Refusal> DemandLoader::start(
    const CarriedRequest& request) {
  auto answer = services_.adapters.failures().recent_answer(request);
  if (answer && !request.is_check) return std::unexpected(*std::move(answer));
  if (!has_room_for(request.tenant)) {
    return std::unexpected(placement::Refusal{
        RefusalKind::kBusy, fmt::format("Model '{}' is not loaded, and this worker is loading {} "
                                        "others: try again shortly",
                                        request.model, kDemandLoadsMax)});
  }
  auto load = std::make_shared<DemandLoad>(services_.adapters.fetcher(), request);
  loads_.emplace(request.version, load);
  queue_metric_.set(static_cast<double>(loads_.size()));
  CopyPtr copy = table_.copies().entry(request.version, request.model);
  table_.copies().begin_load(copy);
  services_.adapters.work().meter().begin_load();
  tasks_.spawn("load on demand", run(load, std::move(copy)));
  return load;
}

bool DemandLoader::would_load(const CarriedRequest& request) const {
  return loads_.contains(request.version) ||
         (has_room_for(request.tenant) && !services_.adapters.failures().recent_answer(request));
}

bool DemandLoader::has_room_for(const std::string& tenant) const {
  if (loads_.size() < kDemandLoadsMax) return true;
  const auto own = std::ranges::count_if(
      loads_, [&tenant](const auto& load) { return load.second->request.tenant == tenant; });
  return loads_.size() < kDemandLoadsMax + kDemandLoadsReserve && !tenant.empty() &&
         std::cmp_less(own, kSmallTenantLoadsMax);
}

void DemandLoader::wake_requests() {
  for (const auto& [version, load] : loads_) load->changed.notify_all();
}

json::array DemandLoader::loads_as_json() const {
  using enum worker::AdapterState;
  json::array entries;
  for (const auto& [version, load] : loads_) {
    json::object entry{{"name", load->request.model},
                       {"uid", version.uid},
                       {"canary", load->request.is_canary},
                       {"state", to_string(load->fetched_at ? kLoading : kFetching)}};
    if (const auto progress = load->fetch.progress()) {
      entry["bytesDone"] = progress->done_bytes.load();
      entry["bytesTotal"] = progress->total_bytes.load();
    }
    entries.emplace_back(std::move(entry));
  }
  return entries;
}

Async<> DemandLoader::run(std::shared_ptr<DemandLoad> load, CopyPtr copy) {
  const CarriedRequest& request = load->request;
  const SteadyTime begun = services_.clock.now();
  DemandLoad::Outcome outcome = co_await fetch_and_place(load);
  const std::string result(result_word(outcome));
  services_.metrics
      .counter("dynamod_agent_demand_loads_total", "Loads that requests caused, by their result.",
               {{"result", result}})
      .add();
  if (outcome) {
    seconds_metric_.observe(to_seconds(services_.clock.now() - begun));
    services_.log.debug("Loaded LoRA on demand", {{"lora", request.model}, {"from", result}});
    services_.adapters.failures().clear(request.version);
  }
  load->outcome.emplace(std::move(outcome));
  loads_.erase(request.version);
  queue_metric_.set(static_cast<double>(loads_.size()));
  table_.copies().end_load(copy);
  services_.adapters.work().meter().end_load();
  load->changed.notify_all();
  co_return Result<>();
}

Task<DemandLoad::Outcome> DemandLoader::fetch_and_place(std::shared_ptr<DemandLoad> load) {
  const CarriedRequest& request = load->request;
  const std::string& name = request.model;
  const SteadyTime begun = services_.clock.now();
  const auto files = co_await load->fetch.run();
  load->fetched_at = services_.clock.now();
  if (!files) {
    const Error& error = files.error();
    if (error.kind == Error::Kind::kCancelled) {
      co_return std::unexpected(placement::Refusal{
          RefusalKind::kElsewhere, fmt::format("Model '{}' has changed: try again", name)});
    }
    const lora::EndpointReason reason = adapter::source_reason(error);
    if (reason == lora::EndpointReason::kSourceChanged) {
      co_return refuse(request, {reason, error.message}, kSourceChangedShown);
    }
    if (reason == lora::EndpointReason::kVolumeFailed) {
      co_return refuse(request, {reason, error.message}, kDiskFailedShown);
    }
    if (reason != lora::EndpointReason::kCapacityExceeded) {
      co_return refuse(request, {reason, error.message}, kSourceErrorShown);
    }
    co_return refuse(request, {reason, fmt::format("{}: {}", kDiskFull, error.message)}, kDiskFull);
  }
  const adapter::Fetched& fetched = *files;
  if (!fetched.report.problems.empty()) {
    const adapter::Problem& problem = fetched.report.problems.front();
    co_return refuse(request, {problem.reason, problem.message}, load->fetch.follower_summary());
  }
  if (services_.revocations.contains(request.version.uid)) {
    co_return std::unexpected(placement::Refusal{RefusalKind::kRevoked});
  }
  Weights weights{services_.storage.folder_of(fetched.adapter.digest), fetched.adapter.digest};
  WorkTracker& work = services_.adapters.work();
  const Clock& clock = services_.clock;
  work.note_files(request.version, fetched.adapter.digest);
  if (!fetched.was_cached) work.meter().note_download(clock.now() - begun, clock.now());
  const std::function<void()> on_turn = [load, &clock] {
    load->has_reached_engine = true;
    load->reached_engine_at = clock.now();
  };
  EngineSlots::Demand demand{name,           request.version, std::move(weights),
                             request.tenant, load->waiters,   on_turn};
  auto placed = co_await services_.adapters.slots().place(std::move(demand));
  if (!placed) {
    placement::Refusal refusal = co_await refuse_unplaced(load, std::move(placed).error());
    co_return std::unexpected(std::move(refusal));
  }
  if (load->has_reached_engine)
    work.meter().note_engine_load(clock.now() - load->reached_engine_at, clock.now());
  if (auto refusal = bind(request, placed->resident))
    co_return std::unexpected(*std::move(refusal));
  co_return DemandLoad::Loaded{*std::move(placed),
                               fetched.was_cached ? LoadKind::kDisk : LoadKind::kFetch};
}

// A shortage of slots says nothing about the version, so it is not remembered as its failure.
Task<placement::Refusal> DemandLoader::refuse_unplaced(std::shared_ptr<DemandLoad> load,
                                                       EngineSlots::Unplaced unplaced) {
  const CarriedRequest& request = load->request;
  const Error& error = unplaced.error;
  if (error.cause == Error::Cause::kDiskFailed)
    co_return refuse(request, {lora::EndpointReason::kVolumeFailed, error.message},
                     kDiskFailedShown)
        .error();
  if (unplaced.cause == RefusalCause::kDiskFull)
    co_return refuse(request, {lora::EndpointReason::kCapacityExceeded, error.message}).error();
  if (unplaced.cause != RefusalCause::kOther)
    co_return elsewhere(request, error.message, unplaced.cause);
  const bool is_followers = error.kind == Error::Kind::kPeerFailed;
  placement::Refusal refusal =
      refuse(request, engine_refusal(request.model, error), is_followers ? kFollowerShown : "")
          .error();
  if (error.kind == Error::Kind::kMayHaveArrived) refusal.fault = placement::Refusal::Fault::kDied;
  if (error.kind == Error::Kind::kUnavailable || is_followers) load->has_reached_engine = false;
  // An engine may answer a load that ends it with an error. Its requests learn of both.
  if (!error.is_timeout()) co_await services_.adapters.poll_within(kRecheckAfterDeathLimit);
  co_return refusal;
}

std::optional<placement::Refusal> DemandLoader::bind(const CarriedRequest& request,
                                                     const ResidentPtr& resident) {
  if (services_.revocations.contains(request.version.uid)) {
    if (resident->versions.empty()) table_.apply(resident, ResidentEvent::kDismissed);
    table_.drop_model(request.version.uid);
    return placement::Refusal{RefusalKind::kRevoked};
  }
  if (resident->role == Role::kUnwanted)
    return elsewhere(request, "another load has claimed its name", RefusalCause::kSlotsBusy);
  table_.apply(resident, ResidentEvent::kDemanded);
  table_.bind(request.version, resident, request.is_canary ? Track::kCanary : Track::kStable);
  if (!request.is_canary)
    services_.storage.note_served(request.version.uid, resident->weights.digest);
  return std::nullopt;
}

std::unexpected<placement::Refusal> DemandLoader::refuse(const CarriedRequest& request,
                                                         const Refusal& refusal,
                                                         std::string_view shown) const {
  services_.log.warning("Failed to load LoRA on demand", {{"lora", request.model},
                                                          {"uri", lora::source_text(request.uri)},
                                                          {"error", refusal.message}});
  using enum lora::EndpointReason;
  const lora::EndpointReason reason = refusal.reason;
  const bool is_local = reason == kUnreachable || reason == kTimeout ||
                        reason == kCapacityExceeded || reason == kFollowerFailed;
  RefusalCause cause = RefusalCause::kOther;
  if (reason == kCapacityExceeded && refusal.cause != lora::Cause::kSlots)
    cause = RefusalCause::kDiskFull;
  if (reason == kFollowerFailed) cause = RefusalCause::kFollower;
  placement::Refusal answer{is_local ? RefusalKind::kElsewhere : RefusalKind::kFailed,
                            fmt::format("Model '{}' cannot be loaded{} ({}): {}", request.model,
                                        is_local ? " on this worker" : "", to_string(reason),
                                        shown.empty() ? refusal.message : shown),
                            cause, reason};
  services_.adapters.failures().add(request, refusal, answer);
  return std::unexpected(std::move(answer));
}

}  // namespace dynamod::agent
