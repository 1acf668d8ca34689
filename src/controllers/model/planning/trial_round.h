// Plans a trial (state/trial.h) for one reconcile. The caller selects workers with the ask methods,
// reads their answers so far from tally(), and calls finish() to add the due calls to the agenda.
// Nothing is sent from here. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "controllers/model/planning/model_plan.h"

namespace dynamod::controllers::model {

// How many workers a trial tries, one after the other, beyond those that it must ask.
inline constexpr std::size_t kTrialSparesMax = 3;

// The agents that answer and are not sick, best first: those that have the model or have loaded it
// in `progress`, and then in the order in which gateways try them. At most `count`.
[[nodiscard]] std::vector<const WorkerView*> rank_workers(const ModelWorld& world,
                                                          const TrialProgress* progress,
                                                          std::size_t count);

// Summarises the answers of the workers that a round has selected.
struct TrialTally {
  std::size_t asked = 0;
  std::size_t spares = 0;  // how many of `asked` were added by ask_spares()
  std::int32_t loaded = 0;
  std::int32_t inherited = 0;  // an earlier process may have loaded it, and the answer is awaited
  std::size_t unknown = 0;
  std::size_t refused = 0;
  std::size_t failed = 0;
  std::size_t without_room = 0;  // refusals of workers that cannot hold one more version
  bool has_no_output = false;
  bool is_running = false;
  std::string digest = {};
  const WorkerView* holder = nullptr;        // the first worker that has loaded the version
  SteadyTime loaded_at = SteadyTime::min();  // when the latest load ended
  std::optional<Failure> failure = {};       // the first failed load, or else the first refusal

  [[nodiscard]] bool none_can_load() const { return asked > 0 && asked == failed + refused; }

  [[nodiscard]] bool has_failed() const { return none_can_load() && failed > 0; }
};

class TrialRound {
 public:
  // Returns how long after its last call or failure a worker is called again, or nothing for never.
  using Period = std::function<std::optional<Duration>(const WorkerView&, const TrialCopy&)>;

  // `world` outlives the round.
  TrialRound(const ModelWorld& world, Track track, ModelVersion version, std::string name,
             SteadyTime now);

  // Asks the workers of these pods that answer.
  void ask(const std::set<Text>& pod_uids);
  // Asks further workers while all have refused, or also while all have failed. They have the role
  // of the first, because a worker of the other role cannot take its place.
  void ask_spares(bool after_failures);
  // Asks a worker that a frontend would pair with the holder. Returns the state of its copy, which
  // is kLoaded if the holder needs no partner.
  TrialCopy::State ask_partner();

  [[nodiscard]] const TrialTally& tally() const { return tally_; }

  [[nodiscard]] const TrialProgress& progress() const { return *progress_; }

  [[nodiscard]] unsigned deaths() const {
    return progress_->attempt == trial_.attempt ? progress_->deaths : 0;
  }

  // Adds the trial to the agenda, with the calls that are due. With a null `period` it plans no
  // calls, but the trial's answers are kept. Call it once.
  TrialPlan& finish(Agenda& agenda, const Period& period);

 private:
  [[nodiscard]] const TrialCopy& copy_on(const WorkerView& worker) const;
  void ask(const WorkerView& worker);

  const ModelWorld& world_;
  const TrialProgress* progress_ = nullptr;
  TrialPlan trial_;
  SteadyTime now_;
  TrialTally tally_;
  std::vector<const WorkerView*> asked_;
};

}  // namespace dynamod::controllers::model
