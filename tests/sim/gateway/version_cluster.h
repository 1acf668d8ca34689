// The fixture of the workloads about versions: a cluster with spare slots and large caches, steady
// probes, and the operations of users that take several steps.
#pragma once

#include <functional>
#include <string>

#include "kinds/model/assessment.h"
#include "sim/gateway/cluster.h"
#include "sim/gateway/probes.h"

namespace dynamod::sim {

// The operator's 30 s, and the time until a probe has shown a change.
inline constexpr Duration kReportLimit = std::chrono::seconds(35);
inline constexpr const char* kWrongSecret = "wrong";

[[nodiscard]] bool is_degraded(const kinds::DynamoModel& model);
// According to its spec.
[[nodiscard]] bool wants_no_copy(const kinds::DynamoModel& model);

class VersionTest : public ClusterTest {
 protected:
  explicit VersionTest(bool is_strict = true, placement::Slots slots = {.host = 16, .batch = 8},
                       Fleet fleet = Fleet::kPlain);

  // A failure also prints the models.
  void TearDown() override;

  [[nodiscard]] SteadyTime now() const { return environment.loop.now(); }

  [[nodiscard]] bool is_intact() const { return environment.violations().empty(); }

  // False at the limit, or after a violation.
  [[nodiscard]] bool eventually(const std::function<bool()>& is_done, Duration limit);

  // Creates the model, and waits for its first answer. Returns the weights.
  std::string serve(const std::string& name, const kinds::Placement& placement);
  void set_secret(const std::string& name, const std::string& secret);
  // As `rollout undo` does it. Returns the revision, unless the command refuses.
  Result<kinds::PastSource> undo(const std::string& name);
  // Replaces each worker in turn, gracefully.
  void replace_workers();
  // Starts another one, which must wait for the lease.
  void kill_operator();

  // Whether the status is current and healthy, and the latest answer has these weights.
  [[nodiscard]] bool is_ready_with(const std::string& name, const std::string& weights) const;
  // No probe since then has failed, and one was answered. With `weights`, no others answered.
  void expect_served(const std::string& name, SteadyTime since, const std::string& weights = "");

  Probes probes;
};

}  // namespace dynamod::sim
