// What has happened to one request in agents and engines, as seen from outside the code under test.
#pragma once

#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "base/system/clock.h"

namespace dynamod::sim {

struct AgentArrival {
  std::string pod;
  SteadyTime at;
  bool lacked_memory = false;  // The agent refused it without reading it.
};

// One stay in an engine.
struct EngineRun {
  std::string pod;
  SteadyTime arrived;
  std::optional<SteadyTime> begun = {};
  SteadyTime ended = SteadyTime::max();
  bool is_complete = false;
};

struct RequestHistory {
  std::vector<AgentArrival> arrivals;
  std::list<EngineRun> runs;
  std::vector<std::string> access_lines;  // from the gateways' logs
};

}  // namespace dynamod::sim
