// Reads what routing needs to know of a request's prompt, without a tokenizer.
#pragma once

#include "http/message.h"
#include "protocol/inference/request_body.h"
#include "protocol/placement/prompt.h"

namespace dynamod::inference {

// `facts` are what scan_request() found in a body that still exists. Takes linear time and bounded
// memory. Only values count: keys, blanks, `type` and `cache_control` do not reach the model. The
// prompt is empty for a form, and for a route that does not run the model.
[[nodiscard]] placement::Prompt read_prompt(const Route& route, const http::Headers& headers,
                                            const RequestFacts& facts);

// Whether the answer's first bytes come with the model's first token.
[[nodiscard]] bool streams_first_token(const Route& route, const RequestFacts& facts);

}  // namespace dynamod::inference
