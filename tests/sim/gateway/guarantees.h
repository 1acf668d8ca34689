// The guarantees about versions and readiness. They compare what probes get with what users and
// faults have done, and report a breach as a violation.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "sim/gateway/version_cluster.h"

namespace dynamod::sim {

// The operator's longest backoff is 5 minutes.
inline constexpr Duration kRecoveryLimit = std::chrono::minutes(6);

class GuaranteesTest : public VersionTest {
 protected:
  // What is known of one model's life, apart from its status.
  struct Record {
    bool is_serving = false;  // its latest probe was answered
    SteadyTime serving_since = {};
    bool has_served = false;
    bool may_read_source = true;       // so an overwrite may reach the clients
    std::set<std::string> unreleased;  // overwrites that may not
    std::size_t content_changes = 0;
    bool was_overwritten = false;
    // The generation whose status was seen to say ScaledToZero, and when that was first.
    std::int64_t zero_generation = 0;
    SteadyTime zero_reported = {};
    // The last time at which each held.
    SteadyTime holder_killed = SteadyTime::min();
    SteadyTime unkept = SteadyTime::min();
    SteadyTime suspended = SteadyTime::min();
    SteadyTime scaled_to_zero = SteadyTime::min();
    SteadyTime unavailable = SteadyTime::min();
    SteadyTime unusable = SteadyTime::min();
  };

  explicit GuaranteesTest(bool is_strict, Fleet fleet = Fleet::kPlain);

  Record& record(const std::string& name) { return records_[models.uid(name)]; }

  // Call before and after each action.
  void note_circumstances();
  // After an action that lets workers read the model's URI again.
  void release(const std::string& name);
  void note_kill(WorkerPod& pod);

  // Call when nothing has changed for kReportLimit and `window`.
  void check_views(const std::string& name, Duration window);
  // Call when the faults have ended. Runs until requests agree with kinds::assess(), whatever the
  // spec is. A model that has served must serve again, unless its user has prevented that.
  void check_answers(const std::string& name);
  void check_revisions(const std::string& name);
  // Runs until the revision answers, if an agent has its files.
  void check_undo(const std::string& name, const kinds::PastSource& past);
  // Whether a model without faults is as its spec asks. True if that is not known.
  [[nodiscard]] bool has_converged(const std::string& name);
  [[nodiscard]] bool has_lasting_fault(const std::string& name) const;
  [[nodiscard]] bool has_broken_spec(const std::string& name) const;

  SteadyTime gateway_killed_at = SteadyTime::min();
  SteadyTime workers_replaced_until = SteadyTime::min();

 private:
  void check_probe(const std::string& name, const Probe& probe);
  void check_silence_at_zero(const std::string& name, const Probe& probe);
  [[nodiscard]] bool was_replaced_during_first_load(const std::string& name,
                                                    const std::string& weights) const;
  [[nodiscard]] bool has_full_disk() const;
  [[nodiscard]] bool has_revoked_key(const std::string& name) const;

  std::map<std::string, Record> records_;  // by UID
};

}  // namespace dynamod::sim
