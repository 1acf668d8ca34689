// OpenID Connect Discovery 1.0, section 4. Only HTTPS is used, and no credentials are sent.
#include "agent/auth/issuer_keys.h"

#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "protocol/jwt/key_set.h"
#include "protocol/jwt/token.h"

namespace dynamod::agent {

namespace {

constexpr Duration kIssuerDeadline = std::chrono::seconds(10);
constexpr std::size_t kIssuerDocumentBytesMax = std::size_t{1} << 20;  // real ones have a few kB

std::string field_of_part(std::string_view part, std::string_view name) {
  return string_at(jwt::decode_part(part).value_or(nullptr), name);
}

// The default issuer is the API server itself, whose keys have been read already.
bool is_api_server_issuer(std::string_view issuer) {
  const std::string host = parse_url(issuer).value_or(Url()).host + ".";
  return host == "kubernetes.default." || host.starts_with("kubernetes.default.svc.");
}

}  // namespace

Async<json::value> IssuerKeys::fetch(json::value published) {
  CO_TRY(const std::string token, co_await services_.own_token());
  const jwt::Parts own = jwt::split(token).value_or(jwt::Parts());
  const Result<jwt::KeySet> keys = jwt::read_key_set(published);
  if (keys && keys->contains(field_of_part(own.header, "kid"))) co_return json::value();
  std::string issuer = field_of_part(own.payload, "iss");
  // A token from a Secret has this issuer on every cluster.
  if (issuer.empty() || issuer == "kubernetes/serviceaccount") {
    const Result<json::value> discovered = co_await services_.discovery();
    const bool is_absent = !discovered && discovered.error().kind == Error::Kind::kNotFound;
    if (!discovered && !is_absent) co_return std::unexpected(discovered.error());
    issuer = string_at(discovered.value_or(nullptr), "issuer");
  }
  if (issuer.empty() || is_api_server_issuer(issuer)) co_return json::value();
  Result<json::value> fetched = co_await fetch_from(issuer);
  if (fetched) co_return fetched;
  co_return std::unexpected(
      std::move(fetched).error().within(fmt::format("the cluster's issuer \"{}\"", issuer)));
}

Async<json::value> IssuerKeys::fetch_from(std::string issuer) {
  const std::string base = issuer.substr(0, issuer.find_last_not_of('/') + 1);
  CO_TRY(const json::value discovered, co_await get(base + std::string(kDiscoveryPath)));
  if (string_at(discovered, "issuer") != issuer) {
    co_return fail(Error::Kind::kInvalid, "its discovery document names another issuer");
  }
  CO_TRY(json::value keys, co_await get(string_at(discovered, "jwks_uri")));
  CO_CHECK(jwt::read_key_set(keys));
  co_return keys;
}

Async<json::value> IssuerKeys::get(std::string address) {
  const Result<Url> url = parse_url(address);
  if (!url || url->scheme != "https") {
    co_return fail(Error::Kind::kInvalid, "it publishes no keys at an https URL");
  }
  http::Request request{.target = url->target};
  const http::SendOptions options{.deadline = kIssuerDeadline};
  CO_TRY(http::Response response, co_await services_.web.send(*url, std::move(request), options));
  if (response.status != 200) {
    co_return fail(Error::Kind::kUnavailable,
                   fmt::format("GET {}: HTTP {}", url->text(), response.status));
  }
  CO_TRY(const std::string text,
         co_await http::read_all(std::move(response.body), kIssuerDocumentBytesMax));
  co_return decode_json(text);
}

}  // namespace dynamod::agent
