// A DynamoModel's status.adapter and status.canary.adapter: what the agents found in the files of
// the version that is served. warnings.h reads them for every command and view.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kube/fields.h"

namespace dynamod::kinds {

struct AdapterWarning {
  std::string reason = {};
  std::string message = {};

  static constexpr void fields(auto&& field) {
    field("message", &AdapterWarning::message, kube::kRequired, "The cause, and what to do.");
    field("reason", &AdapterWarning::reason, kube::kRequired,
          "IgnoredSetting, IgnoredWeights, OtherBaseModel or OwnChatTemplate.");
  }

  friend bool operator==(const AdapterWarning&, const AdapterWarning&) = default;
};

struct AdapterStatus {
  std::int32_t rank = 0;
  std::vector<AdapterWarning> warnings = {};

  static constexpr void fields(auto&& field) {
    field("rank", &AdapterStatus::rank, kube::kOptional, "The largest rank of its modules.");
    field("warnings", &AdapterStatus::warnings, kube::kOptional,
          "Why it may not answer as it was trained, although it is served.");
  }

  friend bool operator==(const AdapterStatus&, const AdapterStatus&) = default;
};

}  // namespace dynamod::kinds
