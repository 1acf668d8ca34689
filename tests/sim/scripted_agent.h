// Adds the agent's routes for placement to a fake worker, so that tests of the operator can script
// and count them.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/document/json.h"
#include "base/system/clock.h"
#include "http/handler.h"
#include "protocol/placement/retention.h"

namespace dynamod::sim {

// Shared by the agents of a test.
struct AgentScript {
  bool has_gateway = true;
  bool holds_versions = true;
  std::int64_t host_slots = 0;
  Duration resolve_time = std::chrono::milliseconds(50);
  std::set<std::string> missing_uris = {};
  std::string revision = "r1";
  // With this flag, loads are checked against the rest. Every source has the same content.
  bool enforces_terms = false;
  std::string digest = "sha256:" + std::string(64, '1');
  bool is_signed = true;
  bool engine_refuses = false;
};

class ScriptedAgent final : public http::Handler {
 public:
  // All outlive the agent. `worker` answers /v1/loras as an agent.
  ScriptedAgent(Clock& clock, const AgentScript& script, http::Handler& worker)
      : clock_(clock), script_(script), worker_(worker) {}

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

  std::size_t resolves = 0;
  std::size_t resolves_at_once_max = 0;
  std::size_t revocation_calls = 0;  // those that have a UID
  std::set<std::string> revoked;
  std::map<std::string, placement::NamedDigests> named;  // by model UID
  std::vector<std::string> fleet_pods;
  placement::RetentionAnswer next_retention_answer;
  std::set<std::string> demand_copies;        // model UIDs; a revocation removes them
  std::map<std::string, json::object> loads;  // the last body of POST /v1/loras, by name

  // What an agent that enforces terms reports.
  struct Copy {
    std::string uri;
    std::string revision;
    std::string digest;
    std::string integrity;
  };

  std::map<std::string, Copy> copies;  // by name
  std::size_t load_calls = 0;
  bool is_replacing = false;

 private:
  Async<http::Response> resolve(json::value body);
  Async<http::Response> load_under_terms(json::value body, http::Request request);
  Async<http::Response> list(http::Request request);

  Clock& clock_;
  const AgentScript& script_;
  http::Handler& worker_;
  std::size_t resolving_ = 0;
};

}  // namespace dynamod::sim
