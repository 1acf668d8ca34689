// The rules of idling, checked at each write to the API server. They compare the write with what
// users and clients have done, and report a breach as a violation.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/document/json.h"
#include "base/system/clock.h"
#include "sim/gateway/environment.h"
#include "testing/scripted_api.h"

namespace dynamod::sim {

// The operator cannot know of what happens this shortly before it stops the workers.
inline constexpr Duration kStopRaceTime = std::chrono::seconds(2);

class IdleRules {
 public:
  // `environment` must outlive the rules.
  explicit IdleRules(Environment& environment) : environment_(environment) {}

  void check(const testing::ScriptedApi::Write& write);

  // Call it with the stored graph after each of the user's changes.
  void note_graph(const json::value& graph);

  // Whether the operator has stopped the workers of every role, or of none.
  [[nodiscard]] bool is_idle() const { return !states_.empty() && count("Idle") == states_.size(); }

  [[nodiscard]] bool is_awake() const { return count("") == states_.size(); }

  [[nodiscard]] std::size_t stops() const { return stops_; }

  // Call it after an edit that may wake the workers without a request.
  void allow_wake() { wake_allowed_at_ = environment_.loop.now(); }

  // Set it while the operator cannot reach a running gateway.
  std::optional<SteadyTime> gateway_unreachable_since;
  // Clear these before a fault or an edit that may rightly take readiness away.
  bool graph_stays_ready = false;
  bool models_stay_ready = false;

 private:
  [[nodiscard]] std::size_t count(const std::string& state) const;
  void check_graph(const json::value& graph);
  void check_model(const json::value& model);
  void check_component(const json::value& component);
  void check_stop();
  void check_wake();

  Environment& environment_;
  json::value users_graph_;
  std::optional<Duration> idle_after_;
  std::map<std::string, std::string> states_;  // The key is a worker component's name.
  std::set<std::string> ready_models_;         // These are UIDs.
  std::size_t stops_ = 0;
  SteadyTime stopped_at_ = {};
  SteadyTime wake_allowed_at_ = {};
};

// Returns a member of the object's condition, such as "reason", or "" if there is no such
// condition.
[[nodiscard]] std::string condition_field(const json::value& object, const std::string& type,
                                          const std::string& field);

}  // namespace dynamod::sim
