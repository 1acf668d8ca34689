// The text of a request's head, as the pooled transport sends it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "http/message.h"

namespace dynamod::http {

// The length of the body: its size(), or else the Content-Length header. Nothing means chunks.
[[nodiscard]] std::optional<std::uint64_t> body_length(const Request& request);

// Appends the request line, the headers and the empty line. `address` is the Host unless the
// request has one. Headers about the connection and the framing are replaced by ours. Error
// kInvalid for a character that would end a line or a field.
[[nodiscard]] Result<> append_request_head(std::string& out, const Request& request,
                                           std::string_view address);

}  // namespace dynamod::http
