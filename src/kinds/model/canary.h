// A DynamoModel's spec.canary and status.canary.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "kinds/model/adapter_status.h"
#include "kinds/model/placement.h"
#include "kinds/model/source.h"
#include "kube/fields.h"

namespace dynamod::kinds {

inline constexpr std::int32_t kCanaryWeightMax = 100;

struct Canary {
  ModelSource source = {};
  std::int32_t weight = 0;

  static constexpr void fields(auto&& field) {
    field("source", &Canary::source, kube::kRequired, "Where to get the canary version from.");
    field("weight", &Canary::weight, kube::kOptional,
          "The percentage of requests that the canary gets. With 0, only those that ask for it.",
          {.minimum = 0, .more_json = R"({"maximum":100})"});
  }

  friend bool operator==(const Canary&, const Canary&) = default;
};

struct CanaryStatus {
  std::optional<AcceptedVersion> accepted = {};
  std::int32_t weight = 0;
  std::string digest = {};
  std::int32_t ready_endpoints = 0;
  std::int32_t total_endpoints = 0;
  std::optional<AdapterStatus> adapter = {};

  static constexpr void fields(auto&& field) {
    field("accepted", &CanaryStatus::accepted, kube::kOptional,
          "The canary's version, also while it takes no traffic. Absent until it has loaded.");
    field("adapter", &CanaryStatus::adapter, kube::kOptional,
          "What the agents found in the canary's files.");
    field("digest", &CanaryStatus::digest, kube::kOptional,
          "Digest of the canary's content; reported by the agent.");
    field("readyEndpoints", &CanaryStatus::ready_endpoints, kube::kRequired,
          "How many workers have loaded it.");
    field("totalEndpoints", &CanaryStatus::total_endpoints, kube::kRequired,
          "How many workers the operator loads it on.");
    field("weight", &CanaryStatus::weight, kube::kRequired,
          "The percentage of requests that gateways send to it.");
  }

  friend bool operator==(const CanaryStatus&, const CanaryStatus&) = default;
};

}  // namespace dynamod::kinds
