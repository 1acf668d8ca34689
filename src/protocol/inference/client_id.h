// Tells the programs that share a tenant apart, so that overload refuses only those that give up.
#pragma once

#include <cstdint>
#include <string_view>

#include "http/message.h"

namespace dynamod::inference {

// Returns a hash of the caller's IP address, its User-Agent, the timeout that its SDK states, the
// path, the model and whether it streams. It covers no credential, and proves nothing about a
// caller.
[[nodiscard]] std::uint64_t identify_client(const http::Request& request, std::string_view model,
                                            bool is_stream);

}  // namespace dynamod::inference
