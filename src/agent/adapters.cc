// The queue of each name, and the loop that runs a record until it is idle.
#include "agent/adapters.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "agent/fetch/room_wait.h"
#include "protocol/lora/discovery_slug.h"
#include "protocol/lora/lora_id.h"
#include "protocol/placement/capabilities.h"

namespace dynamod::agent {

namespace {

constexpr std::size_t kRequestsPerNameMax = 64;
constexpr std::size_t kBusyNamesMax = 10'000;
// Entries that only remember a failed load; at twice the busy names, a sweep frees at least half.
constexpr std::size_t kFailedNamesMax = 2 * kBusyNamesMax;
// The operator repeats a failed load every 30 seconds for as long as its model exists.
constexpr Duration kFailureLifetime = std::chrono::minutes(15);
// The operator concludes from this that there is a gateway, also while that restarts.
constexpr Duration kGatewayRemembered = std::chrono::minutes(5);
constexpr Duration kWakeCheckPeriod = std::chrono::seconds(1);

json::array spares_as_json(const ResidentTable& table) {
  json::array spares;
  for (const auto& [engine_name, spare] : table.spares()) {
    if (spare->state != ResidentState::kLoaded) continue;
    json::object entry{{"name", spare->name}};
    if (!spare->versions.empty()) {
      entry["uid"] = spare->versions.back().uid;
      entry["source"] = spare->versions.back().source;
      entry["revision"] = spare->versions.back().revision;
    }
    if (!spare->weights.digest.empty()) entry["digest"] = "sha256:" + spare->weights.digest;
    entry["requests"] = spare->leases;
    spares.push_back(std::move(entry));
  }
  return spares;
}

}  // namespace

Adapters::Adapters(Services services, AdaptersOptions options)
    : services_(std::move(services)),
      options_(std::move(options)),
      journal_(services_, services_.storage),
      holds_(services_.clock, services_.storage, [this] { return digests_in_use(); }),
      slots_({services_.context(), services_.storage, services_.engine, holds_}, options_.slots,
             options_.naming),
      effects_(services_.clock, services_.faults, services_.storage, slots_, journal_),
      ready_metric_(services_.metrics.gauge("dynamod_agent_ready",
                                            "1 while the engine answers and takes adapters")),
      held_metric_(
          services_.metrics.gauge("dynamod_agent_adapters", "adapters that the engine holds")),
      tasks_(services_.executor, [this](const std::string& task, const Error& error) {
        services_.log.error("A task of the agent failed",
                            {{"task", task}, {"error", error.message}});
      }) {
  if (!services_.engine.traits().forgets_prompts_on_unload) return;
  slots_.table().copies().on_unbind(
      [this](const placement::Version& version) { work_.meter().forget_prompts_of(version); });
}

Async<> Adapters::start() {
  CO_TRY(Journal journal, co_await journal_.load());
  for (auto& [name, entry] : journal) {
    entries_[name].record = record_from(std::move(entry));
    reindex(name, Occupancy::kNone, occupancy_of(entries_[name].record));
    slots_.table().set_claim(name, claim_of(entries_[name].record, services_.storage));
  }
  CO_CHECK(co_await slots_.start());
  tasks_.spawn("poll the engine", watch_engine());
  tasks_.spawn("sweep the cache", sweep_cache());
  co_return Result<>();
}

Task<> Adapters::stop() {
  co_await tasks_.stop();
  co_await slots_.stop();
}

Task<Reply> Adapters::load(worker::LoadRequest wanted, Wait wait) {
  if (wanted.name.empty()) {
    co_return refused(
        {lora::EndpointReason::kLoadFailed, "'lora_name' is required and must be a string"},
        std::nullopt);
  }
  if (readiness_ != Readiness::kReady) co_return unavailable("load_lora", wanted.name);
  FetchRequest files{wanted.name,
                     wanted.uri,
                     {wanted.revision, wanted.uid, wanted.terms, std::move(wanted.peers),
                      std::move(wanted.known_digest)}};
  const event::LoadRequested request{
      std::move(wanted.uri), wanted.probe || options_.probe,
      {std::move(wanted.uid), std::move(wanted.revision), wanted.moves},
      options_.naming == Naming::kVersioned ? Replacement::kSideBySide : Replacement::kInPlace,
      std::move(wanted.terms)};
  co_return co_await submit(std::move(wanted.name), request, std::move(files), wait);
}

// The engine is asked even for an unknown name: a load may have arrived late, or from elsewhere.
Task<Reply> Adapters::unload(std::string name) {
  if (readiness_ != Readiness::kReady) co_return unavailable("unload_lora", name);
  co_return co_await submit(std::move(name), event::UnloadRequested(), std::nullopt, Wait::kForTheEnd);
}

Reply Adapters::unavailable(std::string_view handler,
                            const std::optional<std::string>& name) const {
  return denial_ ? refused(*denial_, name) : no_handler(handler, name);
}

Task<Reply> Adapters::submit(std::string name, RecordEvent event,
                             std::optional<FetchRequest> files, Wait wait) {
  const auto known = entries_.find(name);
  const bool is_busy = known != entries_.end() && known->second.has_task;
  if (is_busy ? known->second.requests.size() >= kRequestsPerNameMax
              : running_tasks_ >= kBusyNamesMax) {
    co_return refused(
        {lora::EndpointReason::kLoadFailed,
         fmt::format("LoRA adapter '{}' has too many requests under way: wait for their answers",
                     name)},
        name);
  }
  const auto request = std::make_shared<Request>(std::move(event));
  // First, because the name's task may run within either step, and may end within this one.
  if (files) {
    request->fetch = std::make_shared<Fetcher::Fetch>(fetcher_, *std::move(files));
  } else {
    fetcher_.supersede_name(name);
  }
  Entry& entry = entries_[name];
  entry.requests.push_back(request);
  if (!entry.has_task) start_task(name, entry);
  if (wait == Wait::kNot) co_return accepted(name);
  while (!request->reply) co_await request->answered.wait();
  co_return *request->reply;
}

void Adapters::start_task(const std::string& name, Entry& entry) {
  DYN_ASSERT(!entry.has_task);
  entry.has_task = true;
  ++running_tasks_;
  tasks_.spawn("change " + name, run_entry(name));
}

Async<> Adapters::run_entry(std::string name) {
  co_await run_to_idle(name);  // what a poll of the engine has started
  while (!entries_.at(name).requests.empty()) {
    const std::shared_ptr<Request> request = entries_.at(name).requests.front();
    request->reply = co_await serve(name, request);
    request->fetch.reset();
    entries_.at(name).requests.pop_front();
    request->answered.notify_all();
  }
  entries_.at(name).has_task = false;
  entries_.at(name).last_change = services_.clock.now();
  drop_unused(name);
  --running_tasks_;
  ++finished_tasks_;
  task_finished_.notify_all();
  co_return Result<>();
}

Task<Reply> Adapters::serve(std::string name, std::shared_ptr<Request> request) {
  if (const auto conflict = request->fetch ? check_name(name) : std::nullopt) {
    count_change(Outcome::kLoadFailed);
    co_return refused(*conflict, name);
  }
  apply(name, request->event);
  if (const auto fetch = std::exchange(request->fetch, nullptr)) {
    entries_.at(name).progress = {fetch};
    const Fetcher::Fetch::Wait hold = std::bind_front(&Adapters::hold_while_asleep, this, name);
    const SteadyTime deadline = services_.clock.now() + kRoomWaitLimit;
    auto files = co_await fetch->run(hold);
    // A later request for the name must not wait behind this one.
    while (lacks_cache_room(files) && entries_.at(name).requests.size() == 1) {
      const RoomWait waited = co_await await_room(services_.clock, services_.storage, *this);
      if (waited == RoomWait::kHopeless || services_.clock.now() >= deadline) break;
      if (waited == RoomWait::kReleased) files = co_await fetch->run(hold);
    }
    entries_.at(name).progress.reset();
    apply(name, event::Fetched{content_of(files), check_name(name)});
  }
  co_await run_to_idle(name);
  const Change change = entries_.at(name).record.change;
  if (change.outcome == Outcome::kWasAbsent) co_return not_loaded(name, listed_names());
  if (change.outcome == Outcome::kUnloaded) {
    // An unload can crash an engine, which must not count as ready until the next poll.
    const engine::EngineHealth health = co_await check_health();
    if (health.state == engine::EngineState::kStarting && health.cause != engine::HealthCause::kBusy)
      set_readiness(Readiness::kStarting, health.message);
  }
  const std::optional<Version>& held = entries_.at(name).record.held;
  if (held && !held->uid.empty() && !is_failure(change.outcome) &&
      change.outcome != Outcome::kAlreadyLoaded)
    failures_.clear({held->uid, held->source, held->revision, "sha256:" + held->digest});
  const std::string warning = is_failure(change.outcome) ? "" : slots_.warning(name);
  if (warning.empty()) co_return reply_of(name, change);
  services_.log.warning("Loaded LoRA with a warning", {{"lora", name}, {"warning", warning}});
  co_return with_warning(reply_of(name, change), warning);
}

bool Adapters::has_held_load() const {
  return asleep_at_ && std::ranges::any_of(entries_, [](const auto& entry) {
           return entry.second.progress && entry.second.progress->awaits_wake;
         });
}

// Before the record changes, so the old version stays loaded and a later request can cancel this
// one. All held loads together ask the engine once in each period.
Task<> Adapters::hold_while_asleep(std::string name, std::string digest) {
  const AdapterRecord& record = entries_.at(name).record;
  const bool is_served = record.held && record.presence == Presence::kServed;
  if (is_served && record.held->digest == digest) co_return;  // the engine will get no load
  for (;;) {
    const SteadyTime now = services_.clock.now();
    if (!asleep_at_ || now - *asleep_at_ >= kWakeCheckPeriod) {
      if (asleep_at_) asleep_at_ = now;
      const bool is_asleep = co_await services_.engine.is_asleep();
      asleep_at_ = is_asleep ? std::optional(now) : std::nullopt;
      if (!is_asleep) co_return;
    }
    if (!std::exchange(entries_.at(name).progress->awaits_wake, true))
      services_.log.info("The load of a LoRA waits until the engine wakes", {{"lora", name}});
    co_await services_.clock.sleep_for(kWakeCheckPeriod);
  }
}

Task<> Adapters::run_to_idle(std::string name) {
  if (entries_.at(name).record.phase == Phase::kIdle) co_return;
  while (entries_.at(name).record.phase != Phase::kIdle) {
    const RecordEvent result = co_await effects_.perform(name, entries_.at(name).record);
    apply(name, result);
  }
  report_outcome(name, entries_.at(name).record);
  // At startup the engine may still hold files that no record names.
  if (!has_adopted_) co_return;
  const Result<> updated = co_await holds_.changed(entries_.size());
  warn_if_failed("release cached adapters", updated);
}

// The only place that changes a record.
void Adapters::apply(const std::string& name, const RecordEvent& event) {
  AdapterRecord& record = entries_[name].record;
  const Occupancy before = occupancy_of(record);
  Transition next = transition(name, std::move(record), event, services_.clock.now());
  record = std::move(next.record);
  reindex(name, before, occupancy_of(record));
  slots_.table().set_claim(name, claim_of(record, services_.storage));
  for (const Retention& files : next.retained)
    holds_.retain(files.digest, std::max(files.at_least, slots_.lingers()));
}

void Adapters::reindex(const std::string& name, Occupancy before, Occupancy after) {
  if (before == after) return;
  if (before == Occupancy::kHeld) --held_count_;
  if (after == Occupancy::kHeld) ++held_count_;
  held_metric_.set(static_cast<double>(held_count_));
  const auto update = [&](auto& index, const auto& key) {
    index[key].insert(name);
    if (after == Occupancy::kNone) index[key].erase(name);
    if (index[key].empty()) index.erase(key);
  };
  update(slugs_, lora::discovery_slug(name));
  if (services_.engine.traits().derives_ids) update(lora_ids_, lora::lora_id(name));
}

void Adapters::count_change(Outcome outcome) const {
  services_.metrics
      .counter("dynamod_agent_changes_total", "loads, replacements and unloads by their end",
               {{"result", is_failure(outcome) ? "error" : "success"}})
      .add();
}

void Adapters::report_outcome(const std::string& name, const AdapterRecord& record) const {
  const Change& change = record.change;
  if (change.outcome != Outcome::kNone) count_change(change.outcome);
  Log& log = services_.log;
  switch (change.outcome) {
    case Outcome::kLoaded:
    case Outcome::kReplaced:
      for (const std::string& note : record.held->notes) {
        log.warning("Note on a LoRA", {{"lora", name}, {"note", note}});
      }
      return log.info("Loaded LoRA",
                      {{"lora", name}, {"uri", change.uri}, {"digest", record.held->digest}});
    case Outcome::kRestored:
      return log.info("Loaded LoRA again: the engine was restarted", {{"lora", name}});
    case Outcome::kUnloaded:
      return log.info("Unloaded LoRA", {{"lora", name}});
    case Outcome::kFetchFailed:
    case Outcome::kLoadFailed:
      return log.warning("Failed to load LoRA",
                         {{"lora", name}, {"uri", change.uri}, {"error", change.refusal.message}});
    case Outcome::kUnloadFailed:
      return log.warning("Failed to unload LoRA",
                         {{"lora", name}, {"error", change.refusal.message}});
    case Outcome::kAlreadyLoaded:
      if (change.refusal.message.empty()) return;
      return log.warning("Could not read the source again; the adapter stays loaded",
                         {{"lora", name}, {"uri", change.uri}, {"error", change.refusal.message}});
    case Outcome::kNone:
      if (!record.held) log.info("The engine no longer holds an adapter", {{"lora", name}});
      return;
    case Outcome::kWasAbsent:
      return;
  }
}

void Adapters::drop_unused(const std::string& name) {
  const auto is_unused = [](const auto& named) {
    return !named.second.has_task && occupancy_of(named.second.record) == Occupancy::kNone;
  };
  const auto entry = entries_.find(name);
  const AdapterRecord& record = entry->second.record;
  const bool is_rejected = record.rejection && services_.clock.now() < record.rejection->until;
  if (is_unused(*entry) && !record.failure && !is_rejected) entries_.erase(entry);
  if (entries_.size() > slugs_.size() + kFailedNamesMax) std::erase_if(entries_, is_unused);
}

void Adapters::drop_expired_failures() {
  const SteadyTime now = services_.clock.now();
  std::erase_if(entries_, [now](const auto& named) {
    const Entry& entry = named.second;
    return !entry.has_task && occupancy_of(entry.record) == Occupancy::kNone &&
           now >= entry.last_change + kFailureLifetime;
  });
}

std::optional<Refusal> Adapters::check_name(const std::string& name) const {
  if (const auto found = lora_ids_.find(lora::lora_id(name)); found != lora_ids_.end()) {
    for (const std::string& other : found->second) {
      if (other != name) return id_conflict(name, other);
    }
  }
  const auto users = slugs_.find(lora::discovery_slug(name));
  const bool is_taken =
      has_frontend() && users != slugs_.end() && users->second.size() > users->second.count(name);
  return name_conflict(name, options_.base_model, is_taken);
}

FileHolds::Digests Adapters::digests_in_use() const {
  FileHolds::Digests digests = fetcher_.digests();
  for (const auto& [name, entry] : entries_) {
    const AdapterRecord& record = entry.record;
    for (const auto* version : {&record.held, &record.next, &record.change.earlier_next}) {
      if (*version) digests.insert((*version)->digest);
    }
  }
  for (const auto& [name, resident] : slots_.table().all()) digests.insert(resident->weights.digest);
  return digests;
}

std::vector<std::string> Adapters::listed_names() const {
  std::vector<std::string> names;
  for (const auto& [name, entry] : entries_) {
    if (is_listed(entry.record)) names.push_back(name);
  }
  return names;
}

Reply Adapters::list(json::array demand_loads, json::array first_loads) const {
  if (readiness_ != Readiness::kReady) return unavailable("list_loras", std::nullopt);
  std::vector<worker::AdapterReport> reports;
  for (const auto& [name, entry] : entries_) {
    std::optional<worker::AdapterReport> report = report_of(name, entry.record);
    if (!report && entry.requests.empty()) continue;
    if (!report) report.emplace().name = name;
    report->is_busy = !entry.requests.empty();
    report->warning = slots_.warning(name);
    if (entry.progress && entry.progress->awaits_wake) {
      report->state = worker::AdapterState::kWaiting;
      report->message = engine::asleep_error().message;
    } else if (const auto fetched = entry.progress ? entry.progress->fetch->progress() : nullptr) {
      report->bytes_done = fetched->done_bytes;
      report->bytes_total = fetched->total_bytes;
      report->bytes_per_second = entry.progress->bytes_per_second;
    }
    reports.push_back(*std::move(report));
  }
  const bool has_gateway =
      gateway_seen_at_ && services_.clock.now() < *gateway_seen_at_ + kGatewayRemembered;
  return listed(listed_names(), reports,
                {services_.engine.kind(), capabilities(), options_.slots, has_gateway,
                 spares_as_json(slots_.table()), std::move(demand_loads), progress().state,
                 failures_.list(), std::move(first_loads)});
}

std::vector<std::string> Adapters::capabilities() const {
  std::vector<std::string> words(placement::kCommonCapabilities.begin(),
                                 placement::kCommonCapabilities.end());
  words.emplace_back(has_frontend() ? placement::kCanShare : placement::kCanCarry);
  if (options_.naming == Naming::kVersioned) words.emplace_back(placement::kCanHoldVersions);
  if (progress_) words.emplace_back(placement::kCanJudgeProgress);
  if (sheds_load_) words.emplace_back(placement::kCanShedLoad);
  if (sheds_load_) words.emplace_back(placement::kCanRecall);
  return words;
}

bool Adapters::is_base_name(const std::string& name) const {
  const std::vector<std::string>& served = services_.engine.base_names();
  return name == options_.base_model || std::ranges::find(served, name) != served.end();
}

// In vLLM, an adapter hides a served name that it shares.
std::string Adapters::base_name_for(const std::string& name) const {
  const std::string* chosen = nullptr;
  for (const std::string& served : services_.engine.base_names()) {
    if ((chosen == nullptr || served == name) && !slots_.table().find(served)) chosen = &served;
  }
  return chosen == nullptr ? name : *chosen;
}

}  // namespace dynamod::agent
