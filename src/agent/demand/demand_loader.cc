#include "agent/demand/demand_loader.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "agent/lease.h"
#include "base/seconds.h"
#include "protocol/lora/source_uri.h"
#include "protocol/placement/prompt.h"

namespace dynamod::agent {

namespace {

using RefusalKind = placement::Refusal::Kind;
using RefusalCause = placement::Refusal::Cause;
using LoadPhase = DemandLoad::Phase;

// A download that has got no bytes for this long leaves the network to others.
constexpr Duration kDownloadSilenceMax = std::chrono::seconds(2);
constexpr Duration kDownloadWatchInterval = std::chrono::milliseconds(500);

// A source's errors name buckets, paths and credentials' origins, which clients need not know.
constexpr std::string_view kSourceErrorShown =
    "its source could not be used; the log of the worker's agent has the details";
constexpr std::string_view kSourceChangedShown =
    "its files were changed after they were accepted; restore them, or release the new ones with "
    "`dynamod set`";
constexpr std::string_view kDiskFull = "the cache's disk has no room for it";
constexpr std::string_view kDiskFailedShown = "the worker cannot use its cache's disk";
constexpr std::string_view kFollowerShown = "a follower could not get the files";

std::string_view result_word(const DemandLoad::Outcome& outcome) {
  if (outcome) return to_string(outcome->kind);
  return outcome.error().cause == RefusalCause::kSlotsBusy ? "slots_busy" : "error";
}

}  // namespace

DemandLoad::DemandLoad(Fetcher& fetcher, CarriedRequest wanted)
    : request(std::move(wanted)),
      fetch(fetcher, {request.model,
                      request.uri,
                      {request.version.revision, request.version.uid, request.terms, request.peers,
                       request.known_digest},
                      request.is_canary ? Purpose::kCanary : Purpose::kDemand}) {
  request.waiting = nullptr;  // The load may outlive that request.
}

Duration DemandLoad::own_time(SteadyTime now) const {
  return awaits_turn() ? counted_time : counted_time + ((now - counted_at) / sharers);
}

placement::Version loaded_version(placement::Version requested, const Resident& resident) {
  if (!resident.weights.digest.empty()) requested.digest = "sha256:" + resident.weights.digest;
  return requested;
}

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
  const bool begins = may_begin(request, count_loads());
  if (!begins && request.waiting == nullptr) {
    return std::unexpected(placement::Refusal{
        RefusalKind::kBusy, fmt::format("Model '{}' is not loaded, and this worker is loading {} "
                                        "others: try again shortly",
                                        request.model, kDemandLoadsMax)});
  }
  auto load = std::make_shared<DemandLoad>(services_.adapters.fetcher(), request);
  loads_.emplace(request.version, load);
  queue_metric_.set(static_cast<double>(loads_.size()));
  load->needs_download = needs_download(request.version);
  load->copy = table_.copies().entry(request.version, request.model);
  table_.copies().begin_load(load->copy);
  services_.adapters.work().meter().begin_load();
  if (begins) {
    begin(load);
  } else {
    line_.push_back(load);
  }
  if (loads_.size() > 1 && !std::exchange(is_watching_, true))
    tasks_.spawn("watch the downloads", watch_downloads());
  return load;
}

void DemandLoader::abandon(DemandLoad& load) {
  if (load.phase != LoadPhase::kInLine || load.outcome) return;
  line_.remove_if([&load](const LoadPtr& other) { return other.get() == &load; });
  end(load, std::unexpected(elsewhere(load.request, "no request waits for its load")));
}

SteadyTime DemandLoader::advanced_at() const {
  for (const LoadPtr& load : begun_) {
    if (load->phase == LoadPhase::kAtEngine) return load->reached_engine_at;
  }
  return services_.adapters.slots().has_busy_spare() ? services_.clock.now() : advanced_at_;
}

bool DemandLoader::would_load(const CarriedRequest& request) const {
  if (loads_.contains(request.version)) return true;
  return (request.waiting != nullptr || may_begin(request, count_loads())) &&
         !services_.adapters.failures().recent_answer(request);
}

LoadCounts DemandLoader::count_loads() const {
  LoadCounts counts{.begun = begun_.size()};
  const SteadyTime now = services_.clock.now();
  for (const LoadPtr& load : begun_) {
    const bool is_fetching = load->phase == LoadPhase::kFetching;
    if (is_fetching && now - load->fed_at >= kDownloadSilenceMax) continue;
    ++counts.active;
    if (is_fetching && load->needs_download) ++counts.downloads;
  }
  counts.is_disk_full = is_disk_full_ && counts.active > 0;
  return counts;
}

bool DemandLoader::may_begin(const CarriedRequest& request, const LoadCounts& counts) const {
  return may_begin_load({.can_wait = request.waiting != nullptr,
                         .needs_download = needs_download(request.version),
                         .is_of_small_tenant = is_small_tenant(request.tenant)},
                        counts);
}

bool DemandLoader::is_small_tenant(const std::string& tenant) const {
  const auto is_own = [&tenant](const LoadPtr& load) { return load->request.tenant == tenant; };
  return !tenant.empty() &&
         std::cmp_less(std::ranges::count_if(begun_, is_own), kSmallTenantLoadsMax);
}

