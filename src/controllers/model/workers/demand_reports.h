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

// A model for which an agent lists other copies or failures than it did before.
struct DemandChange {
  std::string model_uid = {};
  bool has_other_failures = false;  // If this is false, only the loaded copies differ.

  friend bool operator==(const DemandChange&, const DemandChange&) = default;
};

class DemandReports {
 public:
  // Replaces what the pod has reported, and returns the differences. The order of a list and the
  // wording of a failure are no difference.
  std::vector<DemandChange> set(const Text& pod_uid, const worker::ListOutcome& list);

  [[nodiscard]] std::vector<DemandReport> find(const std::string& model_uid) const;
  // Returns the UIDs of the models for which the pod lists something.
  [[nodiscard]] std::set<std::string> models_on(const Text& pod_uid) const;

 private:
  // The key is the model's UID and the pod's UID.
  std::map<std::pair<std::string, Text>, std::vector<DemandReport>> reports_;
  std::map<Text, std::set<std::string>> models_by_pod_;
};

}  // namespace dynamod::controllers::model
