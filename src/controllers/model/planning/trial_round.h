// One round of a trial on any track: whom it asks, what they have answered, and which calls are
// due. Pure.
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

// The agents that answer, load on demand and are not sick, best first: those that have the model or
// have loaded it in `progress`, and then in the order in which gateways try them. At most `count`.
[[nodiscard]] std::vector<const WorkerView*> rank_workers(const ModelWorld& world,
                                                          const TrialProgress* progress,
                                                          lora::Enforcement needs,
                                                          std::size_t count);

struct TrialTally {
  std::size_t asked = 0;
  std::size_t spares = 0;  // of those
  std::int32_t loaded = 0;
  std::int32_t inherited = 0;  // an earlier process may have loaded it, and the answer is awaited
  std::size_t unknown = 0;
  std::size_t refused = 0;
  std::size_t failed = 0;
  std::size_t without_room = 0;  // refusals of workers that cannot hold one more version
  bool has_no_output = false;
  bool is_running = false;
  std::string digest = {};
  const WorkerView* holder = nullptr;        // This is the first worker that has loaded it.
  SteadyTime loaded_at = SteadyTime::min();  // The last one has loaded it at this time.
  std::optional<Failure> failure = {};       // the first, with its pod; a refusal comes last

  [[nodiscard]] bool none_can_load() const { return asked > 0 && asked == failed + refused; }
};

class TrialRound {
 public:
  // How long after its last call or failure a copy is asked for again; nothing for never.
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

  // Adds the trial to the agenda, with the calls that are due. Without a period it only stays
  // alive.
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
