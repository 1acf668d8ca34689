// The kept adapters of one engine. Requests for one name run one at a time, in the order of their
// arrival, whether or not their callers wait. adapter_record.h makes the decisions and effects.h
// does the I/O; this class connects them, and polls the engine.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/fetch/file_holds.h"
#include "agent/copies/engine_slots.h"
#include "agent/copies/work_tracker.h"
#include "agent/effects.h"
#include "agent/fetch/failure_log.h"
#include "agent/fetch/fetcher.h"
#include "agent/record_views.h"
#include "base/context.h"
#include "protocol/engines/engine_version.h"
#include "protocol/placement/holdings.h"

namespace dynamod::agent {

struct AdaptersOptions {
  std::string base_model;  // no adapter may have its name; "" if it is unknown
  bool probe = false;      // of every load, whatever its request says
  placement::Slots slots = {};
  Naming naming = Naming::kUnchanged;
  // Awaited before an engine that has started counts as ready, and while it gives no version.
  std::function<Task<std::optional<engines::EngineVersion>>(bool has_started)> find_version = {};
};

struct ProgressReport {
  placement::EngineProgress state = placement::EngineProgress::kNormal;
  bool wants_restart = false;
};

class Adapters {
 public:
  // All outlive the adapters.
  struct Services : Context {
    Faults& faults;
    Storage& storage;
    engine::Engine& engine;
  };

  Adapters(Services services, AdaptersOptions options);

  // Reads the journal and starts polling the engine. Requests are refused until the engine answers.
  [[nodiscard]] Async<> start();

  Task<> stop();

  enum class Wait : std::uint8_t { kForTheEnd, kNot };

  // Cancelling leaves the work running.
  [[nodiscard]] Task<Reply> load(worker::LoadRequest wanted, Wait wait);
  [[nodiscard]] Task<Reply> unload(std::string name);
  [[nodiscard]] Reply list(json::array demand_loads, json::array first_loads = {}) const;

  [[nodiscard]] Readiness readiness() const { return readiness_; }

  // It has started and is not gone, though it may deny the agent.
  [[nodiscard]] bool is_engine_up() const { return readiness_ != Readiness::kStarting || denial_; }

  // A poll can fail while the engine still counts as ready.
  [[nodiscard]] bool has_failed_poll() const { return failed_polls_ > 0; }
  // A load waits for the engine to wake. One that does not say whether it sleeps may be frozen.
  [[nodiscard]] bool has_held_load() const;

  // When the engine last passed its health check.
  [[nodiscard]] SteadyTime healthy_at() const { return healthy_at_; }

  // Of its last health check.
  [[nodiscard]] engine::HealthCause health_cause() const { return health_cause_; }

  // From the first call on, a health check that is merely slow never makes the engine unready.
  void set_progress(ProgressReport report);

  // Requests pass an Admission. Call it before the agent serves.
  void announce_shedding() { sheds_load_ = true; }

  [[nodiscard]] ProgressReport progress() const { return progress_.value_or(ProgressReport()); }

  [[nodiscard]] bool is_stalled() const {
    return progress().state == placement::EngineProgress::kStalled;
  }

  [[nodiscard]] bool is_paused() const {
    return progress().state == placement::EngineProgress::kPaused;
  }

  [[nodiscard]] std::string_view engine_name() const { return services_.engine.kind(); }

  [[nodiscard]] std::optional<engines::EngineVersion> engine_version() const { return version_; }

  [[nodiscard]] bool has_frontend() const { return services_.engine.traits().has_frontend; }
  [[nodiscard]] placement::DynamoInstance instance() const { return instance_; }

  // As Engine::open_requests().
  [[nodiscard]] Task<std::optional<std::size_t>> engine_requests(SteadyTime since) {
    return services_.engine.open_requests(since);
  }

  // Empty until the engine has listed a base model.
  [[nodiscard]] const std::optional<placement::EngineModels>& models() const { return models_; }

  // Also called when the progress changes.
  void on_readiness_change(std::function<void()> call) { on_readiness_change_ = std::move(call); }

  // Set while the engine answers the agent with 401 or 403.
  [[nodiscard]] const std::optional<Refusal>& denial() const { return denial_; }

  // The answer of `handler` while the engine is not ready.
  [[nodiscard]] Reply unavailable(std::string_view handler,
                                  const std::optional<std::string>& name) const;
  [[nodiscard]] std::vector<std::string> capabilities() const;
  [[nodiscard]] bool is_base_name(const std::string& name) const;
  [[nodiscard]] bool knows_base_names() const { return !services_.engine.base_names().empty(); }
  // As LeaseSource::base_name_for().
  [[nodiscard]] std::string base_name_for(const std::string& name) const;

  [[nodiscard]] const AdaptersOptions& options() const { return options_; }

  [[nodiscard]] EngineSlots& slots() { return slots_; }

  [[nodiscard]] const EngineSlots& slots() const { return slots_; }

  [[nodiscard]] FileHolds& holds() { return holds_; }

  [[nodiscard]] Fetcher& fetcher() { return fetcher_; }

