#include "agent/lease.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/text/hash.h"
#include "base/text/url.h"
#include "base/text/utf8.h"
#include "protocol/placement/peers.h"
#include "protocol/placement/replacement.h"

namespace dynamod::agent {

namespace {

constexpr std::size_t kCarriedUriSizeMax = std::size_t{16} << 10;
constexpr std::size_t kCarriedTermsSizeMax = std::size_t{48} << 10;  // the longest allow-list fits

std::unexpected<Error> bad_header(std::string_view name, std::string_view cause) {
  return fail(Error::Kind::kBadRequest, fmt::format("header {}: {}", name, cause));
}

Result<std::string> decoded_header(const http::Headers& headers, std::string_view name,
                                   std::size_t size_max = kIdentifierSizeMax) {
  Result<std::string> value = percent_decode(headers.find(name).value_or(""));
  if (!value) return bad_header(name, "it is not percent-encoded");
  if (value->size() > size_max) return bad_header(name, fmt::format("over {} bytes", size_max));
  if (find_invalid_utf8(*value) != std::string::npos) return bad_header(name, "it is not UTF-8");
  return value;
}

Result<Duration> hold_in(const http::Headers& headers) {
  const std::optional<std::string_view> text = headers.find(placement::kHoldHeader);
  if (!text) return kHoldDefault;
  std::uint32_t milliseconds = 0;
  const char* const end = text->data() + text->size();
  const auto [rest, error] = std::from_chars(text->data(), end, milliseconds);
  if (error != std::errc() || rest != end) {
    return bad_header(placement::kHoldHeader, "it is not a number of milliseconds");
  }
  return std::min<Duration>(std::chrono::milliseconds(milliseconds), kHoldMax);
}

// A weight only orders requests, so a wrong one refuses none.
std::uint32_t weight_in(const http::Headers& headers) {
  const std::string_view text = headers.find(placement::kWeightHeader).value_or("");
  std::uint32_t weight = 1;
  std::from_chars(text.data(), text.data() + text.size(), weight);
  return weight;
}

// Most requests have no other term, and decoding it as JSON is 2 % of the agent's work for them.
std::optional<std::string_view> sole_digest_in(std::string_view terms) {
  constexpr std::string_view kStart = R"({"digest":")";
  constexpr std::string_view kEnd = R"("})";
  if (!terms.starts_with(kStart)) return std::nullopt;
  terms.remove_prefix(kStart.size());
  if (!terms.ends_with(kEnd)) return std::nullopt;
  terms.remove_suffix(kEnd.size());
  return lora::is_content_digest(terms) ? std::optional(terms) : std::nullopt;
}

Result<lora::SourceTerms> terms_in(const http::Headers& headers) {
  const std::optional<std::string_view> header = headers.find(placement::kTermsHeader);
  if (!header) return lora::SourceTerms();
  if (const auto digest = sole_digest_in(*header))
    return lora::SourceTerms{.digest = std::string(*digest)};
  TRY(const std::string text,
      decoded_header(headers, placement::kTermsHeader, kCarriedTermsSizeMax));
  const Result<json::value> value = decode_json(text);
  if (!value) return bad_header(placement::kTermsHeader, "it is not JSON");
  Result<lora::SourceTerms> terms = lora::parse_source_terms(*value);
  if (!terms) return bad_header(placement::kTermsHeader, terms.error().message);
  // A copy in the engine answers by its version alone, so no signature would be checked for it.
  if (!terms->trust.empty()) return bad_header(placement::kTermsHeader, "send a digest, not trust");
  return terms;
}

}  // namespace

Result<CarriedRequest> read_carried_request(const http::Headers& headers) {
  CarriedRequest request;
  TRY(request.model, decoded_header(headers, placement::kModelHeader));
  TRY(request.hold, hold_in(headers));
  TRY(request.tenant, decoded_header(headers, placement::kTenantHeader));
  request.weight = weight_in(headers);
  TRY(request.version.uid, decoded_header(headers, placement::kUidHeader));
  if (request.version.uid.empty()) return request;
  TRY(request.version.source, decoded_header(headers, placement::kSourceHeader));
  TRY(request.version.revision, decoded_header(headers, placement::kRevisionHeader));
  TRY(request.uri, decoded_header(headers, placement::kUriHeader, kCarriedUriSizeMax));
  TRY(request.terms, terms_in(headers));
  request.version.digest = request.terms.digest;
  request.is_canary = headers.find(placement::kVersionHeader) == placement::kCanaryVersion;
  request.is_check = headers.find(placement::kCheckHeader).has_value();
  const std::string_view generation = headers.find(placement::kGenerationHeader).value_or("");
  std::from_chars(generation.data(), generation.data() + generation.size(), request.generation);
  auto peers = placement::parse_peers(headers.find(placement::kPeersHeader).value_or(""));
  if (!peers) return bad_header(placement::kPeersHeader, peers.error().message);
  request.peers = *std::move(peers);
  request.known_digest = headers.get(placement::kKnownDigestHeader);
  if (!request.known_digest.empty() && !lora::is_content_digest(request.known_digest)) {
    return bad_header(placement::kKnownDigestHeader, "it is not a content digest");
  }
  if (request.model.empty()) return bad_header(placement::kModelHeader, "a UID needs it");
  if (request.version.source.empty()) return bad_header(placement::kSourceHeader, "a UID needs it");
  if (!request.uri.empty() && sha256_hex(request.uri) != request.version.source) {
    return bad_header(placement::kSourceHeader, "it is not the SHA-256 of the URI");
  }
  return request;
}

placement::Refusal elsewhere(const CarriedRequest& request, std::string_view why,
                             placement::Refusal::Cause cause) {
  return {placement::Refusal::Kind::kElsewhere,
          fmt::format("Model '{}' is not available on this worker: {}", request.model, why), cause};
}

placement::Refusal recalled(const CarriedRequest& request) {
  return elsewhere(request, "its gateway has recalled the request",
                   placement::Refusal::Cause::kRecalled);
}

std::string_view to_string(LoadKind kind) {
  if (kind == LoadKind::kHit) return "hit";
  return kind == LoadKind::kDisk ? "disk" : "fetch";
}

}  // namespace dynamod::agent
