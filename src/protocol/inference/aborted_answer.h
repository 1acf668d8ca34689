// Recognizes an answer that its engine has aborted, as it does when it is stopped or put to sleep.
// Such an answer has the status 200, and differs from a whole one in a single member. That member
// counts only in its own place, so no generated text or tool call can imitate it.
// All functions accept any bytes.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "protocol/inference/model_rewriter.h"
#include "protocol/inference/routes.h"

namespace dynamod::inference {

// Returns whether this `finish_reason` means an abort.
[[nodiscard]] bool is_abort_reason(std::string_view word);

// Returns whether the operation's answers report an abort in `finish_reason`.
[[nodiscard]] bool has_finish_reason(Operation operation);

// `body` is a whole JSON answer, or the start of a stream.
[[nodiscard]] bool is_aborted(Operation operation, AnswerFormat format, std::string_view body);

// Returns where the first event that reports an abort begins, if there is one.
[[nodiscard]] std::optional<std::size_t> find_abort_event(Operation operation,
                                                          std::string_view events);

}  // namespace dynamod::inference
