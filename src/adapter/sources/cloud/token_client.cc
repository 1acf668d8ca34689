// Sends token requests and reads their responses.
#include "adapter/sources/cloud/token_client.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "adapter/sources/server_text.h"
#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "base/text/timestamp.h"
#include "base/with_timeout.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kTokenTextMax = std::size_t{64} << 10;  // tokens have a few kB
constexpr Duration kMetadataProbeLimit = std::chrono::seconds(2);
// Less than the 30 s after which a download counts as stalled.
constexpr Duration kTokenRequestLimit = std::chrono::seconds(20);
constexpr std::int64_t kLifetimeSecondsDefault = 3600;
constexpr std::int64_t kLifetimeSecondsMax = 86'400;

// Azure's metadata service sends the number as a string.
std::int64_t lifetime_seconds(const json::object& response, WallTime now) {
  using std::chrono::floor;
  using std::chrono::seconds;
  if (const auto end = parse_time(text_in(response, "expireTime"))) {
    return (floor<seconds>(*end) - floor<seconds>(now)).count();
  }
  std::int64_t count = integer_in(response, "expires_in", kLifetimeSecondsDefault);
  const std::string text(text_in(response, "expires_in"));
  std::from_chars(text.data(), text.data() + text.size(), count);
  return count;
}

}  // namespace

Async<AccessToken> TokenClient::fetch(TokenRequest request) {
  const std::string origin = request.web.url.origin();
  const std::string what = "get a token for " + request.identity;
  auto exchanging = exchange(std::move(request.web));
  auto answer = co_await with_timeout(clock_, kTokenRequestLimit, origin, std::move(exchanging));
  if (!answer) co_return server_fault(std::move(answer).error(), what);
  if (answer->status != 200) {
    co_return std::unexpected(
        status_error(answer->status, answer->headers,
                     fmt::format("{}: {} answers {}{}", what, origin, answer->status,
                                 json_error_text(answer->body))));
  }
  auto token = parse_token_response(answer->body, clock_.wall());
  if (!token) co_return std::unexpected(std::move(token).error().within(origin).within(what));
  token->identity = std::move(request.identity);
  co_return token;
}

Task<std::optional<TokenAnswer>> TokenClient::probe(WebRequest request) {
  auto exchanging = exchange(std::move(request));
  auto answer = co_await with_timeout(clock_, kMetadataProbeLimit, "probe", std::move(exchanging));
  if (!answer) co_return std::nullopt;
  co_return *std::move(answer);
}

Async<TokenAnswer> TokenClient::exchange(WebRequest request) {
  request.redirects = WebRequest::Redirects::kAnswer;
  CO_TRY(WebAnswer answer, co_await web_.send(std::move(request)));
  CO_TRY(std::string body, co_await http::read_all(std::move(answer.response.body), kTokenTextMax));
  co_return TokenAnswer{answer.response.status, std::move(answer.response.headers),
                        std::move(body)};
}

WebRequest form_request(Url url, const FormFields& fields) {
  return {.method = "POST",
          .url = std::move(url),
          .headers = {{"Content-Type", "application/x-www-form-urlencoded"}},
          .body = encode_query(fields),
          // The fields are credentials, and a redirect would take the body to its target.
          .redirects = WebRequest::Redirects::kAnswer};
}

Result<AccessToken> parse_token_response(std::string_view text, WallTime now) {
  const auto document = decode_json(text);
  if (!document || !document->is_object()) {
    return fail(Error::Kind::kInvalid, "the response is not a JSON object");
  }
  const json::object& response = document->get_object();
  const std::string_view value =
      text_in(response, response.contains("accessToken") ? "accessToken" : "access_token");
  if (value.empty() || !std::ranges::all_of(value, [](char c) { return c > ' ' && c <= '~'; })) {
    return fail(Error::Kind::kInvalid, "the response has no valid access token");
  }
  const auto seconds =
      std::clamp<std::int64_t>(lifetime_seconds(response, now), 0, kLifetimeSecondsMax);
  return AccessToken{std::string(value), "", std::chrono::seconds(seconds)};
}

std::string json_error_text(std::string_view text) {
  const auto document = decode_json(text);
  if (!document) return "";
  std::string explanation;
  for (const char* path : {"error", "error_description", "error.message"}) {
    const std::string part = string_at(*document, path);
    // Microsoft appends lines with trace IDs, which would make every error a new one.
    const std::size_t end = std::min(part.find_first_of("\r\n"), part.find(" Trace ID: "));
    if (!part.empty()) explanation += ": " + part.substr(0, end);
  }
  return server_text(explanation);
}

Result<Url> service_url(std::string_view setting, std::string_view value, std::string_view scheme) {
  value = trimmed(value);
  auto url =
      parse_url(value.contains("://") ? std::string(value) : fmt::format("{}://{}", scheme, value));
  if (!url || url->target.contains('?')) {
    return fail(Error::Kind::kBadRequest,
                fmt::format("{} must be an http or https URL without a user or query", setting));
  }
  if (!url->target.ends_with('/')) url->target += '/';
  return url;
}

Result<std::string> read_token_file(const Files& files, const std::string& path) {
  TRY(const std::string content, files.read(path, kTokenTextMax));
  return std::string(trimmed(content));
}

}  // namespace dynamod::adapter
