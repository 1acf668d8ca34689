#include "gateway/requests/headers.h"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include <boost/beast/core/string.hpp>

#include "base/text/ascii.h"
#include "base/text/hash.h"
#include "protocol/lora/source_terms.h"
#include "protocol/placement/peers.h"
#include "protocol/placement/replacement.h"

namespace dynamod::gateway {

namespace {

using boost::beast::iequals;

// See RFC 9110, section 7.6.1.
constexpr std::array<std::string_view, 9> kHopByHop = {"connection",
                                                       "keep-alive",
                                                       "proxy-authenticate",
                                                       "proxy-authorization",
                                                       "proxy-connection",
                                                       "te",
                                                       "trailer",
                                                       "transfer-encoding",
                                                       "upgrade"};
// The transport sets the first three. Answers are rewritten, so they must not be compressed.
constexpr std::array<std::string_view, 8> kNotForwarded = {
    "host",          "content-length", "expect",  "accept-encoding",
    "authorization", "x-api-key",      "api-key", "cookie"};
constexpr std::string_view kOwnPrefix = "x-dynamod-";

template <class Names>
bool is_listed(std::string_view name, const Names& names) {
  return std::ranges::any_of(names, [name](auto listed) { return iequals(name, listed); });
}

// The headers that Connection declares as hop-by-hop, beyond the usual ones.
std::vector<std::string_view> connection_options(const http::Headers& headers) {
  std::vector<std::string_view> names;
  for (const auto& [name, value] : headers.fields()) {
    if (!iequals(name, "connection")) continue;
    // Real clients name one or two. The limit keeps the comparison with each header linear.
    constexpr std::size_t kOptionsMax = 16;
    for (std::string_view rest = value; !rest.empty() && names.size() < kOptionsMax;) {
      const std::size_t end = std::min(rest.find(','), rest.size());
      const std::string_view option = trimmed(rest.substr(0, end));
      if (!is_listed(option, kHopByHop)) names.push_back(option);
      rest.remove_prefix(std::min(end + 1, rest.size()));
    }
  }
  return names;
}

}  // namespace

http::Headers forwarded_headers(const http::Headers& from_client) {
  const std::vector<std::string_view> options = connection_options(from_client);
  http::Headers headers;
  for (const auto& [name, value] : from_client.fields()) {
    if (is_listed(name, kHopByHop) || is_listed(name, kNotForwarded) || is_listed(name, options)) {
      continue;
    }
    const bool is_own = iequals(std::string_view(name).substr(0, kOwnPrefix.size()), kOwnPrefix);
    if (!is_own || iequals(name, placement::kVersionHeader)) headers.add(name, value);
  }
  return headers;
}

void add_carry_headers(http::Headers& headers, const Target& target, Fetch fetch, Duration hold) {
  const auto add = [&headers](std::string_view name, std::string_view value) {
    headers.add(std::string(name), percent_encode(value));
  };
  add(placement::kModelHeader, target.name());
  if (!target.model) return;
  const Model& model = *target.model;
  add(placement::kUidHeader, model.version.uid);
  add(placement::kSourceHeader, model.version.source);
  if (!model.version.revision.empty()) add(placement::kRevisionHeader, model.version.revision);
  if (!model.terms.empty()) headers.add(std::string(placement::kTermsHeader), model.terms.str());
  if (!model.publisher.empty())
    add(placement::kGenerationHeader, std::to_string(model.observed_generation));
  if (target.is_canary()) {
    headers.set(placement::kVersionHeader, std::string(placement::kCanaryVersion));
  } else {
    // A required digest can overrule the client's header, which the agent would still believe.
    headers.remove(placement::kVersionHeader);
  }
  if (fetch == Fetch::kAllowed && !model.uri.empty()) add(placement::kUriHeader, model.uri);
  headers.add(std::string(placement::kHoldHeader),
              std::to_string(std::chrono::ceil<std::chrono::milliseconds>(hold).count()));
}

void add_client_keys(http::Headers& headers, const http::Headers& from_client) {
  std::string keys;
  for (const std::string& digest : presented_keys(from_client))
    keys += (keys.empty() ? "" : ",") + to_hex(digest);
  headers.add(std::string(placement::kClientKeysHeader), keys.empty() ? "-" : std::move(keys));
}

void add_tenant_headers(http::Headers& headers, const Tenant* tenant) {
  if (tenant == nullptr) return;
  headers.add(std::string(placement::kTenantHeader), tenant->name);
  if (tenant->weight != 1)
    headers.add(std::string(placement::kWeightHeader), std::to_string(tenant->weight));
}

void add_load_hints(http::Headers& headers, const Target& target, const Worker& loader) {
  if (!target.model || target.model->uri.empty()) return;
  LoadHints hints = target.base->hints_for(*target.model, loader);
  if (!hints.peers.empty() && placement::check_peers(hints.peers)) {
    headers.add(std::string(placement::kPeersHeader), placement::encode_peers(hints.peers));
  }
  if (lora::is_content_digest(hints.known_digest)) {
    headers.add(std::string(placement::kKnownDigestHeader), std::move(hints.known_digest));
  }
}

void remove_hop_by_hop(http::Headers& headers) {
  const std::vector<std::string_view> options = connection_options(headers);
  std::vector<std::string> names;
  for (const auto& [name, value] : headers.fields()) {
    if (is_listed(name, kHopByHop) || is_listed(name, options)) names.push_back(name);
  }
  for (const std::string& name : names) headers.remove(name);
}

void remove_agent_error_headers(http::Headers& headers) {
  headers.remove(placement::kRefusalHeader);
  headers.remove(placement::kCauseHeader);
  headers.remove(placement::kFaultHeader);
  headers.remove(placement::kReasonHeader);
  headers.remove(placement::kQueuedHeader);
}

Result<std::string> parse_forward_header(std::string_view text) {
  constexpr std::size_t kNameBytesMax = 128;
  std::string name = lower(trimmed(text));
  const auto is_allowed = [](char c) {
    return is_alphanumeric(c) || c == '-' || c == '_' || c == '.';
  };
  if (name.empty() || name.size() > kNameBytesMax || !std::ranges::all_of(name, is_allowed)) {
    return fail(Error::Kind::kInvalid,
                "write only the header's name, in up to 128 letters, digits and -_.");
  }
  if (is_listed(name, kHopByHop) || is_listed(name, kNotForwarded) ||
      name.starts_with(kOwnPrefix)) {
    return fail(Error::Kind::kInvalid, name +
                                           " is a credential, or belongs to the connection or to "
                                           "dynamod; send the value under another name");
  }
  return name;
}

}  // namespace dynamod::gateway
