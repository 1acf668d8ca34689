// What an agent can do, as `capabilities` in GET /v1/loras and in its holdings lists it, and the
// routes that come with it. Callers test these words, never a version or an engine's name.
#pragma once

#include <array>
#include <string_view>

namespace dynamod::placement {

// It has kEnsurePath.
inline constexpr std::string_view kCanEnsure = "ensure";
// It reports every copy with its digest, so that a request may require one that the load did not.
inline constexpr std::string_view kCanFindDigests = "digests";
// An agent always lists these. Gateways and operators of 0.5.0 test all but the last.
inline constexpr auto kCommonCapabilities =
    std::to_array<std::string_view>({"holdings", "on-demand", "resolve", "revoke", kCanEnsure,
                                     "terms", "peers", "supersede", "publish", kCanFindDigests});

// It forwards inference requests that have the headers of version.h to its engine.
inline constexpr std::string_view kCanCarry = "carry";
// It holds two versions of one name side by side.
inline constexpr std::string_view kCanHoldVersions = "versioned-names";
// It reports EngineProgress, ends the requests of a stalled engine itself, and sets kFaultHeader.
inline constexpr std::string_view kCanJudgeProgress = "progress";
// A Dynamo worker's agent takes the gateways' shares of its window; see window_shares.h.
inline constexpr std::string_view kCanShare = "shares";
// Its fair queue protects the engine from overload, and it has kMovesPath.
inline constexpr std::string_view kCanShedLoad = "shedding";
// It reports its queue in its holdings, and gives waiting requests back; see kMovesPath.
inline constexpr std::string_view kCanRecall = "recall";

// POST {"source":{"uri":"..."}}: resolves and checks a source without downloading its weights.
// Answers as POST /v1/loras does, with "revision" on success and "reason" on failure. With
// "wantsDigest", it works like kDigestPath.
inline constexpr std::string_view kResolvePath = "/v1/resolve";
// Gateways call this. It works like kResolvePath, but reads all files into the cache, and also
// answers "digest".
inline constexpr std::string_view kDigestPath = "/v1/digest";
// GET, for gateways: the engine's "version", and in "vllm_config" the settings that trainers read.
inline constexpr std::string_view kEngineSettingsPath = "/v1/engine";
// POST {"uids":["..."]}: the agent refuses these models from now on, and drops their copies when
// they are idle.
inline constexpr std::string_view kRevocationsPath = "/v1/revocations";
// POST with the headers of a carried request and no body, where requests bypass the agent: loads
// the version if needed and counts as a use. Answers 200 with kLoadHeader, or with a refusal.
inline constexpr std::string_view kEnsurePath = "/v1/ensure";
// POST with no body, and with a header that a carried request has too.
// - With kRecallHeader, the agent refuses that request with Refusal::Cause::kRecalled if it still
//   waits for its turn. Otherwise nothing happens, so only that refusal confirms the recall.
// - With kMoveHeader, the gateway is about to close the request, to send it to another worker. The
//   agent then does not count it as abandoned. Gateways use this without kCanRecall.
inline constexpr std::string_view kMovesPath = "/v1/moves";
// GET: the engine's metrics, with the agent's queue added to the gauges of waiting requests.
inline constexpr std::string_view kEngineMetricsPath = "/engine/metrics";
// GET, for a preStop hook: returns when the operator has released the kept copies and no request
// is in flight, or at a time limit. See drain_request.h.
inline constexpr std::string_view kDrainPath = "/v1/drain";
// GET, for the engine container's probes. Both answer at once, from what the agent knows, and need
// no token. The first is 503 only after a stall that calls for a restart. The second is 503 while
// the engine is starting, gone or stalled, and 200 while it is merely busy.
inline constexpr std::string_view kEngineLivePath = "/engine/live";
inline constexpr std::string_view kEngineReadyPath = "/engine/ready";

}  // namespace dynamod::placement
