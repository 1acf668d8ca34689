// Every reason in a DynamoModel's status, with what it means for a user who waits. The reasons are
// an API. docs/reference/reasons.md and Argo CD's health check are tested against this table.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace dynamod::kinds {

// Present only while it is True: an update, loads or requests fail. Its message has the cure.
inline constexpr std::string_view kDegradedCondition = "Degraded";

// The reasons of conditions. Those of endpoints, which conditions use too, are
// lora::EndpointReason.
namespace reason {

inline constexpr std::string_view kEndpointsDiscovered = "EndpointsDiscovered";
inline constexpr std::string_view kOnDemand = "OnDemand";
inline constexpr std::string_view kServicesFound = "ServicesFound";
inline constexpr std::string_view kPromoting = "Promoting";
inline constexpr std::string_view kResolving = "Resolving";
inline constexpr std::string_view kWaiting = "Waiting";
inline constexpr std::string_view kNotReady = "NotReady";
inline constexpr std::string_view kNoReadyEndpoints = "NoReadyEndpoints";
inline constexpr std::string_view kNoEndpoints = "NoEndpoints";
inline constexpr std::string_view kNoServicesFound = "NoServicesFound";
inline constexpr std::string_view kNoGateway = "NoGateway";
inline constexpr std::string_view kGatewayRequired = "GatewayRequired";
inline constexpr std::string_view kEndpointDiscoveryFailed = "EndpointDiscoveryFailed";
inline constexpr std::string_view kNotEnoughWorkers = "NotEnoughWorkers";
inline constexpr std::string_view kUpdateFailed = "UpdateFailed";
inline constexpr std::string_view kSomeLoadsFailing = "SomeLoadsFailing";
inline constexpr std::string_view kLoadsFailing = "LoadsFailing";
inline constexpr std::string_view kRequestsFailing = "RequestsFailing";
inline constexpr std::string_view kInvalidSpec = "InvalidSpec";
inline constexpr std::string_view kNameConflict = "NameConflict";
inline constexpr std::string_view kDigestsDiffer = "DigestsDiffer";
inline constexpr std::string_view kSameSource = "SameSource";
inline constexpr std::string_view kCanaryUnsupported = "CanaryUnsupported";
inline constexpr std::string_view kFrontendMisconfigured = "FrontendMisconfigured";
inline constexpr std::string_view kSuspended = "Suspended";
inline constexpr std::string_view kScaledToZero = "ScaledToZero";

// Only assess() returns these; no status has them.
inline constexpr std::string_view kReady = "Ready";
inline constexpr std::string_view kPending = "Pending";
inline constexpr std::string_view kDeleting = "Deleting";
inline constexpr std::string_view kCheckpointRefused = "CheckpointRefused";

}  // namespace reason

// Whether waiting helps. Of several endpoints, the one with the last of these explains the model.
enum class Outlook : std::uint8_t {
  kGood,
  kAwaitsPods,   // it ends when workers or a gateway have started
  kIntended,     // the spec asks for it
  kProgress,     // work is under way
  kOutage,       // it ends when workers or the API server are available again
  kRetried,      // a failure that a later attempt may not have
  kNeedsChange,  // a failure that lasts until the spec, the source or the workers change
};

// The part that is at fault, in the order in which each depends on the one before. kNone is for a
// reason that reports no problem, or only summarises the endpoints' reasons.
enum class Link : std::uint8_t { kNone, kSpec, kPods, kWorkerApi, kPlacement, kSource, kAdapter };

struct Reason {
  std::string_view word;
  Outlook outlook;
  Link link;
  std::string_view cause;  // completes "The model is not ready, because ..."

  [[nodiscard]] bool is_failure() const { return outlook >= Outlook::kRetried; }
};

[[nodiscard]] std::span<const Reason> all_reasons();

// A word that this version does not know has no `word` and no `cause`, and counts as an outage:
// it is reported, and no command gives up because of it.
[[nodiscard]] const Reason& find_reason(std::string_view word);

// Whether the operator has tried and failed to load the adapter, or will not try. A request that
// finds no copy then need not wait for one.
[[nodiscard]] bool prevents_loading(std::string_view word);

}  // namespace dynamod::kinds
