#include "adapter/copies/copy_rules.h"

#include <utility>

#include "adapter/sources/source.h"

namespace dynamod::adapter {

SourceState state_after(const Error& error) {
  if (is_worth_a_try(error)) return SourceState::kOutage;
  const bool has_nothing =
      error.kind == Error::Kind::kNotFound || error.kind == Error::Kind::kInvalid;
  return has_nothing ? SourceState::kHasNothing : SourceState::kRefuses;
}

std::optional<ContentRead> permitted_reads(ContentRead like, const CopyCase& facts) {
  switch (facts.state) {
    case SourceState::kOutage:
      return like;
    case SourceState::kAnswers:
      if (facts.is_pinned) return like;
      // A revision does not cover the signature, which may have been removed.
      if (facts.current_revision.empty() || !like.trust.empty()) return std::nullopt;
      like.revision = facts.current_revision;
      return like;
    case SourceState::kHasNothing:
      // Servers also say "not found" to credentials that may not read.
      if (!facts.is_pinned || facts.has_secret) return std::nullopt;
      like.had_secret = false;
      return like;
    case SourceState::kRefuses:
      return std::nullopt;
  }
  std::unreachable();
}

}  // namespace dynamod::adapter