bool DemandLoader::needs_download(const placement::Version& version) const {
  return !services_.adapters.work().meter().files().contains(placement::files_key(version));
}

void DemandLoader::begin(const LoadPtr& load) {
  begun_.push_back(load);
  load->fed_at = services_.clock.now();
  enter(*load, LoadPhase::kFetching);
  tasks_.spawn("load on demand", run(load));
}

void DemandLoader::advance_line() {
  LoadCounts counts = count_loads();
  for (auto next = line_.begin(); next != line_.end();) {
    const LoadPtr load = *next;
    const NextLoad facts{.needs_download = load->needs_download,
                         .is_of_small_tenant = is_small_tenant(load->request.tenant)};
    if (!may_begin_load(facts, counts)) {
      ++next;
      continue;
    }
    next = line_.erase(next);
    begin(load);
    counts = count_loads();
  }
}

void DemandLoader::enter(DemandLoad& load, LoadPhase phase) {
  const SteadyTime now = advanced_at_ = services_.clock.now();
  load.counted_time = load.own_time(now);
  load.counted_at = now;
  load.sharers = 1;
  load.phase = phase;
  load.changed.notify_all();
}

void DemandLoader::end(DemandLoad& load, DemandLoad::Outcome outcome) {
  load.outcome.emplace(std::move(outcome));
  table_.copies().end_load(std::exchange(load.copy, nullptr));
  services_.adapters.work().meter().end_load();
  load.changed.notify_all();
  loads_.erase(load.request.version);
  queue_metric_.set(static_cast<double>(loads_.size()));
}

// Finds the downloads that get bytes, and so share the network.
Async<> DemandLoader::watch_downloads() {
  while (loads_.size() > 1) {
    co_await services_.clock.sleep_for(kDownloadWatchInterval);
    const SteadyTime now = services_.clock.now();
    std::vector<DemandLoad*> fed;
    for (const LoadPtr& load : begun_) {
      const auto progress = load->fetch.progress();
      if (load->phase != LoadPhase::kFetching || !progress) continue;
      load->counted_time = load->own_time(now);
      load->counted_at = now;
      load->sharers = 1;
      const std::uint64_t bytes = progress->done_bytes;
      if (std::exchange(load->fetched_bytes, bytes) == bytes) continue;
      load->fed_at = advanced_at_ = now;
      fed.push_back(load.get());
    }
    for (DemandLoad* load : fed) load->sharers = std::ssize(fed);
    advance_line();
  }
  is_watching_ = false;
  co_return Result<>();
}

void DemandLoader::wake_requests() {
  for (const auto& [version, load] : loads_) load->changed.notify_all();
}

Task<json::array> DemandLoader::first_loads_as_json() {
  if (!has_earlier_first_loads_) {
    std::vector<placement::Version> earlier = co_await services_.storage.earlier_first_loads();
    if (std::exchange(has_earlier_first_loads_, true)) earlier.clear();
    for (placement::Version& version : earlier)
      first_loads_.add(std::move(version), services_.clock.now());
  }
  co_return first_loads_.as_json(services_.clock.now());
}

json::array DemandLoader::loads_as_json() const {
  using enum worker::AdapterState;
  json::array entries;
  for (const auto& [version, load] : loads_) {
    if (load->phase == LoadPhase::kInLine) continue;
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

Async<> DemandLoader::run(LoadPtr load) {
  const CarriedRequest& request = load->request;
  const SteadyTime begun = services_.clock.now();
  DemandLoad::Outcome outcome = co_await fetch_and_place(load);
  begun_.remove(load);
  is_disk_full_ = load->phase == LoadPhase::kInLine;
  if (is_disk_full_) {
    line_.push_front(load);
    co_return Result<>();
  }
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
  advanced_at_ = services_.clock.now();
  end(*load, std::move(outcome));
  advance_line();
  co_return Result<>();
}

Task<DemandLoad::Outcome> DemandLoader::fetch_and_place(std::shared_ptr<DemandLoad> load) {
  const CarriedRequest& request = load->request;
  const std::string& name = request.model;
  const SteadyTime begun = services_.clock.now();
  auto files = co_await load->fetch.run();
  // The other loads pin their files only until they have a slot.
  load->fed_at = services_.clock.now();
  if (lacks_cache_room(files) && count_loads().active > 1 && load->waiters->requests > 0) {
    load->needs_download = true;
    enter(*load, LoadPhase::kInLine);
    co_return std::unexpected(elsewhere(request, kDiskFull));
  }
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
  const std::function<void()> on_turn = [this, load] {
    load->has_reached_engine = true;
    load->reached_engine_at = services_.clock.now();
    enter(*load, LoadPhase::kAtEngine);
  };
  enter(*load, LoadPhase::kAwaitingSlot);
  advance_line();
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
  const placement::Version version = loaded_version(request.version, *resident);
  table_.bind(version, resident, request.is_canary ? Track::kCanary : Track::kStable);
  if (request.version.digest.empty()) first_loads_.add(version, services_.clock.now());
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
