// One HTTP/1.1 request as a client over a Stream that libcurl cannot use, such as a forwarded port.
#pragma once

#include <memory>

#include "http/message.h"

namespace dynamod::http {

// It equals Transport's default.
inline constexpr std::size_t kStreamCallBodyMax = std::size_t{64} << 20;

struct StreamAnswer {
  Response response;  // its body owns the stream, unless the status is 101
  // With status 101, this is the stream from the end of the head on.
  std::unique_ptr<Stream> upgraded;
};

// The caller sets the Host header and the time limits. Errors: kInvalid for a request with line
// breaks in its head, kMayHaveArrived for an answer that is cut off, too large or not HTTP, and
// those of the stream.
[[nodiscard]] Async<StreamAnswer> call_over(std::unique_ptr<Stream> stream, Request request);

}  // namespace dynamod::http
