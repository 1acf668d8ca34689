// The wait of `add` and `apply` for a set of models in one namespace: when it ends for each, and
// its progress for a terminal and for a log. add_progress.h has the rules for one model. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "ui/overview/add_progress.h"
#include "ui/view/view.h"

namespace dynamod::overview {

struct AwaitedModel {
  enum class State : std::uint8_t { kWaiting, kReady, kFailed, kDeleted };

  std::string name = {};
  std::string uid = {};
  State state = State::kWaiting;
  view::Model last = {};  // It is the row that decided the state, or else the latest one.
  // Each line names an unready pod that the model needs, and the cause. There are at most a few.
  std::vector<std::string> obstacles = {};
};

// Returns why a model is not ready, as a sentence and then indented lines of details. It is ""
// before the model has been seen.
[[nodiscard]] std::string cause_text(const AwaitedModel& model);

class ModelSetWait {
 public:
  ModelSetWait(std::string ns, std::vector<AwaitedModel> models);

  // `view` is connected. A model that has left kWaiting does not change again.
  void take(const view::View& view, SteadyTime now);

  [[nodiscard]] bool has_ended() const;

  [[nodiscard]] const std::vector<AwaitedModel>& models() const { return models_; }

  // Returns the present state for a terminal, in at most `rows` lines.
  [[nodiscard]] std::string screen(std::size_t rows, std::size_t columns) const;
  // Returns a line for each step since the last call. With many models, a step is a tenth of them.
  [[nodiscard]] std::string new_lines();

 private:
  [[nodiscard]] std::string headline() const;
  [[nodiscard]] std::set<std::string> obstacles() const;

  std::string ns_;
  std::vector<AwaitedModel> models_;
  std::map<std::string, AddJudge> judges_;
  std::map<std::string, ProgressSteps> steps_;
  std::set<std::string> logged_;
};

}  // namespace dynamod::overview
