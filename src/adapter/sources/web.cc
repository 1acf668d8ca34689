// Redirects, ranges and statuses.
#include "adapter/sources/web.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/quoted_secrets.h"
#include "adapter/sources/rate_limit.h"
#include "base/text/ascii.h"
#include "base/text/hash.h"
#include "base/text/http_date.h"
#include "base/text/retry_after.h"
#include "http/client/content_length.h"

namespace dynamod::adapter {

namespace {

constexpr int kRedirectsMax = 10;
constexpr Duration kHeadLimit = std::chrono::seconds(30);

bool is_redirect(int status) {
  return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

std::optional<std::uint64_t> to_number(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return number;
}

struct ContentRange {
  ByteRange range;
  std::uint64_t total = 0;
};

// "bytes 0-9/100"
std::optional<ContentRange> parse_content_range(std::string_view text) {
  constexpr std::string_view kUnit = "bytes ";
  const auto dash = text.find('-');
  const auto slash = text.find('/');
  if (!text.starts_with(kUnit) || dash == std::string_view::npos || slash == std::string_view::npos)
    return std::nullopt;
  const auto begin = to_number(text.substr(kUnit.size(), dash - kUnit.size()));
  const auto last = to_number(text.substr(dash + 1, slash - dash - 1));
  const auto total = to_number(text.substr(slash + 1));
  if (!begin || !last || !total || *last < *begin || *last >= *total) return std::nullopt;
  return ContentRange{{*begin, *last + 1}, *total};
}

// Of the whole file, also in the answer of a part: `sha-256=:<base64>:` among others (RFC 9530).
std::string told_sha256(const http::Headers& headers) {
  constexpr std::string_view kStart = "sha-256=:";
  const std::string text = headers.get("Repr-Digest");
  const auto start = text.find(kStart);
  if (start == std::string::npos) return "";
  const std::string value = text.substr(start + kStart.size());
  const std::string digest = decode_base64(value.substr(0, value.find(':'))).value_or("");
  return digest.size() == digest_bytes(OfferedDigest::Kind::kSha256) ? to_hex(digest) : "";
}

// Of the bytes that the answer has.
OfferedDigest told_md5(const http::Headers& headers) {
  const OfferedDigest digest{.kind = OfferedDigest::Kind::kMd5,
                             .value = decode_base64(headers.get("Content-MD5")).value_or("")};
  return digest.value.size() == digest_bytes(digest.kind) ? digest : OfferedDigest();
}

// A second longer than the header says, since that is rounded down.
std::optional<Duration> rate_limit_wait(const http::Headers& headers) {
  std::string policies;
  for (const auto& [name, value] : headers.fields()) {
    if (lower(name) == "ratelimit") policies += value + ",";
  }
  const auto reset = rate_limit_reset(policies);
  if (!reset) return std::nullopt;
  return *reset + std::chrono::seconds(1);
}

std::unexpected<Error> changed(const SourceFile& file) {
  return fail(Error::Kind::kConflict, fmt::format("{} changed while it was fetched", file.name));
}

http::Request to_request(const WebRequest& from, const Url& url, bool with_secret) {
  http::Request request{.method = from.method, .target = url.target, .headers = from.headers};
  if (with_secret) {
    for (const auto& [name, value] : from.secret.fields()) request.headers.add(name, value);
  }
  if (!from.body.empty()) request.body = http::text_body(from.body);
  return request;
}

// RFC 3986, section 5.2. `base` starts with a slash, and `relative` does not.
std::string merge_paths(std::string_view base, std::string_view relative) {
  if (relative.empty()) return std::string(base);
  std::string path(base.substr(0, base.rfind('/') + 1));
  while (!relative.empty()) {
    const std::string_view name = relative.substr(0, relative.find('/'));
    const std::string_view with_slash = relative.substr(0, name.size() + 1);
    relative.remove_prefix(with_slash.size());
    if (name == ".." && path.size() > 1) path.resize(path.rfind('/', path.size() - 2) + 1);
    if (name != ".." && name != ".") path += with_slash;
  }
  return path;
}

}  // namespace

Result<Url> resolve_location(const Url& base, std::string_view location) {
  location = location.substr(0, location.find('#'));
  if (location.starts_with("//")) return parse_url(base.scheme + ":" + std::string(location));
  const bool has_scheme = location.substr(0, location.find_first_of("/?")).ends_with(':');
  if (has_scheme) return parse_url(location);
  Url url = base;
  if (location.starts_with('/')) {
    url.target = location;  // byte for byte, like a whole URL: it may be signed
  } else if (!location.empty()) {
    const std::string_view path = location.substr(0, location.find('?'));
    url.target = merge_paths(base.target.substr(0, base.target.find('?')), path);
    url.target += location.substr(path.size());
  }
  return url;
}

Async<WebAnswer> Web::send(WebRequest request) {
  const http::SendOptions options{.head_limit = kHeadLimit,
                                  .response_bytes_max = std::numeric_limits<std::size_t>::max()};
  Url url = request.url;
  http::Headers first;
  for (int hop = 0; hop <= kRedirectsMax; ++hop) {
    const bool with_secret = url.origin() == request.url.origin();
    http::Request asked = to_request(request, url, with_secret);
    if (request.omits_range && request.omits_range(url)) asked.headers.remove("Range");
    auto sent = co_await transport_.send(url, std::move(asked), options);
    if (!sent && sent.error().kind == Error::Kind::kForbidden) {  // a guard's: it shows no target
      co_return server_fault(std::move(sent).error(), hop == 0 ? "refused" : "refused a redirect");
    }
    if (!sent) co_return server_fault(std::move(sent).error(), url.origin());
    const std::string location = sent->headers.get("Location");
    const bool follows = request.redirects == WebRequest::Redirects::kFollow;
    if (!follows || !is_redirect(sent->status) || location.empty()) {
      hide_quoted_secrets(request, *sent);
      if (hop > 0) hide_quoted_secrets({.url = url}, *sent);  // a redirect's target may be signed
      co_return WebAnswer{*std::move(sent), std::move(url), std::move(first)};
    }
    if (hop == 0) first = sent->headers;
    auto next = resolve_location(url, location);
    if (!next) co_return server_fault(std::move(next).error(), "a redirect of " + url.origin());
    if (url.scheme == "https" && next->scheme != "https") {
      co_return fail(Error::Kind::kBadRequest,
                     fmt::format("{} redirects to plain http, which is refused", url.origin()));
    }
    url = *std::move(next);
  }
  co_return fail(Error::Kind::kBadRequest, fmt::format("{} redirects more than {} times",
                                                       request.url.origin(), kRedirectsMax));
}

Async<std::string> Web::text(WebRequest request, ErrorOf error_of) {
  CO_TRY(WebAnswer answer, co_await send(std::move(request)));
  const int status = answer.response.status;
  const std::size_t limit = status == 200 ? kTextAnswerMax : kErrorTextMax;
  auto body = co_await http::read_all(std::move(answer.response.body), limit);
  if (status != 200) {
    co_return std::unexpected(
        error_of(status, answer.response.headers, std::move(body).value_or("")));
  }
  if (!body) co_return server_fault(std::move(body).error(), answer.url.origin());
  co_return body;
}

std::string range_header(ByteRange range) {
  return fmt::format("bytes={}-{}", range.begin, range.end - 1);
}

Result<> check_range(const http::Response& response, const SourceFile& file, ByteRange range) {
  const std::string version = version_of(response.headers);
  if (!file.version.empty() && !version.empty() && version != file.version) return changed(file);
  if (response.status == 200) {
    if (range.begin == 0 && range.end == file.size) return {};
    return fail(Error::Kind::kConflict,
                fmt::format("{}: the server gives no ranges, though it said so", file.name));
  }
  if (response.status == 412 || response.status == 416) return changed(file);
  const auto got = parse_content_range(response.headers.get("Content-Range"));
  if (response.status == 206 && got && got->total != file.size) return changed(file);
  if (response.status != 206 || !got || got->range.begin != range.begin ||
      got->range.end != range.end) {
    return fail(Error::Kind::kConflict,
                fmt::format("{}: the server gives another range than was asked", file.name));
  }
  return {};
}

Result<SourceFile> describe_file(const http::Response& response) {
  SourceFile file{.version = version_of(response.headers), .sha256 = told_sha256(response.headers)};
  file.written_at = parse_http_date(response.headers.get("Last-Modified"));
  file.listed_at = parse_http_date(response.headers.get("Date"));
  if (response.status == 206) {
    const auto range = parse_content_range(response.headers.get("Content-Range"));
    if (range) {
      file.size = range->total;
      return file;
    }
  }
  const auto size = http::content_length(response.headers);
  if (response.status != 200 || !size) {
    return fail(Error::Kind::kBadRequest, "the server does not say how long the file is");
  }
  file.size = *size;
  file.ranges = SourceFile::Ranges::kNo;
  file.offered = told_md5(response.headers);
  return file;
}

std::string version_of(const http::Headers& headers) {
  const std::string tag = headers.get("ETag");
  if (tag.size() > 2 && tag.starts_with('"') && tag.ends_with('"')) {
    return tag.substr(1, tag.size() - 2);
  }
  const std::string date = headers.get("Last-Modified");
  return date.empty() ? "" : date + tag;
}

std::unexpected<Error> server_fault(Error error, std::string_view where) {
  using enum Error::Kind;
  if (error.kind == kInvalid || error.kind == kTooLarge) error.kind = kBadRequest;
  return std::unexpected(std::move(error).within(where));
}

Error status_error(int status, const http::Headers& headers, std::string message) {
  using enum Error::Kind;
  Error error{kBadRequest, std::move(message)};
  if (status == 401) error.kind = kUnauthorized;
  if (status == 403) error.kind = kForbidden;
  if (status == 404 || status == 410) error.kind = kNotFound;
  if (status == 408 || (status >= 500 && status != 501)) error.kind = kUnavailable;
  if (status == 429) error.kind = kRateLimited;
  if (status == 429) error.retry_after = rate_limit_wait(headers);
  if ((status == 429 || status == 503) && !error.retry_after) {
    error.retry_after = read_retry_after(headers.get("Retry-After"), headers.get("Date"));
  }
  return error;
}

}  // namespace dynamod::adapter
