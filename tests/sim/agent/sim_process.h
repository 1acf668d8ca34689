// The engine and the disk as one agent process sees them. Each effect takes some virtual time, may
// fail, and has a point before and after it at which the process can be killed.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "agent/engine/engine.h"
#include "agent/storage.h"
#include "testing/sim_loop.h"

namespace dynamod::sim {

// What outlives an agent process. An adapter's digest is the last part of its URI's path, and says
// how it behaves: "missing" is not at its source, "bigrank" fails verification, the engine refuses
// "broken", and "idle" has no effect.
struct AgentMachine {
  explicit AgentMachine(std::uint64_t seed) : loop(seed) {}

  [[nodiscard]] bool chance(double probability);
  void note(const std::string& line);

  testing::SimLoop loop;
  std::vector<std::string> lines;       // what happened, for a failure's report
  std::vector<std::string> violations;  // of invariants

  std::map<std::string, std::string> engine;  // adapter name to digest
  SteadyTime engine_up_at{};
  bool engine_names_folders = true;
  double lost_answers = 0;  // the probability that a load or unload ends without an answer

  std::set<std::string> holds;  // a released adapter is evicted at once
  std::string journal;
  std::string demand_names;
  double disk_errors = 0;
  std::size_t journal_bytes_written = 0;

  std::size_t kill_countdown = 0;  // the process dies at that many kill points from now; 0: never
};

class SimProcess final : public engine::Engine, public agent::Storage {
 public:
  explicit SimProcess(AgentMachine& machine) : machine_(machine) {}

  // From now on it has no effect.
  void kill() { dead_ = true; }

  [[nodiscard]] bool dead() const { return dead_; }

  [[nodiscard]] std::string_view kind() const override { return "simulated"; }

  Async<> load(std::string name, std::string folder) override;
  Async<> unload(std::string name) override;
  Async<std::vector<engine::HeldAdapter>> list() override;
  Async<engine::NextToken> next_token(std::string adapter) override;
  Task<engine::EngineHealth> health() override;

  Async<adapter::Fetched> fetch(std::string uri, adapter::Pin pin,
                                std::shared_ptr<adapter::Watch> watch) override;
  Async<adapter::Resolved> resolve(std::string uri, adapter::Pin pin) override;
  Async<bool> is_intact(std::string digest) override;
  Async<std::set<std::string>> holds() override;
  Async<> hold_only(std::set<std::string> digests) override;
  Async<> keep_alive() override;
  [[nodiscard]] std::string folder_of(const std::string& digest) const override;
  [[nodiscard]] std::string digest_of(std::string_view folder) const override;
  Async<std::string> read_journal() override;
  Async<> replace_journal(std::string text) override;
  Async<> append_journal(std::string text) override;
  Async<std::string> read_demand_names() override;
  Async<> write_demand_names(std::string text) override;

 private:
  Task<> pause();
  Task<> kill_point();
  Async<> change_engine(std::string name, std::string digest);
  [[nodiscard]] Result<> check_engine() const;
  [[nodiscard]] Result<> check_disk();

  AgentMachine& machine_;
  std::set<std::string> changing_;  // names with an engine call in flight
  bool dead_ = false;
};

}  // namespace dynamod::sim
