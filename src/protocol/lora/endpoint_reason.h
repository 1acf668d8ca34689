// Why an endpoint of a model is ready or not, in one word. The words are an API: they stand in
// status, metrics and documents (docs/reference/reasons.md says what to do about each).
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace dynamod::lora {

enum class EndpointReason : std::uint8_t {
  kLoaded,
  kLoading,
  kReloading,
  kUnloading,
  kPodNotReady,
  kWorkerStarting,     // it answers, its engine is not up yet
  kUnreachable,        // refused, reset, or something answers there that is no worker
  kTimeout,            // no answer within the deadline; the work may go on there
  kLoraDisabled,       // started without LoRA, or its backend has none
  kCoveredByPeer,      // a prefill worker without LoRA whose sibling serves the adapter
  kSourceNotFound,     // the worker says that nothing is there
  kSourceDenied,       // the source refused the credentials, or a rule forbids the source
  kSourceUnavailable,  // absent, unsupported scheme, no access or no network: stock workers do not
                       // say which
  kSourceChanged,      // the source no longer has the revision that the status records
  kInvalidAdapter,     // fetched, and the engine cannot use the files
  kNoEffect,           // asked for proof, the engine answers the same with and without the adapter
  kRankTooHigh,
  kCapacityExceeded,
  kNameConflict,  // another model or adapter holds the name, or one that discovery cannot tell from
                  // it
  kEngineDenied,  // the engine answers the agent with 401 or 403
  kDigestMismatch,    // the content is not the pinned one
  kSignatureInvalid,  // a required signature is missing, or does not verify
  kAgentRequired,     // the source or its terms need an agent that this worker does not have
  kAgentDenied,       // the agent does not accept the operator's token
  kSuspended,         // a load is due, and spec.suspend holds it back
  kFollowerFailed,    // another node of the engine could not get the files
  kLoadFailed,    // anything else; the message says what
};

// Every reason, in the order above.
[[nodiscard]] std::span<const EndpointReason> all_endpoint_reasons();
// "SourceNotFound"
[[nodiscard]] std::string_view to_string(EndpointReason reason);
[[nodiscard]] std::optional<EndpointReason> parse_endpoint_reason(std::string_view word);

}  // namespace dynamod::lora
