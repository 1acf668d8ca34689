#include "gateway/requests/local_callers.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include <boost/asio/ip/address.hpp>
#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/host_names.h"
#include "base/text/url.h"
#include "gateway/requests/cors.h"
#include "gateway/requests/errors.h"

namespace dynamod::gateway {

namespace {

// Returns "" if the URL is malformed.
std::string host_of_url(const std::string& text) {
  const Result<Url> url = parse_url(text);
  std::string host = url ? lower(url->host) : "";
  if (host.ends_with('.')) host.pop_back();
  return host;
}

// Desktop applications and extensions have schemes of their own. A sandboxed page sends "null".
bool is_local_origin(const std::string& origin) {
  if (!origin.starts_with("http://") && !origin.starts_with("https://"))
    return origin.contains("://");
  const std::string host = host_of_url(origin);
  return is_loopback_host(host) || host == "0.0.0.0" || host.ends_with(".localhost");
}

// Nobody can register these names in the public DNS. Containers and Services use them.
bool is_local_host(const std::string& authority) {
  constexpr std::array kLocalDomains{".localhost", ".local", ".internal", ".svc"};
  const std::string host = host_of_url("http://" + authority);
  boost::system::error_code error;
  (void)boost::asio::ip::make_address(host, error);
  return !error || (!host.empty() && !host.contains('.')) ||
         std::ranges::any_of(kLocalDomains, [&](const char* end) { return host.ends_with(end); });
}

}  // namespace

std::optional<inference::ApiError> refuse_web_page(const GatewayOptions& options,
                                                   const http::Headers& headers) {
  if (options.open_to == OpenTo::kAnyCaller) return std::nullopt;
  const auto refusal = [](const char* code, std::string_view kind, std::string_view value) {
    return inference::ApiError{
        403, code,
        fmt::format("A server without API keys refuses the {} {}, so that web pages cannot use it. "
                    "Start it with --api-keys-file.",
                    kind, in_quotes(value))};
  };
  if (const auto origin = headers.find("origin"); origin && !is_local_origin(lower(*origin)) &&
                                                  !is_allowed_origin(options.cors_origins, headers))
    return refusal("origin_not_allowed", "origin", *origin);
  if (const auto host = headers.find("host");
      host && options.open_to == OpenTo::kLocalPrograms && !is_local_host(std::string(*host)))
    return refusal("host_not_allowed", "host name", *host);
  return std::nullopt;
}

}  // namespace dynamod::gateway
