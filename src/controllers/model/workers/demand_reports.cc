// Compares each list with the one before.
#include "controllers/model/workers/demand_reports.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

namespace dynamod::controllers::model {

namespace {

// An adapter that has ended an engine must not be sent to others by the operator. A stalled engine
// is no fault of the adapter.
bool calls_for_check(const worker::VersionFailure& failure, lora::EndpointReason reason) {
  if (reason == lora::EndpointReason::kUnreachable) return false;
  return failure.is_load || reason != lora::EndpointReason::kTimeout;
}

using FailureKey = std::tuple<std::string, std::string, std::string, lora::EndpointReason>;

std::set<FailureKey> failures_in(const std::multimap<std::string, DemandReport>& reports) {
  std::set<FailureKey> keys;
  for (const auto& [uid, report] : reports) {
    if (report.failure) keys.emplace(uid, report.source, report.revision, *report.failure);
  }
  return keys;
}

}  // namespace

std::vector<std::string> DemandReports::set(const Text& pod_uid, const worker::ListOutcome& list) {
  Reports now;
  for (const worker::ResidentCopy& copy : list.resident) {
    now.emplace(copy.uid,
                DemandReport{.pod_uid = pod_uid, .revision = copy.revision, .digest = copy.digest});
  }
  for (const worker::VersionFailure& failure : list.failures) {
    const lora::EndpointReason reason =
        lora::parse_endpoint_reason(failure.reason).value_or(lora::EndpointReason::kLoadFailed);
    if (!calls_for_check(failure, reason)) continue;
    now.emplace(failure.version.uid, DemandReport{.pod_uid = pod_uid,
                                                  .source = failure.version.source,
                                                  .revision = failure.version.revision,
                                                  .failure = reason});
  }

  const Reports before = std::exchange(by_pod_[pod_uid], {});
  for (const auto& [uid, report] : before) {
    const auto pods = pods_by_model_.find(uid);
    if (pods == pods_by_model_.end()) continue;
    pods->second.erase(pod_uid);
    if (pods->second.empty()) pods_by_model_.erase(pods);
  }
  for (const auto& [uid, report] : now) pods_by_model_[uid].insert(pod_uid);

  std::vector<FailureKey> differences;
  std::ranges::set_symmetric_difference(failures_in(before), failures_in(now),
                                        std::back_inserter(differences));
  if (now.empty()) {
    by_pod_.erase(pod_uid);
  } else {
    by_pod_[pod_uid] = std::move(now);
  }
  std::vector<std::string> changed;
  changed.reserve(differences.size());
  for (FailureKey& key : differences) changed.push_back(std::move(std::get<0>(key)));
  return changed;
}

std::vector<DemandReport> DemandReports::find(const std::string& model_uid) const {
  std::vector<DemandReport> reports;
  const auto pods = pods_by_model_.find(model_uid);
  if (pods == pods_by_model_.end()) return reports;
  for (const Text& pod_uid : pods->second) {
    const auto [first, end] = by_pod_.at(pod_uid).equal_range(model_uid);
    for (auto entry = first; entry != end; ++entry) reports.push_back(entry->second);
  }
  return reports;
}

}  // namespace dynamod::controllers::model
