// The identity of an adapter's weights, and the headers of a request that an agent carries.
#pragma once

#include <compare>
#include <string>
#include <string_view>

namespace dynamod::placement {

// One version of one DynamoModel, as its status.accepted names it. A recreated model has another
// UID, so it never gets the weights of its predecessor.
struct Version {
  std::string uid = {};       // Identifies the DynamoModel.
  std::string source = {};    // SHA-256 of the URI, in hexadecimal
  std::string revision = {};  // "" if none is pinned
  std::string digest = {};    // "sha256:<hex>" if the content is pinned or was verified, else ""

  // Returns true if a copy of version `held` may answer a request for this one. The UID and the
  // source must match, and so must the revision and the digest where this version has them.
  [[nodiscard]] bool is_served_by(const Version& held) const;

  friend auto operator<=>(const Version&, const Version&) = default;
};

inline constexpr std::size_t kNameDigestDigits = 16;

// The name that an agent with kCanHoldVersions gives an adapter in its engine, such as
// "acme/support@0123456789abcdef". `digest` may begin with "sha256:". Without one, the adapter
// keeps its name. It is percent-encoded, because SGLang splits names at ":" and vLLM joins them
// with "," in its metrics. Such names outlive the agent in its engine, so their form must not
// change.
[[nodiscard]] std::string versioned_name(std::string_view name, std::string_view digest);

// A client sends these to choose between a model's stable version and its canary. The gateway's
// answer has kVersionHeader too.
inline constexpr std::string_view kSessionHeader = "x-session-id";
inline constexpr std::string_view kVersionHeader = "x-dynamod-version";
// A client sends this so that only the files with this digest may answer.
inline constexpr std::string_view kRequireDigestHeader = "x-dynamod-require-digest";
inline constexpr std::string_view kStableVersion = "stable";
inline constexpr std::string_view kCanaryVersion = "canary";

// A gateway sends the following headers to an agent, which serves only a copy that matches them.
// Values are percent-encoded. A request without kUidHeader is for the base model.
inline constexpr std::string_view kModelHeader = "x-dynamod-model";  // the client's name
inline constexpr std::string_view kUidHeader = "x-dynamod-uid";
inline constexpr std::string_view kSourceHeader = "x-dynamod-source";
inline constexpr std::string_view kRevisionHeader = "x-dynamod-revision";
// Absent if the agent must not fetch: the model is not OnDemand, or its spec has moved on.
inline constexpr std::string_view kUriHeader = "x-dynamod-uri";
// The source's terms as JSON (protocol/lora/source_terms.h). Absent if there are none.
inline constexpr std::string_view kTermsHeader = "x-dynamod-terms";
// How long the agent may hold the request while the adapter loads, in milliseconds.
inline constexpr std::string_view kHoldHeader = "x-dynamod-hold-ms";
// Further request headers that the agent passes to its engine: lower-case names, joined by commas.
inline constexpr std::string_view kForwardHeader = "x-dynamod-forward";
// Names this worker. The agent adds it to the IDs of stored responses.
inline constexpr std::string_view kResponseTagHeader = "x-dynamod-response-tag";
// Whose share the request counts against, and that tenant's weight. Without them the tenant is the
// model, with weight 1.
inline constexpr std::string_view kTenantHeader = "x-dynamod-tenant";
inline constexpr std::string_view kWeightHeader = "x-dynamod-weight";
// A gateway without keys sends this, so that an engine's own key still applies. It has the SHA-256
// of each key that the client has sent, in hexadecimal and joined by commas, or else "-".
inline constexpr std::string_view kClientKeysHeader = "x-dynamod-client-keys";
// The gateway's inference::identify_client() in decimal, because an agent cannot see the client's
// address.
inline constexpr std::string_view kClientHeader = "x-dynamod-client";
// A request that may move to another worker carries a random ID in one of these, for kMovesPath
// (capabilities.h).
inline constexpr std::string_view kRecallHeader = "x-dynamod-recall";
inline constexpr std::string_view kMoveHeader = "x-dynamod-move";

// The operator sends this on an ensure; agents that list no failures ignore it. The agent tries the
// load even if it has just failed, and then sends its engine one minimal request for the adapter.
// If the engine answers that with a 5xx, the refusal is kRefusalFailed with the error code below.
// If the engine is busy, suspect or paused, the load alone decides.
inline constexpr std::string_view kCheckHeader = "x-dynamod-check";
inline constexpr std::string_view kCheckFailedCode = "RequestsFailing";
// This marks the operator's ensures, and a gateway's ensure for a further copy. No client waits for
// such a load, so it takes only an idle slot.
inline constexpr std::string_view kTrialHeader = "x-dynamod-trial";

// These response headers tell the client how its request was served.
inline constexpr std::string_view kWorkerHeader = "x-dynamod-worker";  // set by the gateway
inline constexpr std::string_view kDigestHeader = "x-dynamod-digest";
inline constexpr std::string_view kLoadHeader = "x-dynamod-load";  // hit, disk or fetch

// Marks an error as the agent's own, not the engine's. Its value is one of the words below. The
// body is an error in the API's format, which the gateway may pass on.
inline constexpr std::string_view kRefusalHeader = "x-dynamod-refusal";
inline constexpr std::string_view kRefusalLoading = "loading";  // 503: the hold has ended
inline constexpr std::string_view kRefusalBusy = "busy";        // 429: a full queue, or overload
// 503: this worker cannot serve the version now, and another one may.
inline constexpr std::string_view kRefusalElsewhere = "elsewhere";
inline constexpr std::string_view kRefusalFailed = "failed";    // 502: it cannot be loaded
inline constexpr std::string_view kRefusalRevoked = "revoked";  // 404: the model is deleted
// On a refusal, and on any answer to an ensure, this gives the milliseconds that the request had
// waited for its turn, which are not part of its hold. On a request that has moved or is retried,
// it gives those that it has waited elsewhere. Overload does not refuse such a request.
inline constexpr std::string_view kQueuedHeader = "x-dynamod-queued-ms";

// Carries the Refusal::Cause (refusal.h).
inline constexpr std::string_view kCauseHeader = "x-dynamod-cause";
// With kRefusalFailed, this carries the lora::EndpointReason, for which Anthropic's errors have no
// member.
inline constexpr std::string_view kReasonHeader = "x-dynamod-reason";

// An error has this header if the engine had the request and may not have survived it. It
// accompanies the engine's own 5xx, or kRefusalElsewhere, which gateways that lack this header
// still understand.
inline constexpr std::string_view kFaultHeader = "x-dynamod-fault";
inline constexpr std::string_view kFaultDied = "died";  // it dropped the connection, or is dead now
inline constexpr std::string_view kFaultStalled = "stalled";

}  // namespace dynamod::placement
