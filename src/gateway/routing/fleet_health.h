// Derives the health of a base model's workers from the results of attempts. Each worker has a
// breaker for all its requests, one for its loads, and one for each model that has failed on it. A
// worker is ejected while the first of these is not closed. Only workers with recent failures have
// breakers, so a healthy fleet costs next to nothing.
//
// A worker is blamed only if another one does better, so a base model's only worker is never
// reported for its errors, and neither is a slow engine that still answers. No second worker can
// test a stream that has begun. Without API keys, one client can therefore get a quiet worker
// ejected by breaking three streams for several adapters there. The worker returns at its next
// trial.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/routing/attempt_result.h"
#include "gateway/routing/breaker.h"
#include "gateway/routing/candidate.h"
#include "protocol/placement/version.h"

namespace dynamod::gateway {

// This many faults in a row open a breaker. Faults with a single adapter exclude the worker only
// for that version; an ejection needs faults with several adapters or with the base model. For
// loads one fault is enough, because they are slow to fail.
inline constexpr std::uint64_t kFaultsUntilExcluded = 3;
inline constexpr Duration kBusyAvoidedFor = std::chrono::seconds(1);
// A shorter wait does not show that a load is slow: the request came with little of its hold left.
inline constexpr Duration kSlowLoadMin = std::chrono::seconds(2);
// Each worker tracks this many failing models. Further ones count only towards its ejection.
inline constexpr std::size_t kFailingModelsMax = 256;

// Identifies a tenant by the hash of its name. It is 0 without API keys, and then failures affect
// the routing of all requests without waiting for a second tenant to confirm them.
using TenantKey = std::uint64_t;

// Identifies a request's adapter, version and tenant by their hashes.
struct ModelKey {
  std::uint64_t adapter = 0;  // both are 0 for the base model
  std::uint64_t version = 0;
  TenantKey tenant = 0;
};

[[nodiscard]] ModelKey model_key(const placement::Version& version, TenantKey tenant = 0);

// Describes one attempt on a worker. Pass the same Visit to begin(), end() and judge().
struct Visit {
  WorkerId worker = 0;
  ModelKey model = {};
  bool needs_load = false;
  bool is_trial = false;  // it began while one of its breakers was not closed
  SteadyTime began_at = {};
};

// A failed attempt is the worker's fault if another worker has answered the same request. Without
// that proof, a bad request could get healthy workers ejected. After a failed load, the other
// worker must have needed a load too. Slow loads and interrupted answers can open a breaker without
// this proof, in FleetHealth::end().
enum class Verdict : std::uint8_t { kUnproven, kWorkersFault };

// With kAfterFailure, a retry avoids workers whose last attempt failed, and treats an open breaker
// as excluding its worker even if a trial is due.
enum class Caution : std::uint8_t { kNormal, kAfterFailure };

enum class SickReason : std::uint8_t {
  kUnreachable,
  kNotReady,
  kStalled,
  kSuspect,
  kErrors,
  kModelErrors,
  kLoadErrors,
  kDenied,
};

// The `reason` label; docs/reference/metrics.md explains each.
[[nodiscard]] std::string_view to_string(SickReason reason);

struct Sickness {
  SickReason reason = SickReason::kErrors;
  // With kModelErrors, it names one failing adapter, or is "" for the base model.
  std::string adapter = {};

  friend bool operator==(const Sickness&, const Sickness&) = default;
};

// Each attempt calls begin(), end(), and after some failures judge(). A verdict needs another
// worker's answer, which may take minutes. A failing worker looks idle and would attract all
// requests meanwhile, so after repeated failures it is avoided while its verdicts are pending.
class FleetHealth {
 public:
  // Sets Candidate::health for the workers with recent trouble, and leaves the others unchanged.
  // `workers` must be indexed by WorkerId.
  void assess(ModelKey model, Caution caution, SteadyTime now, std::span<Candidate> workers) const;
  [[nodiscard]] std::optional<Sickness> sickness(WorkerId id, SteadyTime now) const;

