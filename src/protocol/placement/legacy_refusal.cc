// The texts of released agents. They are fixed, so a new cause needs no row here. Released gateways
// and operators search for the same texts, so agents keep them in their messages.
#include "protocol/placement/legacy_refusal.h"

#include <array>
#include <utility>

#include "protocol/placement/version.h"

namespace dynamod::placement {

namespace {

// The first row that matches decides.
constexpr auto kLegacyTexts = std::to_array<std::pair<std::string_view, Refusal::Cause>>({
    {"(FollowerFailed)", Refusal::Cause::kFollower},
    {"host slots", Refusal::Cause::kSlotsKept},
    {"keeps take all its slots", Refusal::Cause::kSlotsKept},
    {"the slots of this worker have stayed busy", Refusal::Cause::kSlotsBusy},
    {"another load has claimed its name", Refusal::Cause::kSlotsBusy},
    {"(CapacityExceeded)", Refusal::Cause::kDiskFull},
    {"its engine is not ready", Refusal::Cause::kEngineDown},
    {"engine cannot answer: it ", Refusal::Cause::kOther},  // a living engine has refused
    {"engine cannot answer: ", Refusal::Cause::kEngineDown},
});

}  // namespace

Refusal::Cause legacy_cause(Refusal::Kind kind, std::string_view code, std::string_view body) {
  if (code == kCheckFailedCode) return Refusal::Cause::kRequestsFail;
  if (kind != Refusal::Kind::kElsewhere) return Refusal::Cause::kOther;
  for (const auto& [text, cause] : kLegacyTexts) {
    if (body.contains(text)) return cause;
  }
  return Refusal::Cause::kOther;
}

}  // namespace dynamod::placement
