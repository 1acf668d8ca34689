// What the operator decides about a base DynamoModel that pods name: its pin, each worker's order,
// and status.weights. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kinds/model/source_policy.h"
#include "kinds/model/weights_pin.h"
#include "kube/pod.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::controllers::model {

// What a pod asks for. It is read from its agent's variables, which cannot change.
struct WeightsRequest {
  std::vector<weights::Reference> references = {};
  std::string engine_model = {};     // "" if it is not known
  std::string engine_revision = {};  // "" for none
  weights::Needs needs = {};         // The engine has these for the model that it serves.
};

[[nodiscard]] WeightsRequest weights_request_of(const kube::Pod& pod);

// A step or a failure, with its message.
struct WeightsState {
  weights::Reason reason = weights::Reason::kWorkerStarting;
  std::string message = {};

  friend bool operator==(const WeightsState&, const WeightsState&) = default;
};

struct WeightsWorkerView {
  std::string pod_name = {};
  WeightsRequest request = {};
  // The spec.modelName of each of its references; "" where the object does not exist.
  std::vector<std::string> model_names = {};
  // The agent's last answer, unless it has been silent for long.
  std::optional<weights::Report> report = {};
  std::string asked_hash = {};  // the WeightsPlan::source_hash of the order that it has answered
  bool is_awaited = false;      // Its first answer is on its way.
  WeightsState contact = {};    // why there is no report
};

struct WeightsWorld {
  std::string name;
  const kinds::DynamoModel* model = nullptr;  // null if it does not exist
  kinds::WeightsStatus stored = {};
  const kinds::SourcePolicy* policy = nullptr;
  std::vector<WeightsWorkerView> workers = {};  // by pod name
};

struct WeightsWorkerPlan {
  weights::Order order = {};  // without holders and origins
  WeightsState state = {};
};

struct WeightsPlan {
  std::string source_hash = {};
  // The annotation and the status are written before the orders are sent.
  std::optional<kinds::PinRecord> record = {};
  kinds::WeightsStatus status = {};
  std::vector<WeightsWorkerPlan> workers = {};  // those of the world
};

[[nodiscard]] WeightsPlan plan_weights(const WeightsWorld& world);

// How long after its last write a status that has changed like this may be written; nothing if the
// change is too small. So a worker's download costs at most 50 writes, however long it takes.
[[nodiscard]] std::optional<Duration> weights_write_pause(const kinds::WeightsStatus& stored,
                                                          const kinds::WeightsStatus& status);

}  // namespace dynamod::controllers::model
