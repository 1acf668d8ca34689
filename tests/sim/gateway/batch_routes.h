// vLLM's inference routes in front of a BatchScheduler. A prompt says how long its answer is, so
// max_tokens may be exact, too high or absent. Each piece of an answer reads "[WEIGHTS TOKENS]",
// with the digest of its adapter or "base", and the number of tokens that it stands for.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "agent/engine/mock_engine.h"
#include "sim/gateway/batch_scheduler.h"
#include "sim/gateway/environment.h"

namespace dynamod::sim {

// In a prompt, the number of tokens follows. Without it the answer has one.
inline constexpr std::string_view kAnswerLengthMark = "Answer in tokens: ";

class BatchRoutes final : public http::Handler {
 public:
  // The references outlive it. `engine` has the loaded names, and counts their requests.
  BatchRoutes(Environment& environment, std::string pod, engine::MockEngine& engine)
      : environment_(environment),
        pod_(std::move(pod)),
        engine_(engine),
        scheduler_(environment.loop, environment.options.slots, environment.options.sequences) {}

  [[nodiscard]] BatchScheduler& scheduler() { return scheduler_; }

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  class Reply;

  Environment& environment_;
  std::string pod_;
  engine::MockEngine& engine_;
  BatchScheduler scheduler_;
};

// The text between the first `before` and the next `after`; "" if there is none. It stands in for
// a JSON parser, which would take most of the time with prompts of a megabyte.
[[nodiscard]] std::string_view text_between(std::string_view text, std::string_view before,
                                            char after);

}  // namespace dynamod::sim
