// Sends one prompt to a model and passes on the answer as it arrives.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/system/clock.h"
#include "http/transport.h"
#include "ui/model_routes.h"

namespace dynamod::ui {

struct ChatTurn {
  std::string prompt = {};
  std::string answer = {};
};

struct Question {
  std::string prompt = {};
  std::int32_t max_tokens = 256;
  double temperature = 0;  // greedy, so that a difference between answers comes from the weights
  // Limits the wait for the first piece, and for each further one.
  Duration silence_limit = std::chrono::minutes(5);
  std::string api_key = {};  // "" for none
  std::string version = {};  // "stable" or "canary"; "" lets the gateway choose
  std::string session = {};  // the gateway keeps the requests of one session on one version
  std::string system = {};   // "" sends no system message
  std::vector<ChatTurn> history = {};
};

// No model has a context that would take a longer answer as history.
inline constexpr std::size_t kAnswerTextBytesMax = std::size_t{4} << 20;

struct Answer {
  std::string finish_reason = {};
  // These come from a gateway's response headers, and are safe for a terminal. Each is "" if it
  // sent none.
  std::string worker = {};
  std::string digest = {};
  std::string load = {};     // hit, disk or fetch
  std::string version = {};  // stable or canary
  std::string text = {};     // It is not escaped, and is cut after kAnswerTextBytesMax.
};

// One short line that names the weights that answered, and says whether they were already loaded.
// It is "" without a gateway, and for a base model.
[[nodiscard]] std::string origin_text(const Answer& answer);

// Receives each piece of the answer, escaped for a terminal. An error ends the answer.
using AnswerSink = std::function<Result<>(const std::string& text)>;

// Tries the peers in order until one knows the model. A request that may have reached a model is
// never sent again. Error kNotFound if no peer knows the model, kUnavailable if the last one could
// not be reached or is not ready, kUnauthorized if it wants another API key. A question for the
// canary fails with kInvalid if another version answers.
[[nodiscard]] Async<Answer> ask(http::Transport& transport, Clock& clock, ModelRoutes routes,
                                Question question, AnswerSink sink);

}  // namespace dynamod::ui
