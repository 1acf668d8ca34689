// Reads what routing needs to know of a request's prompt, without a tokenizer.
#pragma once

#include <string_view>

#include "protocol/engines/route_rules.h"
#include "protocol/inference/request_body.h"
#include "protocol/placement/prompt.h"

namespace dynamod::inference {

// `facts` are what scan_request() found in a body that still exists. Takes linear time and bounded
// memory. Blanks, the engine's `omissions`, and short keys, `type`s and `cache_control`s do not
// count. Media count as kMediaBytes each. A recording has only a size, and a route that runs no
// model has no prompt.
[[nodiscard]] placement::Prompt read_prompt(const Route& route, const RequestFacts& facts,
                                            std::string_view session, engines::Omissions omissions);

// Whether the answer's first bytes come with the model's first token.
[[nodiscard]] bool streams_first_token(const Route& route, const RequestFacts& facts);

}  // namespace dynamod::inference
