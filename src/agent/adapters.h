// The adapters of one engine: what callers ask for is done one at a time for each name, in the
// order it came, whether or not they wait for it. A replacement is fetched and verified before the
// old adapter is touched, and when the engine refuses it the old one is put back.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "adapter/store.h"
#include "agent/answers.h"
#include "agent/engine/engine.h"
#include "agent/journal_file.h"
#include "base/context.h"
#include "base/system/faults.h"

namespace dynamod::agent {

struct AdaptersOptions {
  std::string base_model;  // no adapter may have its name; "" when it is not known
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
  ~Adapters();

  // Reads the journal and begins to follow the engine; ready() once that answers.
  [[nodiscard]] Async<> start();

  Task<> stop() { return tasks_.stop(); }

  enum class Wait : std::uint8_t { kForTheEnd, kNot };

  // Cancelling leaves the work running.
  [[nodiscard]] Task<Reply> load(worker::LoadRequest wanted, Wait wait);
  [[nodiscard]] Task<Reply> unload(std::string name);
  [[nodiscard]] Reply list() const;

  [[nodiscard]] Readiness readiness() const { return readiness_; }

 private:
  // Of an adapter that is not simply there.
  struct Shown {
    worker::AdapterState state = worker::AdapterState::kWaiting;
    std::string uri;
    std::string message;
    std::shared_ptr<adapter::Watch> watch;
    SteadyTime first_look{};  // when `first_bytes` were there
    std::uint64_t first_bytes = 0;
    std::uint64_t bytes_per_second = 0;
  };

  struct Work {
    enum class Kind : std::uint8_t { kLoad, kUnload, kRestore };

    Kind kind = Kind::kLoad;
    std::string name;
    std::string uri;
    bool probe = false;
    std::optional<Reply> reply;
    Broadcast done;
  };

  using WorkPtr = std::shared_ptr<Work>;

  // What the engine had against a content, until when that is not tried again over an adapter that
  // works; and what has no effect, not at all.
  struct Rejected {
    std::string digest;
    Refusal refusal;
    SteadyTime until{};
  };

  // Lanes: adapters.cc
  Task<Reply> ask(WorkPtr work, Wait wait);
  Async<> run_lane(std::string name);

  // What a lane does: adapter_change.cc
  Task<Reply> load_now(WorkPtr work);
  Task<Reply> unload_now(std::string name);
  Task<Reply> restore_now(std::string name);
  Task<Reply> swap(WorkPtr work, adapter::Fetched fetched, std::optional<Version> late);
  Task<Reply> keep(WorkPtr work);
  Task<Reply> put_back(std::string name, std::optional<Version> old, Refusal refusal);
  Async<> give(std::string name, std::string folder);
  Async<> give_again(std::string name, Version version);
  [[nodiscard]] std::optional<Refusal> refuse_name(const std::string& name) const;
  Reply fail_load(const std::string& name, Refusal refusal);
  void reject(const std::string& name, const std::string& digest, const Refusal& refusal);
  [[nodiscard]] std::optional<Refusal> rejection(const Work& work, const std::string& digest) const;
  void part_from(const std::string& digest, Duration at_least = Duration::zero());
  Async<> update_holds();

  // Asking the engine for an effect: adapter_proof.cc
  Async<bool> has_effect(std::string name);
  Task<std::optional<Refusal>> prove(std::string name);

  // Following the engine: engine_watch.cc
  Async<> watch_engine();
  void measure_speed();
  Task<> look_at_engine();
  void set_readiness(Readiness now, const std::string& message);
  Async<> adopt();
  Async<> find_lost();
  Async<> find_strays(std::vector<engine::HeldAdapter> held);
  [[nodiscard]] std::optional<Version> identify(const engine::HeldAdapter& adapter) const;

  [[nodiscard]] std::string folder_of(const Version& version) const;

  Services services_;
  AdaptersOptions options_;
  JournalFile file_;
  Journal journal_;
  std::set<std::string> parting_;                // an unload without an answer: it may still happen
  std::map<std::string, SteadyTime> lingering_;  // digests that the engine may read until then
  std::set<std::string> lost_;                   // held by the journal, and no longer by the engine
  std::map<std::string, Shown> shown_;
  std::map<std::string, Rejected> rejected_;
  std::map<std::string, std::deque<WorkPtr>> lanes_;  // the first runs
  std::uint64_t changes_ = 0;                         // of lanes that ended
  Readiness readiness_ = Readiness::kStarting;
  bool adopted_ = false;
  std::size_t fetching_ = 0;
  bool releasing_ = false;
  Broadcast released_;
  GaugeMetric ready_metric_;
  GaugeMetric held_metric_;
  TaskGroup tasks_;
};

}  // namespace dynamod::agent
