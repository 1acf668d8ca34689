// The status decides what serves. The spec supplies URIs, and what an older operator did not write.
#include "kinds/model/serving.h"

#include <algorithm>

#include "base/text/hash.h"

namespace dynamod::kinds {

namespace {

std::uint32_t copies_limit(std::optional<std::int32_t> copies) {
  return copies ? static_cast<std::uint32_t>(std::max(*copies, 1)) : UINT32_MAX;
}

ServedVersion stable_version(const DynamoModelSpec& spec, const DynamoModelStatus& status) {
  const AcceptedVersion& accepted = *status.accepted;
  const bool has_own_limit = accepted.max_replicas || !spec.placement;
  return {.accepted = &accepted,
          .source = spec.source && is_source_of(*spec.source, accepted) ? &*spec.source : nullptr,
          .loads_on_demand = is_served_on_demand(spec, status.accepted),
          .copies_max =
              copies_limit(has_own_limit ? accepted.max_replicas : spec.placement->max_replicas)};
}

// After a promotion its source is spec.source. If the spec has it in neither place, it was aborted
// or replaced, and takes no traffic even while the operator is down.
ServedVersion canary_version(const DynamoModelSpec& spec, const CanaryStatus& status,
                             const ServedVersion& stable) {
  // At zero replicas, the status only keeps the canary's revision for the scale-up.
  if (!status.accepted || (wants_no_copies(spec) && status.weight <= 0)) return {};
  const bool has_replicas = spec.policy() == PlacementPolicy::kReplicas;
  for (const ModelSource* source :
       {spec.canary ? &spec.canary->source : nullptr, spec.source ? &*spec.source : nullptr}) {
    if (source == nullptr || !is_source_of(*source, *status.accepted)) continue;
    return {.accepted = &*status.accepted,
            .source = source,
            .loads_on_demand = !status.accepted->loads_denied,
            .copies_max =
                has_replicas ? copies_limit(spec.placement->kept_copies()) : stable.copies_max};
  }
  return {};
}

}  // namespace

Serving serving_of(const DynamoModelSpec& spec, const DynamoModelStatus& status) {
  const auto& accepted = status.accepted;
  if (!accepted || accepted->source_hash.empty() || accepted->model_name.empty()) return {};
  Serving serving{.availability = Availability::kKept, .stable = stable_version(spec, status)};
  // A suspended model keeps its copies whatever the spec says, and so does one without an operator.
  const bool has_copies = status.ready_endpoints > 0 || status.outdated_endpoints > 0;
  if (serving.stable.loads_on_demand) {
    serving.availability = Availability::kOnDemand;
  } else if (wants_no_copies(spec) && !has_copies) {
    serving.availability = Availability::kScaledToZero;
    return serving;
  }
  if (status.canary) {
    serving.canary = canary_version(spec, *status.canary, serving.stable);
    serving.canary_weight = static_cast<std::uint32_t>(
        std::clamp<std::int64_t>(status.canary->weight, 0, kCanaryWeightMax));
  }
  return serving;
}

bool wants_no_copies(const DynamoModelSpec& spec) {
  return spec.policy() == PlacementPolicy::kReplicas && spec.placement->kept_copies() <= 0;
}

// After a change of policy there is no revision at first, and loads could differ in content.
bool is_served_on_demand(const DynamoModelSpec& spec,
                         const std::optional<AcceptedVersion>& accepted) {
  return accepted && accepted->policy.value_or(spec.policy()) == PlacementPolicy::kOnDemand &&
         !accepted->loads_denied && !accepted->revision.empty();
}

bool is_source_of(const ModelSource& source, const AcceptedVersion& accepted) {
  return sha256_hex(source.uri) == accepted.source_hash &&
         (source.digest.empty() || source.digest == accepted.digest);
}

}  // namespace dynamod::kinds
