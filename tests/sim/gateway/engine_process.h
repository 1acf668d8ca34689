// One life of a worker's engine: the mock engine behind its inference routes. The invariants about
// slots, evictions and files are checked here, at the calls that the engine receives.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/engine/mock_engine.h"
#include "agent/mock_completions.h"
#include "base/task_group.h"
#include "sim/gateway/agent_disk.h"
#include "sim/gateway/ailing_routes.h"
#include "sim/gateway/batch_routes.h"
#include "sim/gateway/models.h"

namespace dynamod::sim {

// All outlive the workers.
struct WorkerWorld {
  Environment& environment;
  ObjectStore& store;
  const Models& models;
  // If it is set, each start of an agent calls it, and `store` and the pods' volumes are unused.
  std::function<std::unique_ptr<AgentDisk>(const std::string& pod)> open_disk = {};
};

class EngineProcess {
 public:
  // It listens at once. stop() it before it is destroyed.
  EngineProcess(WorkerWorld world, std::string pod, std::string address, const Volume& volume);

  // Breaks its connections and fails its calls.
  void kill();

  // SIGTERM for an engine of real size: it aborts its requests, and exits.
  Task<> terminate();

  Task<> stop() { return tasks_.stop(); }

  [[nodiscard]] bool is_dead() const { return is_dead_; }

  [[nodiscard]] const engine::MockEngine& mock() const { return mock_; }

  [[nodiscard]] AilingRoutes& routes() { return routes_; }

  [[nodiscard]] bool serves(const std::string& name) const {
    return mock_.held().contains(name) && !unloading_.contains(name);
  }

  // As in a real engine, a load goes on when its caller is gone.
  Async<> load(std::string name, std::string directory);
  Async<> unload(std::string name);
  // Also call it at any other time.
  void check_files() const;

 private:
  class NoOtherRoute final : public http::Handler {
    Async<http::Response> handle(http::Request /*request*/) override {
      co_return http::text_response(404, "not found");
    }
  };

  [[nodiscard]] bool has_files(const std::string& directory) const;
  Async<> crash_soon();
  Async<> unload_when_idle(std::string name);
  Async<> run_load(std::string name, std::string directory, std::shared_ptr<bool> has_ended);

  WorkerWorld world_;
  std::string pod_;
  std::string address_;
  const Volume& volume_;
  engine::MockEngine mock_;
  NoOtherRoute others_;
  agent::MockCompletions completions_;
  AilingRoutes routes_;
  std::optional<BatchRoutes> batch_;  // in place of routes_, in a cluster of real size
  std::multiset<std::string> loading_;
  std::set<std::string> unloading_;
  Broadcast changed_;
  bool is_dead_ = false;
  TaskGroup tasks_;
};

// An agent's connection to whichever engine process is current.
class EngineLink final : public engine::Engine {
 public:
  // `engines` has the current one last, and outlives the link.
  EngineLink(Environment& environment, const std::vector<std::unique_ptr<EngineProcess>>& engines)
      : environment_(environment), engines_(engines) {}

  // From now on it has no effect.
  void kill() { is_dead_ = true; }

  [[nodiscard]] std::string_view kind() const override {
    return environment_.options.has_frontend() ? "dynamo" : "mock";
  }

  [[nodiscard]] engine::Traits traits() const override {
    const bool is_dynamo = environment_.options.has_frontend();
    return {.derives_ids = is_dynamo, .has_frontend = is_dynamo};
  }

  [[nodiscard]] const std::vector<std::string>& base_names() const override { return base_names_; }

  Async<> load(std::string name, std::string folder) override;
  Async<> unload(std::string name) override;
  Async<std::vector<engine::HeldAdapter>> list() override;
  Async<engine::NextToken> next_token(std::string adapter) override;
  Task<engine::EngineHealth> health() override;

  Task<placement::DynamoInstance> find_instance(SteadyTime /*since*/) override {
    const auto sequences = static_cast<std::uint32_t>(environment_.options.sequences);
    co_return placement::DynamoInstance{.id = 1, .sequences = sequences};
  }

 private:
  Task<> travel();
  [[nodiscard]] Result<EngineProcess*> connect() const;

  Environment& environment_;
  const std::vector<std::unique_ptr<EngineProcess>>& engines_;
  std::vector<std::string> base_names_ = {kBaseModel};
  bool is_dead_ = false;
};

}  // namespace dynamod::sim
