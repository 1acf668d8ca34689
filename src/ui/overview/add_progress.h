// How `kubectl dynamo add` follows a new model: when it stops waiting, and what it shows. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "kinds/model/wait.h"
#include "ui/view/view.h"

namespace dynamod::overview {

enum class AddOutcome : std::uint8_t { kWaiting, kReady, kFailed };

// Remembers since when each failure has been reported, because some may pass.
class AddJudge {
 public:
  // `view` is connected, has one namespace, and contains `model`.
  [[nodiscard]] AddOutcome judge(const view::View& view, const view::Model& model, SteadyTime now);

 private:
  kinds::ModelWait wait_;
  std::optional<SteadyTime> served_since_;  // Only failing workers have lacked it since then.
};

// Completes a sentence about a model whose outcome is kReady, such as "is ready".
[[nodiscard]] std::string_view ready_text(const view::Model& model);

// A headline and a bar for each worker, in at most `rows` lines. If they do not fit, the workers
// that need attention come first and the others are counted.
[[nodiscard]] std::string progress_bars(const view::Model& model, std::size_t rows);

// Reports the progress of a model as lines for a log.
class ProgressSteps {
 public:
  // One line for each step since the last call. With many workers, a step is a tenth of them.
  [[nodiscard]] std::string since_last(const view::Model& model);

 private:
  std::map<std::string, std::string> reported_;  // The key is the worker, or "" for the model.
};

}  // namespace dynamod::overview
