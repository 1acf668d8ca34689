// What the operator decides about a base DynamoModel that pods name: its pin, each worker's order,
// and status.weights. Pure.
//
// The pin makes all workers run the same bytes. Until there is one, the orders ask agents to list
// the source. Once no agent's first answer is awaited, the first result by pod name becomes the
// pin, if all reporting agents know its weights::Rule and it has any digest that the spec requires.
// If the listing yields no digest, the first complete download supplies it. A restored object lists
// the revision in its pin annotation, if that was made for the same spec.
//
// A pinned revision or digest never changes, so other weights need a new DynamoModel. If the pinned
// fields of the spec are edited, the status reports kPinConflict, and the orders follow the spec in
// the pin annotation. New workers thus still get the pinned files.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kinds/model/source_policy.h"
#include "kinds/model/weights_pin.h"
#include "kube/pod.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::controllers::model {

// The weights that a pod asks for. They are read from its containers' environment variables and
// its engine's command, which unlike annotations cannot change while the pod exists.
struct WeightsRequest {
  std::vector<weights::Reference> references = {};
  std::string engine_model = {};     // "" if it is not known
  std::string engine_revision = {};  // "" for none
  weights::Needs needs = {};         // what the engine requires of the model that it serves
};

[[nodiscard]] WeightsRequest weights_request_of(const kube::Pod& pod);

// The step that a worker has reached, or the reason why it has failed.
struct WeightsState {
  weights::Reason reason = weights::Reason::kWorkerStarting;
  std::string message = {};

  friend bool operator==(const WeightsState&, const WeightsState&) = default;
};

// What the operator knows about one pod that names the model.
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

// The input of plan_weights(). `stored` is the current status.weights, and `policy` must be set.
struct WeightsWorld {
  std::string name;
  const kinds::DynamoModel* model = nullptr;  // null if it does not exist
  kinds::WeightsStatus stored = {};
  const kinds::SourcePolicy* policy = nullptr;
  std::vector<WeightsWorkerView> workers = {};  // sorted by pod name
};

struct WeightsWorkerPlan {
  // WeightsFleet sets `holders`, `origins`, `pod`, `ended_pods` and `resolve_after_seconds` when it
  // sends the order.
  weights::Order order = {};
  WeightsState state = {};
};

struct WeightsPlan {
  std::string source_hash = {};
  // The pin's annotation. The caller must store it, and a status that changes the pin, before it
  // sends the orders.
  std::optional<kinds::PinRecord> record = {};
  kinds::WeightsStatus status = {};
  std::vector<WeightsWorkerPlan> workers = {};  // parallel to WeightsWorld::workers
};

// Returns an order for every worker. A worker that must not get the files gets an order with only
// the refusal, which also becomes its state. The first of these reasons that applies is used:
//
//   1. kPinConflict: the spec was edited, and the pin annotation does not have the pinned spec.
//   2. kWeightsNotFound: the model does not exist, or its spec cannot provide weights.
//   3. kSourceDenied: the source policy forbids the source.
//   4. kPinConflict: some worker already has other content than the pinned one.
//   5. kWeightsMismatch: this pod's engine could not start from the model's name, revision or
//      files, or the pod names two models with the same modelName.
//   6. kDigestMismatch: this pod names another digest than the pinned one.
//
// A worker that already has files (Report::held) keeps the state that it reports, and is refused
// only in the first three cases.
[[nodiscard]] WeightsPlan plan_weights(const WeightsWorld& world);

// Returns how long after the last write the new status may be written, or nothing if the change is
// too small to write. A changed pin never waits. The progress of one worker's download costs at
// most 50 writes, however long it takes.
[[nodiscard]] std::optional<Duration> weights_write_pause(const kinds::WeightsStatus& stored,
                                                          const kinds::WeightsStatus& status);

}  // namespace dynamod::controllers::model