  [[nodiscard]] FailureLog& failures() { return failures_; }

  [[nodiscard]] WorkTracker& work() { return work_; }

  // The next poll of the engine comes early, but not more than ten times a second.
  void request_poll();
  // These also wait for the result of that poll, the second one only for `limit`.
  Task<> poll_soon();
  Task<> poll_within(Duration limit);
  // Polls a Dynamo worker that may have restarted unseen, and reads its instance ID again.
  Task<> check_for_restart();

  // A gateway is following the holdings.
  void note_gateway() { gateway_seen_at_ = services_.clock.now(); }

 private:
  struct Request {
    RecordEvent event;  // LoadRequested or UnloadRequested
    std::shared_ptr<Fetcher::Fetch> fetch = {};  // of a load
    std::optional<Reply> reply = {};
    Broadcast answered = {};
  };

  // Of a fetch, since its first measurement.
  struct Progress {
    std::shared_ptr<const Fetcher::Fetch> fetch;
    std::optional<SteadyTime> first_time = {};
    std::uint64_t first_bytes = 0;
    std::uint64_t bytes_per_second = 0;
    bool awaits_wake = false;  // the files are here, and the engine is asleep
  };

  struct Entry {
    AdapterRecord record = {};
    std::list<std::shared_ptr<Request>> requests = {};  // the first one may be running
    std::optional<Progress> progress = {};  // while it is fetching
    SteadyTime last_change{};
    bool has_task = false;  // while it has, the entry is not erased
  };

  // Requests: adapters.cc
  Task<Reply> submit(std::string name, RecordEvent event, std::optional<FetchRequest> files,
                     Wait wait);
  void start_task(const std::string& name, Entry& entry);
  Async<> run_entry(std::string name);
  Task<Reply> serve(std::string name, std::shared_ptr<Request> request);
  Task<> hold_while_asleep(std::string name, std::string digest);
  Task<> run_to_idle(std::string name);
  void apply(const std::string& name, const RecordEvent& event);
  void reindex(const std::string& name, Occupancy before, Occupancy after);
  void report_outcome(const std::string& name, const AdapterRecord& record) const;
  void count_change(Outcome outcome) const;
  void drop_unused(const std::string& name);
  void drop_expired_failures();
  [[nodiscard]] std::optional<Refusal> check_name(const std::string& name) const;
  [[nodiscard]] std::vector<std::string> listed_names() const;
  [[nodiscard]] FileHolds::Digests digests_in_use() const;

  // The engine's state: engine_watch.cc
  Async<> watch_engine();
  Async<> sweep_cache();
  Task<> poll_engine();
  Task<engine::EngineHealth> check_health();
  [[nodiscard]] bool tolerate_failed_poll(engine::HealthCause cause);
  void update_models();
  void announce_state();
  Async<> adopt();
  Async<> observe(bool at_startup);
  void set_readiness(Readiness readiness, const std::string& message);
  void set_denial(std::optional<std::string> message);
  void measure_progress();
  void warn_if_failed(const char* what, const Result<>& result) const;

  Services services_;
  AdaptersOptions options_;
  JournalFile journal_;
  FileHolds holds_;
  Fetcher fetcher_{services_.storage, holds_, [this] { return slots_.give_way(); }};
  FailureLog failures_{services_.clock};
  EngineSlots slots_;  // the engine, as the records see it
  WorkTracker work_{services_.clock, services_.storage, slots_.table().copies()};
  Effects effects_;
  std::map<std::string, Entry> entries_;
  // Derived from the records by reindex(): the names that occupy each discovery slug.
  std::map<std::string, std::set<std::string>> slugs_;
  // Likewise for each lora_id, if the engine derives its ids from names.
  std::map<std::uint32_t, std::set<std::string>> lora_ids_;
  std::size_t held_count_ = 0;
  std::size_t running_tasks_ = 0;
  std::uint64_t finished_tasks_ = 0;
  Broadcast task_finished_;
  Readiness readiness_ = Readiness::kStarting;
  std::function<void()> on_readiness_change_;
  std::optional<Refusal> denial_;
  std::optional<ProgressReport> progress_;  // empty without a ProgressMonitor
  bool sheds_load_ = false;
  std::optional<placement::EngineModels> models_;
  std::optional<engines::EngineVersion> version_;
  placement::DynamoInstance instance_;
  std::optional<SteadyTime> instance_doubted_at_;  // It is read again until a later reading comes.
  std::uint64_t failed_polls_ = 0;  // in a row
  SteadyTime healthy_at_{};
  engine::HealthCause health_cause_ = engine::HealthCause::kOther;
  std::optional<SteadyTime> asleep_at_;  // when a load last found the engine asleep
  bool has_adopted_ = false;
  std::uint64_t started_polls_ = 0;
  std::uint64_t finished_polls_ = 0;
  std::uint64_t requested_poll_ = 0;  // its number
  Broadcast polls_changed_;
  std::optional<SteadyTime> gateway_seen_at_;
  GaugeMetric ready_metric_;
  GaugeMetric held_metric_;
  TaskGroup tasks_;
};

}  // namespace dynamod::agent
