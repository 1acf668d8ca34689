// The API calls of a rollout: a model's history, changes of its spec, and waiting for their effect.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "kinds/model/dynamo_model.h"
#include "kinds/model/source_history.h"
#include "kube/client/kube_client.h"
#include "ui/rollout/progress.h"

namespace dynamod::rollout {

using OnWaiting = std::function<void(const std::string& text)>;

struct Wait {
  std::function<Progress(const kinds::DynamoModel&)> progress_of;
  Duration limit = {};
  // Called with each new text while the stage is kWaiting.
  OnWaiting on_waiting = {};
};

struct Waited {
  kinds::DynamoModel model;
  Progress progress;  // kWaiting if the limit was reached
};

// The webhook's rules for a spec. Error kInvalid.
[[nodiscard]] Result<> validate_change(const kinds::DynamoModel& model,
                                       const kinds::DynamoModelSpec& spec);

class ModelClient {
 public:
  // Both outlive it.
  ModelClient(client::KubeClient& client, Clock& clock) : client_(client), clock_(clock) {}

  // Returns the model's revisions, oldest first.
  [[nodiscard]] Async<std::vector<kinds::SourceRevision>> history(kinds::DynamoModel model);

  // Changes the spec, and also sets `annotations`. Returns the stored model. Errors: kInvalid if
  // the spec is invalid or the CRD lacks one of its fields, kConflict if another client has changed
  // the spec since `model` was read.
  [[nodiscard]] Async<kinds::DynamoModel> change_spec(kinds::DynamoModel model,
                                                      kinds::DynamoModelSpec spec,
                                                      json::object annotations = {});

  // Outlasts an API server that is briefly away. Error kConflict if the spec changes meanwhile.
  [[nodiscard]] Async<Waited> wait(kinds::DynamoModel model, Wait wait);

  // Deletes this very object, and waits up to `limit` until it is gone: error kTimeout. Zero does
  // not wait. Returns the operator's warnings about workers that it could not reach, as far as the
  // caller may list events. While it waits, `on_waiting` gets each new text that names workers.
  [[nodiscard]] Async<std::vector<std::string>> remove(kinds::DynamoModel model, Duration limit,
                                                       OnWaiting on_waiting = {});

 private:
  Task<std::vector<std::string>> deletion_warnings(kube::ObjectMeta deleted, Duration took);

  // Error kConflict if it is another object or generation by now.
  Async<kinds::DynamoModel> read_again(kube::ObjectMeta known);

  client::KubeClient& client_;
  Clock& clock_;
};

}  // namespace dynamod::rollout
