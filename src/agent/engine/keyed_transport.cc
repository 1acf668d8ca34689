// Reads the keys, tries them in turn, and keeps them out of error messages.
#include "agent/engine/keyed_transport.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"

namespace dynamod::engine {

namespace {

// Replacing a shorter key wherever it occurs would garble ordinary words.
constexpr std::size_t kDistinctiveKeySize = 8;

std::string bearer(const std::string& key) {
  return "Bearer " + key;
}

// Returns the keys to try, in order and without duplicates. If the route has no key of its own, ""
// stands for a request without one.
std::vector<std::string> candidates(const std::string& accepted, const std::string& own,
                                    const std::string& other) {
  std::vector<std::string> keys;
  if (!accepted.empty()) keys.push_back(accepted);
  if (keys.empty() || own != accepted) keys.push_back(own);
  if (!other.empty() && std::ranges::find(keys, other) == keys.end()) keys.push_back(other);
  return keys;
}

// An error page may quote the request's headers, and its text goes into logs and status.
Async<http::Response> without_key(http::Response response, std::string key,
                                  std::size_t size_bytes_max) {
  if (key.empty() || response.status < 400) co_return response;
  CO_TRY(const std::string body, co_await http::read_all(std::move(response.body), size_bytes_max));
  const std::string secret = key.size() >= kDistinctiveKeySize ? key : bearer(key);
  std::string cleaned;
  std::size_t start = 0;
  for (std::size_t at = body.find(secret); at != std::string::npos; at = body.find(secret, start)) {
    cleaned.append(body, start, at - start).append("***");
    start = at + secret.size();
  }
  response.body = http::text_body(cleaned.append(body, start));
  co_return response;
}

}  // namespace

Result<std::string> parse_key(std::string_view text) {
  const std::string_view key = trimmed(text);
  if (key.size() > kKeySizeMax)
    return fail(Error::Kind::kInvalid, fmt::format("the key is longer than {} bytes", kKeySizeMax));
  const auto is_control = [](unsigned char c) { return c < 0x20 || c == 0x7f; };
  if (std::ranges::any_of(key, is_control))
    return fail(Error::Kind::kInvalid, "the key contains a line break or a control character");
  return std::string(key);
}

KeyedTransport::Key KeyedTransport::read(const KeySource& source) const {
  const auto parsed = [](std::string_view text, const std::string& origin) {
    Result<std::string> key = parse_key(text);
    return key ? Key{*std::move(key), origin} : Key{.problem = origin + ": " + key.error().message};
  };
  if (!source.value.empty()) return parsed(source.value, source.flag);
  Key inherited = parsed(source.inherited, source.variable);
  if (source.file.empty()) return inherited;
  const Result<std::string> text = files_.read(source.file, 2 * kKeySizeMax);
  Key key = text ? parsed(*text, source.file) : Key{.problem = text.error().message};
  if (!key.text.empty()) return key;
  inherited.problem = key.problem.empty() ? source.file + " is empty" : key.problem;
  return inherited;
}

std::string KeyedTransport::advice(int status, bool is_admin, const KeySource& source,
                                   const Key& key) {
  const std::string_view kind = is_admin ? "admin" : "API";
  if (status == 403 && is_admin) {
    return fmt::format(
        "SGLang 1.0 and later accept adapters only if they are started with an admin key; set {} "
        "to the same value for the engine and the agent",
        source.variable);
  }
  if (!key.problem.empty())
    return fmt::format("the agent cannot use its {} key: {}; correct it", kind, key.problem);
  if (!key.text.empty()) {
    return fmt::format("it does not accept the {} key from {}; use the key that the engine has",
                       kind, key.origin);
  }
  return fmt::format("the agent has no {} key; give it the engine's with {}-file or {}", kind,
                     source.flag, source.variable.empty() ? source.flag : source.variable);
}

Async<http::Response> KeyedTransport::send(Url peer, http::Request request,
                                           http::SendOptions options) {
  const std::string path(request.path());
  const bool is_admin = std::ranges::find(keys_.admin_paths, path) != keys_.admin_paths.end();
  const KeySource& source = is_admin ? keys_.admin : keys_.api;
  std::string& accepted = is_admin ? accepted_admin_key_ : accepted_api_key_;
  const Key own = read(source);
  const Key other = read(is_admin ? keys_.api : keys_.admin);
  // Before 1.0, SGLang without an admin key guards the admin routes with its API key.
  const std::string& first = is_admin && own.text.empty() ? other.text : own.text;
  const std::vector<std::string> keys = candidates(accepted, first, other.text);

  const bool has_body = request.body != nullptr;
  CO_TRY(const std::string body, co_await http::read_all(std::move(request.body), kSmallFileMax));
  int status = 0;
  for (const std::string& key : keys) {
    http::Request attempt{request.method, request.target, request.headers};
    if (has_body) attempt.body = http::text_body(body);
    if (!key.empty()) attempt.headers.set("Authorization", bearer(key));
    CO_TRY(http::Response response, co_await next_.send(peer, std::move(attempt), options));
    status = response.status;
    if (status == 401 || status == 403) continue;
    accepted = key;
    co_return co_await without_key(std::move(response), key, options.response_bytes_max);
  }
  co_return fail(
      status == 401 ? Error::Kind::kUnauthorized : Error::Kind::kForbidden,
      fmt::format("the engine answers {} {} with {} {}: {}", request.method, path, status,
                  http::reason_phrase(status), advice(status, is_admin, source, own)));
}

}  // namespace dynamod::engine
