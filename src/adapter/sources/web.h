// What the sources over HTTP share: redirects with the caller's secrets kept from strangers, ranges
// that are checked, and errors by status.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "adapter/sources/source.h"
#include "base/text/url.h"
#include "http/transport.h"

namespace dynamod::adapter {

// A page of S3 with 1,000 of the longest keys. Parsed, an answer takes several times its size.
inline constexpr std::size_t kTextAnswerMax = std::size_t{4} << 20;
inline constexpr std::size_t kErrorTextMax = std::size_t{16} << 10;

struct WebRequest {
  std::string method = "GET";
  Url url = {};
  http::Headers headers = {};  // go to every host of a chain of redirects
  http::Headers secret = {};   // go to the first host alone
  std::string body = {};
  enum class Redirects : std::uint8_t { kFollow, kAnswer } redirects = Redirects::kFollow;
  std::function<bool(const Url&)> omits_range = {};  // These hops get no Range header.
};

struct WebAnswer {
  http::Response response;
  Url url;              // that answered
  http::Headers first;  // of the first answer, when it was a redirect
};

// `url` as a Location header in the answer of `base` means it. Error kInvalid.
[[nodiscard]] Result<Url> resolve_location(const Url& base, std::string_view location);

class Web {
 public:
  // `transport` outlives it.
  explicit Web(http::Transport& transport) : transport_(transport) {}

  // Any status but a redirect. Errors: those of the transport, with the host named; kBadRequest
  // for redirects without an end, and from https to http. The body of an error response has none
  // of the request's secrets.
  [[nodiscard]] Async<WebAnswer> send(WebRequest request);
  // The body of a 200; `error_of` says what another answer means.
  using ErrorOf = std::function<Error(int status, const http::Headers& headers, std::string body)>;
  [[nodiscard]] Async<std::string> text(WebRequest request, ErrorOf error_of);

 private:
  http::Transport& transport_;
};

// "bytes=0-9"
[[nodiscard]] std::string range_header(ByteRange range);
// Whether `response` gives exactly `range` of `file`: 206 with a fitting Content-Range, or 200 with
// all of it. kConflict when the file is another now.
[[nodiscard]] Result<> check_range(const http::Response& response, const SourceFile& file,
                                   ByteRange range);
// What the whole file is by the answer to a request of its first byte, with the digest that it
// tells; no name and locator.
[[nodiscard]] Result<SourceFile> describe_file(const http::Response& response);
// A strong ETag without its quotes, else Last-Modified with any weak one; "" when there is neither.
[[nodiscard]] std::string version_of(const http::Headers& headers);

// Of a server's address or answer. To the callers of a source kInvalid blames the adapter, and
// kTooLarge the cache: those become kBadRequest.
[[nodiscard]] std::unexpected<Error> server_fault(Error error, std::string_view where);

// By status alone: kUnauthorized, kForbidden, kNotFound, kRateLimited (with RateLimit or
// Retry-After), kUnavailable for 5xx but 501, kBadRequest else.
[[nodiscard]] Error status_error(int status, const http::Headers& headers, std::string message);

}  // namespace dynamod::adapter
