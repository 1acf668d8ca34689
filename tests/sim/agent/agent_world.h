// An agent that is restarted whenever it is killed, the operator's calls to it, and what those
// calls allow the engine to hold in the end.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "agent/adapters.h"
#include "sim/agent/sim_process.h"

namespace dynamod::sim {

class AgentWorld {
 public:
  explicit AgentWorld(std::uint64_t seed);
  ~AgentWorld();

  // Each starts a call and returns at once. Nothing is sent while the name has a call in flight.
  void load(const std::string& name, const std::string& digest, bool probe = false);
  void unload(const std::string& name);

  void run_for(Duration duration);
  // Until the agent is ready and no call is in flight.
  void finish_calls();
  void restart_engine(Duration downtime);
  void kill_agent();

  // Ends all faults, lets the agent settle, and checks the invariants. Returns the violations,
  // followed by the last events; "" if there are none.
  [[nodiscard]] std::string check();

  [[nodiscard]] std::size_t kills() const { return kills_; }

  AgentMachine machine;
  // An agent that starts together with its engine leaves the loading to the operator.
  bool may_forget = false;

 private:
  struct Process;

  void start_agent();
  Async<> call(std::string name, std::string digest, bool probe);
  void check_list();

  Log log_;
  Faults faults_;
  std::unique_ptr<Process> process_;
  std::set<std::string> calling_;
  // By name: the digests that the engine may end up with; "" for none.
  std::map<std::string, std::set<std::string>> allowed_;
  std::size_t kills_ = 0;
  bool engine_restarted_ = false;
};

}  // namespace dynamod::sim
