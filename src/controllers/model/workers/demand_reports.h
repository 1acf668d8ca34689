// What agents list beside their kept copies, indexed by model.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "controllers/model/state/trial.h"
#include "protocol/worker/worker_client.h"

namespace dynamod::controllers::model {

class DemandReports {
 public:
  // Replaces what the pod has reported. Returns the UIDs of the models whose failures have changed.
  std::vector<std::string> set(const Text& pod_uid, const worker::ListOutcome& list);

  [[nodiscard]] std::vector<DemandReport> find(const std::string& model_uid) const;

 private:
  using Reports = std::multimap<std::string, DemandReport>;  // by model UID

  std::map<Text, Reports> by_pod_;
  std::map<std::string, std::set<Text>> pods_by_model_;
};

}  // namespace dynamod::controllers::model
