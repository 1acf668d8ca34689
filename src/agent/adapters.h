// The adapters of one engine. Requests for one name run one at a time, in the order of their
// arrival, whether or not their callers wait. adapter_record.h makes the decisions and effects.h
// does the I/O; this class connects them, and polls the engine.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/cache_holds.h"
#include "agent/effects.h"
#include "agent/record_views.h"
#include "base/context.h"

namespace dynamod::agent {

struct AdaptersOptions {
  std::string base_model;  // no adapter may have its name; "" if it is unknown
  bool probe = false;      // of every load, whatever its request says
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

  Task<> stop() { return tasks_.stop(); }

  enum class Wait : std::uint8_t { kForTheEnd, kNot };

  // Cancelling leaves the work running.
  [[nodiscard]] Task<Reply> load(worker::LoadRequest wanted, Wait wait);
  [[nodiscard]] Task<Reply> unload(std::string name);
  [[nodiscard]] Reply list() const;

  [[nodiscard]] Readiness readiness() const { return readiness_; }

  // Set while the engine answers the agent with 401 or 403.
  [[nodiscard]] const std::optional<Refusal>& denial() const { return denial_; }

 private:
  struct Request {
    RecordEvent event;  // LoadRequested or UnloadRequested
    std::optional<Reply> reply = {};
    Broadcast answered = {};
  };

  // Of a fetch, since its first measurement.
  struct Progress {
    std::shared_ptr<adapter::Watch> watch;
    std::optional<SteadyTime> first_time = {};
    std::uint64_t first_bytes = 0;
    std::uint64_t bytes_per_second = 0;
  };

  struct Entry {
    AdapterRecord record = {};
    std::list<std::shared_ptr<Request>> requests = {};  // the first one may be running
    std::optional<Progress> progress = {};
    SteadyTime last_change{};
    bool has_task = false;  // while it has, the entry is not erased
  };

  // Requests: adapters.cc
  Task<Reply> submit(std::string name, RecordEvent event, Wait wait);
  void start_task(const std::string& name, Entry& entry);
  Async<> run_entry(std::string name);
  Task<Reply> serve(std::string name, RecordEvent event);
  Task<> fetch(std::string name, std::string uri);
  Task<> run_to_idle(std::string name);
  void apply(const std::string& name, const RecordEvent& event);
  void reindex(const std::string& name, Occupancy before, Occupancy after);
  void report_outcome(const std::string& name, const AdapterRecord& record) const;
  void count_change(Outcome outcome) const;
  void drop_unused(const std::string& name);
  void drop_expired_failures();
  [[nodiscard]] Reply unavailable(std::string_view handler,
                                  const std::optional<std::string>& name) const;
  [[nodiscard]] std::optional<Refusal> check_name(const std::string& name) const;
  [[nodiscard]] std::vector<std::string> listed_names() const;
  [[nodiscard]] CacheHolds::Digests digests_in_use() const;

  // The engine's state: engine_watch.cc
  Async<> watch_engine();
  Task<> poll_engine();
  Async<> adopt();
  Async<> observe(bool at_startup);
  void set_readiness(Readiness readiness, const std::string& message);
  void set_denial(std::optional<std::string> message);
  void measure_progress();
  void warn_if_failed(const char* what, const Result<>& result) const;

  Services services_;
  AdaptersOptions options_;
  JournalFile journal_;
  Effects effects_;
  CacheHolds holds_;
  std::map<std::string, Entry> entries_;
  // Derived from the records by reindex(): the names that occupy each discovery slug.
  std::map<std::string, std::set<std::string>> slugs_;
  // Likewise for each lora_id, beside a Dynamo worker only: other engines number adapters themselves.
  std::map<std::uint32_t, std::set<std::string>> lora_ids_;
  std::size_t held_count_ = 0;
  std::size_t running_tasks_ = 0;
  std::uint64_t finished_tasks_ = 0;
  Broadcast task_finished_;
  Readiness readiness_ = Readiness::kStarting;
  std::optional<Refusal> denial_;
  bool has_adopted_ = false;
  GaugeMetric ready_metric_;
  GaugeMetric held_metric_;
  TaskGroup tasks_;
};

}  // namespace dynamod::agent
