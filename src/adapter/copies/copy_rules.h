// Decides when a cached or a peer's copy may stand in for a source. A copy bridges an outage, but
// not a refusal of access. If the source answers, an unpinned load gets only its current revision.
// If the source has nothing, only a pinned load without a Secret gets a copy. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "adapter/copies/model_record.h"

namespace dynamod::adapter {

enum class SourceState : std::uint8_t {
  kAnswers,     // it lists an adapter, which the load's credentials can read
  kOutage,      // no answer in time, a 429 or a 5xx
  kHasNothing,  // no adapter is there
  kRefuses,     // any other error
};

// Classifies an error that a source has returned.
[[nodiscard]] SourceState state_after(const Error& error);

struct CopyCase {
  SourceState state = SourceState::kAnswers;
  bool is_pinned = false;  // A revision or a digest pins the content.
  bool has_secret = false;
  // In state kAnswers, this is the source's revision, or "" if that does not identify its content.
  std::string current_revision = {};
};

// Narrows `like` to the reads that may stand in for the source. Returns nothing if none may.
[[nodiscard]] std::optional<ContentRead> permitted_reads(ContentRead like, const CopyCase& facts);

}  // namespace dynamod::adapter
