// What agents list beside their kept copies, indexed by model.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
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
  // The key is the model's UID and the pod's UID.
  std::map<std::pair<std::string, Text>, std::vector<DemandReport>> reports_;
  std::map<Text, std::set<std::string>> models_by_pod_;
};

}  // namespace dynamod::controllers::model
