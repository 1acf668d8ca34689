// Every reason in a DynamoModel's status, with what it means for a user who waits. The reasons are
// an API. docs/reference/reasons.md and Argo CD's health check are tested against this table.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "protocol/lora/reason.h"

namespace dynamod::kinds {

// Present only while it is True: an update, loads or requests fail. Its message has the cure.
inline constexpr std::string_view kDegradedCondition = "Degraded";

using lora::Reason;

// Says whether waiting helps. If endpoints differ, the one whose value is last here explains the
// model.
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

struct ReasonTraits {
  std::string_view word;
  Outlook outlook;
  Link link;
  std::string_view cause;  // completes "The model is not ready, because ..."

  [[nodiscard]] bool is_failure() const { return outlook >= Outlook::kRetried; }
};

[[nodiscard]] std::span<const ReasonTraits> all_reasons();

// A word that this version does not know has no `word` and no `cause`, and counts as an outage:
// it is reported, and no command gives up because of it.
[[nodiscard]] const ReasonTraits& find_reason(std::string_view word);

// Whether the operator has tried and failed to load the adapter, or will not try. A request that
// finds no copy then need not wait for one.
[[nodiscard]] bool prevents_loading(std::string_view word);

}  // namespace dynamod::kinds
