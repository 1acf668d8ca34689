// Compares each list with the one before.
#include "controllers/model/workers/demand_reports.h"

#include <algorithm>
#include <tuple>

namespace dynamod::controllers::model {

namespace {

// An adapter that has ended an engine must not be sent to others by the operator. A stalled engine
// is no fault of the adapter.
bool calls_for_check(const worker::VersionFailure& failure, lora::EndpointReason reason) {
  if (reason == lora::EndpointReason::kUnreachable) return false;
  return failure.is_load || reason != lora::EndpointReason::kTimeout;
}

auto failures_in(const std::vector<DemandReport>& reports) {
  std::set<std::tuple<std::string, std::string, lora::EndpointReason>> failures;
  for (const DemandReport& report : reports) {
    if (report.failure) failures.emplace(report.source, report.revision, *report.failure);
  }
  return failures;
}

}  // namespace

std::vector<DemandChange> DemandReports::set(const Text& pod_uid, const worker::ListOutcome& list) {
  std::map<std::string, std::vector<DemandReport>> now;  // The key is the model's UID.
  if (const auto before = models_by_pod_.extract(pod_uid)) {
    for (const std::string& uid : before.mapped()) now[uid];
  }
  for (const worker::ResidentCopy& copy : list.resident)
    now[copy.uid].push_back({pod_uid, copy.source, copy.revision, copy.digest});
  for (const worker::ResidentCopy& copy : list.first_loads)
    now[copy.uid].push_back({pod_uid, copy.source, copy.revision, copy.digest, {}, true});
  for (const worker::VersionFailure& failure : list.failures) {
    const auto& version = failure.version;
    const lora::EndpointReason reason =
        lora::parse_endpoint_reason(failure.reason).value_or(lora::EndpointReason::kLoadFailed);
    if (calls_for_check(failure, reason))
      now[version.uid].push_back({pod_uid, version.source, version.revision, "", reason});
  }
  std::vector<DemandChange> changed;
  for (auto& [uid, reports] : now) {
    std::vector<DemandReport>& stored = reports_[{uid, pod_uid}];
    if (!std::ranges::is_permutation(stored, reports))
      changed.push_back({uid, failures_in(stored) != failures_in(reports)});
    stored = std::move(reports);
    if (stored.empty()) {
      reports_.erase({uid, pod_uid});
    } else {
      models_by_pod_[pod_uid].insert(uid);
    }
  }
  return changed;
}

std::vector<DemandReport> DemandReports::find(const std::string& model_uid) const {
  std::vector<DemandReport> found;
  for (auto entry = reports_.lower_bound({model_uid, {}});
       entry != reports_.end() && entry->first.first == model_uid; ++entry)
    found.insert(found.end(), entry->second.begin(), entry->second.end());
  return found;
}

std::set<std::string> DemandReports::models_on(const Text& pod_uid) const {
  const auto found = models_by_pod_.find(pod_uid);
  return found == models_by_pod_.end() ? std::set<std::string>() : found->second;
}

}  // namespace dynamod::controllers::model
