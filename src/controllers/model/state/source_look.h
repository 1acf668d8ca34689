// What the follower (calls/follower.h) reports about a source that has an interval.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/system/clock.h"
#include "controllers/model/state/operation.h"

namespace dynamod::controllers::model {

enum class SourceState : std::uint8_t {
  kUnknown,  // This process has not looked yet.
  kSame,     // It has the revision that the operator has read last.
  kChanged,
  kGone,
  kUnreachable,  // It cannot be listed, or has no whole adapter. `failure` says why.
};

struct SourceLook {
  SourceState state = SourceState::kUnknown;
  // The newest revision whose files have settled, or "" if none was seen.
  std::string revision = {};
  std::optional<Failure> failure = {};
  bool is_pending = false;  // A look is overdue, or new files are settling.
  Duration period = {};     // The source is read this often, so a failed update waits no longer.

  friend bool operator==(const SourceLook&, const SourceLook&) = default;
};

}  // namespace dynamod::controllers::model
