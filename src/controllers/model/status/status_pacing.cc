#include "controllers/model/status/status_pacing.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <functional>
#include <string_view>

#include "kinds/model/reasons.h"
#include "kinds/model/warnings.h"
#include "kube/condition.h"

namespace dynamod::controllers::model {

namespace {

constexpr std::size_t kObjectBytes = 2000;   // metadata, managedFields, spec and conditions
constexpr std::size_t kEndpointBytes = 130;  // field names, punctuation and the timestamp
constexpr int kLargeChangeDivisor = 4;       // a quarter of the endpoints

// The reasons between which a model that serves requests alternates while single pods restart.
bool is_serving(std::string_view reason) {
  return reason == kinds::Reason::kEndpointsDiscovered || reason == kinds::Reason::kOnDemand ||
         reason == kinds::Reason::kNotReady;
}

bool keeps_conditions(const kinds::DynamoModelStatus& stored,
                      const kinds::DynamoModelStatus& next) {
  if (stored.conditions.size() != next.conditions.size()) return false;
  return std::ranges::all_of(next.conditions, [&](const kube::Condition& condition) {
    const kube::Condition* old = kube::find_condition(stored.conditions, condition.type);
    if (old == nullptr) return false;
    return (old->status == condition.status && old->reason == condition.reason) ||
           (is_serving(old->reason) && is_serving(condition.reason));
  });
}

// Leaves out messages and timestamps, which change while nothing happens to a worker.
std::size_t hash_endpoints(const kinds::DynamoModelStatus& status) {
  std::size_t hash = 0;
  for (const kinds::ModelEndpoint& endpoint : status.endpoints) {
    for (const Text* text : {&endpoint.pod_uid, &endpoint.container_id, &endpoint.reason})
      hash = (hash * 31) + std::hash<std::string_view>()(std::string_view(*text));
  }
  return hash;
}

}  // namespace

bool routes_alike(const std::optional<kinds::CanaryStatus>& a,
                  const std::optional<kinds::CanaryStatus>& b) {
  if (a && b) return a->accepted == b->accepted && a->weight == b->weight;
  return !(a && a->accepted) && !(b && b->accepted);
}

bool changes_health(const kinds::DynamoModelStatus& stored, const kinds::DynamoModelStatus& next) {
  if (stored.observed_generation != next.observed_generation || stored.accepted != next.accepted)
    return false;
  return std::ranges::any_of(
      std::array{kinds::kDegradedCondition, kinds::kFetchFailedCondition},
      [&](std::string_view type) {
        const kube::Condition* before = kube::find_condition(stored.conditions, type);
        const kube::Condition* after = kube::find_condition(next.conditions, type);
        return before == nullptr || after == nullptr ? before != after : *before != *after;
      });
}

bool is_paced(const kinds::DynamoModel& model, const kinds::DynamoModelStatus& next) {
  const kinds::DynamoModelStatus& stored = model.status;
  if (next.endpoints.size() < kLargeStatusEndpoints || model.metadata.deleting()) return false;
  if (stored.observed_generation != next.observed_generation) return false;
  if (stored.accepted != next.accepted) return false;  // gateways wait for it
  if (!routes_alike(stored.canary, next.canary)) return false;
  if (kinds::warnings_of(stored) != kinds::warnings_of(next)) return false;
  if (stored.last_handled_reconcile_at != next.last_handled_reconcile_at) return false;
  const int change = std::abs(next.ready_endpoints - stored.ready_endpoints);
  return change * kLargeChangeDivisor < next.total_endpoints && keeps_conditions(stored, next);
}

std::size_t stored_bytes(const kinds::DynamoModelStatus& status) {
  std::size_t bytes = kObjectBytes;
  for (const kinds::ModelEndpoint& one : status.endpoints) {
    bytes += kEndpointBytes;
    for (const Text* text : {&one.address, &one.pod_name, &one.pod_uid, &one.container_id,
                             &one.reason, &one.message, &one.source, &one.digest, &one.revision})
      bytes += std::string_view(*text).size();
  }
  return bytes;
}

Duration ByteBudget::time_for(std::size_t bytes) const {
  const std::chrono::duration<double> seconds(static_cast<double>(bytes) /
                                              static_cast<double>(rate_.bytes_per_second));
  return std::chrono::duration_cast<Duration>(seconds);
}

SteadyTime ByteBudget::reserve(std::size_t bytes, SteadyTime now) {
  full_at_ = std::max(full_at_, now) + time_for(bytes);
  return std::max(now, full_at_ - time_for(rate_.burst_bytes));
}

SteadyTime StatusPacer::due(Ticket& ticket, const kinds::DynamoModelStatus& status,
                            SteadyTime now) {
  // Reservations that passed unused would otherwise let all models write at the same moment.
  if (!ticket.unchanged_since) finish(ticket, now);
  const std::size_t hash = hash_endpoints(status);
  if (!ticket.unchanged_since || hash != ticket.endpoints_hash) ticket.unchanged_since = now;
  ticket.endpoints_hash = hash;
  if (!ticket.changing_at) ticket.changing_at = changing_.reserve(stored_bytes(status), now);
  const SteadyTime quiet_from = *ticket.unchanged_since + quiet_period_;
  if (!ticket.quiet_at && quiet_from <= now && now < *ticket.changing_at)
    ticket.quiet_at = quiet_.reserve(stored_bytes(status), now);
  return std::min(*ticket.changing_at, ticket.quiet_at.value_or(quiet_from));
}

SteadyTime StatusPacer::health_due(Ticket& ticket, const kinds::DynamoModelStatus& status,
                                   SteadyTime now) {
  if (!ticket.health_at) ticket.health_at = health_.reserve(stored_bytes(status), now);
  return *ticket.health_at;
}

void StatusPacer::finish(Ticket& ticket, SteadyTime now) {
  if (ticket.health_at <= now) ticket.health_at.reset();
  if (ticket.changing_at <= now) ticket.changing_at.reset();
  if (ticket.quiet_at <= now) ticket.quiet_at.reset();
  ticket.unchanged_since.reset();
}

}  // namespace dynamod::controllers::model
