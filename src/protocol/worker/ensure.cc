// An answer that is no refusal is read like that of a load.
#include "protocol/worker/ensure.h"

#include <chrono>

#include "base/text/hash.h"
#include "base/text/url.h"
#include "protocol/lora/worker_text.h"
#include "protocol/placement/peers.h"
#include "protocol/placement/refusal.h"

namespace dynamod::worker {

http::Headers ensure_headers(const EnsureRequest& request) {
  http::Headers headers;
  headers.set(placement::kModelHeader, percent_encode(request.name));
  if (request.is_canary) {
    headers.set(placement::kVersionHeader, std::string(placement::kCanaryVersion));
  }
  headers.set(placement::kTrialHeader, "true");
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
  using placement::Refusal;
  if (!answer.refusal) {
    const Outcome outcome = meaning_of_answer({Call::kLoad, request.name, request.uri}, answer);
    if (!outcome.ok()) return {.reason = outcome.reason, .message = outcome.message};
    return {
        .kind = EnsureOutcome::Kind::kLoaded,
        .digest = lora::is_content_digest(answer.digest) ? answer.digest : request.terms.digest};
  }
  const Refusal& refusal = *answer.refusal;
  if (refusal.kind == Refusal::Kind::kLoading) return {.kind = EnsureOutcome::Kind::kLoading};

  EnsureOutcome outcome{.reason = lora::EndpointReason::kCapacityExceeded,
                        .message = lora::worker_text(refusal.message, request.uri),
                        .has_engine_died = refusal.fault == Refusal::Fault::kDied};
  if (refusal.kind == Refusal::Kind::kFailed) {
    outcome.kind = refusal.cause == Refusal::Cause::kRequestsFail ? EnsureOutcome::Kind::kNoOutput
                                                                  : EnsureOutcome::Kind::kFailed;
    outcome.reason = refusal.reason;
  } else if (refusal.cause == Refusal::Cause::kFollower) {
    outcome.lacks = EnsureOutcome::Lack::kFollower;
    outcome.reason = lora::EndpointReason::kFollowerFailed;
  } else if (refusal.cause == Refusal::Cause::kDiskFull) {
    outcome.lacks = EnsureOutcome::Lack::kDiskSpace;
  } else if (refusal.cause == Refusal::Cause::kSlotsKept) {
    outcome.lacks = EnsureOutcome::Lack::kHostSlot;
  } else if (refusal.cause != Refusal::Cause::kSlotsBusy && refusal.kind != Refusal::Kind::kBusy) {
    outcome.reason = lora::EndpointReason::kUnreachable;
  }
  return outcome;
}

}  // namespace dynamod::worker
