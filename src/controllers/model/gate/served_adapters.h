// Tells an update of workers which adapters its pods serve, and why a pod lacks one.
//
// It leaves out the models that must not hold an update up: those that get no loads, and those
// whose own source has been failing for kSourceLimit.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>

#include "controllers/model/placement/placer.h"
#include "controllers/model/watch/caches.h"
#include "controllers/model/workers/worker_pool.h"
#include "kinds/worker/serving_facts.h"

namespace dynamod::controllers::model {

// With this limit, one tenant's broken source cannot block the update of a fleet.
inline constexpr Duration kSourceLimit = std::chrono::minutes(5);

// Returns whether the operator sends no loads for the model, so that waiting for one is useless.
[[nodiscard]] bool gets_no_loads(const kinds::DynamoModel& model);

// Says why a worker lacks an adapter that is assigned to it. Pure.
[[nodiscard]] kinds::MissingCopy explain_missing_copy(const kinds::DynamoModelStatus& status,
                                                      std::string_view pod_name,
                                                      const WorkerContact& worker,
                                                      const AdapterView& adapter);

class ServedAdapters {
 public:
  // All outlive the object.
  struct Services {
    Clock& clock;
    const Caches& caches;
    const WorkerPool& pool;
    Placer& placer;
  };

  explicit ServedAdapters(Services services) : services_(services) {}

  // See kinds::ServingFacts::adapters. The time limits run only while it is called regularly.
  [[nodiscard]] std::optional<kinds::AdapterFacts> find(const kinds::Pods& workers);

 private:
  struct Worker;
  struct Finding;
  class SourceReads;

  struct ModelMemory {
    std::size_t holders = 0;
    SteadyTime gained_holder_at = SteadyTime::min();
    std::optional<SteadyTime> stuck_since = {};
  };

  struct GraphMemory {
    std::map<std::string, ModelMemory> models_by_uid = {};
    SteadyTime asked_at = {};
    std::set<std::string> marked_pods = {};
    SteadyTime marked_at = SteadyTime::min();
  };

  // The finding has no name if the model does not depend on these workers.
  [[nodiscard]] Finding inspect(const kinds::DynamoModel& model, std::span<const Worker> workers);
  [[nodiscard]] bool is_held_by_other_graph(const kinds::DynamoModel& model,
                                            const kube::Pod& own) const;
  void rule_out(std::span<const Worker> workers, Finding& finding) const;
  void add_findings(std::vector<Finding> findings, std::span<const Worker> workers,
                    GraphMemory& memory, kinds::AdapterFacts& facts) const;

  Services services_;
  SteadyTime created_at_ = services_.clock.now();
  std::map<std::string, GraphMemory> graphs_;
};

}  // namespace dynamod::controllers::model