  // Returns true if some worker has faults or pending verdicts, overall or for this version.
  [[nodiscard]] bool has_doubts(const placement::Version& version) const;

  // Sets visit.is_trial and visit.began_at.
  void begin(Visit& visit, SteadyTime now);
  // Records an attempt's result. If needs_verdict(result), judge() must follow. Neither ejects a
  // worker while `ejected_max` are ejected. `adapter` is the name that sickness() reports.
  void end(const Visit& visit, AttemptResult result, std::string_view adapter,
           std::size_t ejected_max, SteadyTime now);
  void judge(const Visit& visit, AttemptResult result, Verdict verdict, std::size_t ejected_max,
             SteadyTime now);

  // Records that the worker has completed a load for a request.
  void note_load(WorkerId id, SteadyTime now) { last_of(id).loaded_at = now; }

  // Records whether the worker's agent suspects that its engine has stalled. The first answer to an
  // attempt that began before the suspicion also clears it, because the agent's report may lag.
  void set_suspect(WorkerId id, bool is_suspect, SteadyTime now);

  void forget(WorkerId id);

  // Drops stale history, and ends the ejections beyond `ejected_max`.
  void expire(std::size_t ejected_max, SteadyTime now);

 private:
  // Tracks whose requests have failed. Until a second tenant or a verdict confirms that the worker
  // is at fault, the failures steer only that tenant's requests.
  struct Witnesses {
    void add(TenantKey tenant);

    [[nodiscard]] bool concern(TenantKey tenant) const { return are_confirmed || tenant == first; }

    TenantKey first = 0;
    bool are_confirmed = false;
  };

  struct FailingModel {
    std::string adapter;
    Breaker breaker = {};
    Witnesses witnesses = {};
  };

  // Tracks whether a series of failures is wide: it concerns several adapters, or the base model.
  struct Spread {
    void add(ModelKey model);

    std::uint64_t first_adapter = 0;
    bool is_wide = false;
    Witnesses witnesses = {};
  };

  // A slow load or an interrupted answer gets no verdict from a retry. These times show instead
  // whether other workers did better in the same period.
  struct LastResults {
    SteadyTime answered_at = SteadyTime::min();
    SteadyTime loaded_at = SteadyTime::min();
    SteadyTime interrupted_at = SteadyTime::min();
  };

  // The adapters' answers that broke off since the worker's last whole answer.
  struct Interruptions {
    std::uint64_t count = 0;
    Spread spread = {};
    SteadyTime since = {};
  };

  struct Trouble {
    // Applies the event to each breaker that the visit depends on.
    void apply(const Visit& visit, Breaker::Event event, SteadyTime now);
    // Both return the model's breaker, or null if it has none. Call track() only to record a
    // failure: it adds the breaker if there is room.
    [[nodiscard]] Breaker* find(ModelKey model);
    [[nodiscard]] Breaker* track(ModelKey model, std::string_view adapter);

    Breaker requests;
    Spread failures;  // Covers every failure of `requests`, proven or not.
    Spread faults;    // Covers those that a verdict has blamed on the worker.
    Interruptions interruptions;
    Breaker loads;
    std::map<std::uint64_t, FailingModel> models;  // The key is ModelKey::version.
    SteadyTime busy_until = SteadyTime::min();
    // A worker that cannot be ejected, because too many are, is avoided for loads until then.
    SteadyTime no_loads_until = SteadyTime::min();
    SteadyTime suspect_since = {};
    bool is_suspect = false;
    bool has_answered_as_suspect = false;
  };

  [[nodiscard]] LastResults& last_of(WorkerId id);
  void on_still_loading(const Visit& visit, SteadyTime now);
  void on_interrupted(const Visit& visit, std::string_view adapter, std::size_t ejected_max,
                      SteadyTime now);
  [[nodiscard]] std::size_t ejected() const;
  // Counts the workers whose breaker for `model` is not closed.
  [[nodiscard]] std::size_t excluded(ModelKey model) const;

  std::vector<LastResults> last_;  // The index is a WorkerId.
  std::map<WorkerId, Trouble> workers_;
};

}  // namespace dynamod::gateway
