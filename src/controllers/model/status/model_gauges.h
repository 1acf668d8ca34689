// The gauges that count DynamoModels and their canaries by state. Alerts depend on them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/metrics.h"
#include "kinds/model/dynamo_model.h"

namespace dynamod::controllers::model {

enum class ModelHealth : std::uint8_t {
  kReady,
  kDegraded,     // it serves, but not everywhere, not the wanted version, or not the same content
  kUnavailable,  // no worker serves it
  kInactive,     // not ready on purpose: suspended, scaled to zero, or being deleted
};

enum class CanaryHealth : std::uint8_t { kNone, kReady, kNotReady };

struct Health {
  ModelHealth model = ModelHealth::kUnavailable;
  CanaryHealth canary = CanaryHealth::kNone;
  bool is_ready_for_dynamo = false;
  // Words of kinds/model/reasons.h, if the model or its canary has a problem and not just progress.
  std::string_view reason = {};
  std::string_view canary_reason = {};

  friend bool operator==(const Health&, const Health&) = default;
};

// `status` is the current one, which may not be stored in `model` yet.
[[nodiscard]] Health health_of(const kinds::DynamoModel& model,
                               const kinds::DynamoModelStatus& status);

// dynamod_failing_model names at most this many models for each namespace and state. It takes the
// first in alphabetical order.
inline constexpr std::size_t kNamedModelsMax = 10;

// A namespace gets the series of all states with its first model, so none is absent until its
// first failure. The number of series does not depend on the number of models.
class ModelGauges {
 public:
  // `metrics` outlives the gauges.
  explicit ModelGauges(Metrics& metrics) : metrics_(metrics) {}

  // Counts the model under its new health. Pass nothing for a model that no longer exists.
  void set(const kube::ObjectKey& key, std::optional<Health> health);
  void clear();

 private:
  using Group = std::pair<std::string, std::string_view>;  // a namespace and a state

  void add(const kube::ObjectKey& key, const Health& health, int change);
  void name(const Group& group, const std::string& model, std::string_view reason, int change);

  Metrics& metrics_;
  std::map<kube::ObjectKey, Health> counted_;
  std::map<Group, std::map<std::string, std::string_view>> failing_;  // reasons by model
};

}  // namespace dynamod::controllers::model
