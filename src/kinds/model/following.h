// What the operator and the gateways agree on about a model that follows its source, which is one
// with spec.source.interval. controllers/model/calls/follower.h has the operator's part, and
// gateway/attempts/source_check.h the gateway's.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "base/system/clock.h"
#include "kube/fields.h"

namespace dynamod::kinds {

// A gateway writes the time and the revision that it has seen, to have the source listed now.
// Unlike dynamod.dev/reconcile it proposes nothing, so files must still settle, and a rollback
// stays.
inline constexpr std::string_view kLookAnnotation = "dynamod.dev/look";

// A folder's model is quiet once its kUsedAtAnnotation is this old. Its source is then read hourly.
inline constexpr Duration kQuietAfter = std::chrono::minutes(15);

struct GoneSource {
  WallTime since = {};
  std::string revision = {};

  static constexpr void fields(auto&& field) {
    field("revision", &GoneSource::revision, kube::kOptional,
          "The revision that the source had last. The model serves again if that returns.");
    field("since", &GoneSource::since, kube::kRequired, "When the source was found to be gone.");
  }

  friend bool operator==(const GoneSource&, const GoneSource&) = default;
};

}  // namespace dynamod::kinds
