// The agent's refusals have OpenAI's error shape. All other answers are read like those of a load.
#include "protocol/worker/ensure.h"

#include <chrono>

#include "base/text/hash.h"
#include "base/text/url.h"
#include "protocol/lora/worker_text.h"
#include "protocol/placement/peers.h"

namespace dynamod::worker {

http::Headers ensure_headers(const EnsureRequest& request) {
  http::Headers headers;
  headers.set(placement::kModelHeader, percent_encode(request.name));
  if (request.is_canary) {
    headers.set(placement::kVersionHeader, std::string(placement::kCanaryVersion));
  }
  if (request.is_check) headers.set(placement::kCheckHeader, "true");
  headers.set(placement::kUidHeader, percent_encode(request.uid));
  headers.set(placement::kSourceHeader, sha256_hex(request.uri));
  headers.set(placement::kRevisionHeader, percent_encode(request.revision));
  headers.set(placement::kUriHeader, percent_encode(request.uri));
  if (request.terms != lora::SourceTerms()) {
    const std::string terms = encode_json(lora::encode_source_terms(request.terms));
    headers.set(placement::kTermsHeader, percent_encode(terms, ":/,[]{}\""));
  }
  if (!request.peers.empty()) {
    headers.set(placement::kPeersHeader, placement::encode_peers(request.peers));
  }
  if (!request.known_digest.empty()) {
    headers.set(placement::kKnownDigestHeader, request.known_digest);
  }
  const auto hold = std::chrono::ceil<std::chrono::milliseconds>(request.hold);
  headers.set(placement::kHoldHeader, std::to_string(hold.count()));
  return headers;
}

EnsureOutcome read_ensure_answer(const EnsureRequest& request, const Answer& answer) {
  const std::string& refusal = answer.refusal;
  if (refusal.empty()) {
    const Outcome outcome = meaning_of_answer({Call::kLoad, request.name, request.uri}, answer);
    if (!outcome.ok()) return {.reason = outcome.reason, .message = outcome.message};
    return {
        .kind = EnsureOutcome::Kind::kLoaded,
        .digest = lora::is_content_digest(answer.digest) ? answer.digest : request.terms.digest};
  }
  if (refusal == placement::kRefusalLoading) return {.kind = EnsureOutcome::Kind::kLoading};

  const json::value body = decode_json(answer.body).value_or(json::value());
  const std::string message = string_at(body, "error.message");
  EnsureOutcome outcome{.message = lora::worker_text(message, request.uri),
                        .has_engine_died = answer.fault == placement::kFaultDied};
  if (refusal == placement::kRefusalFailed) {
    const std::string code = string_at(body, "error.code");
    outcome.kind = code == placement::kCheckFailedCode ? EnsureOutcome::Kind::kNoOutput
                                                       : EnsureOutcome::Kind::kFailed;
    outcome.reason = lora::parse_endpoint_reason(code).value_or(outcome.reason);
    return outcome;
  }
  // Only the message says why a worker is unavailable.
  if (message.contains("(FollowerFailed)")) {
    outcome.lacks = EnsureOutcome::Lack::kFollower;
    outcome.reason = lora::EndpointReason::kFollowerFailed;
    return outcome;
  }
  if (message.contains("(CapacityExceeded)")) outcome.lacks = EnsureOutcome::Lack::kDiskSpace;
  if (message.contains("host slots")) outcome.lacks = EnsureOutcome::Lack::kHostSlot;
  const bool is_full =
      refusal == placement::kRefusalBusy || outcome.lacks != EnsureOutcome::Lack::kNothing;
  outcome.reason =
      is_full ? lora::EndpointReason::kCapacityExceeded : lora::EndpointReason::kUnreachable;
  return outcome;
}

}  // namespace dynamod::worker
