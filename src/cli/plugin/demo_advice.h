// What to tell a user who has tried a canary on a demo that cannot run one.
#pragma once

#include <string>
#include <string_view>

#include "cli/plugin/session.h"

namespace dynamod::plugin {

// Returns the commands that start a demo with canaries, below a sentence and without a final
// newline. It is "" unless the session reaches a demo whose workers cannot run the model's canary.
[[nodiscard]] std::string demo_canary_advice(Session& session, const kinds::DynamoModel& model);
// The same for the reason of a model's condition CanaryReady.
[[nodiscard]] std::string demo_canary_advice(Session& session, std::string_view reason);

}  // namespace dynamod::plugin
