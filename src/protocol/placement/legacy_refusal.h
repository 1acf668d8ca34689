// The cause of a refusal by an agent of release 0.2.0 or older, which has no header for it. This is
// the only code that reads the text of an agent's refusal.
#pragma once

#include <string_view>

#include "protocol/placement/refusal.h"

namespace dynamod::placement {

// `code` is the error's, and `body` the whole answer.
[[nodiscard]] Refusal::Cause legacy_cause(Refusal::Kind kind, std::string_view code,
                                          std::string_view body);

}  // namespace dynamod::placement
