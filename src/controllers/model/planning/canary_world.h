// What one reconcile sees of a model's canary. Pure.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "controllers/model/state/world.h"
#include "kinds/model/source_policy.h"

namespace dynamod::controllers::model {

// An endpoint of the base model.
struct CanaryWorker {
  std::string id = {};  // the pod's UID and its incarnation
  Text pod_name = {};
  Text pod_uid = {};
  worker::WorkerTraits traits = {};
  bool is_holder = false;  // the operator keeps the stable version there
  bool answers = false;
  bool is_dynamo = false;
  bool predates_process = false;
};

struct CanaryWorld {
  std::shared_ptr<const kinds::DynamoModel> model = {};
  // status.accepted, as this reconcile will write it.
  std::optional<kinds::AcceptedVersion> stable = {};
  // The stored canary, if spec.source has become its source and `stable` does not name it yet.
  std::optional<kinds::AcceptedVersion> promoted = {};
  // The stored canary, if it has the source in spec.canary and was checked under the same terms.
  std::optional<kinds::AcceptedVersion> stored = {};
  // Why spec.canary cannot be used: it is invalid or denied, or has the stable source.
  std::optional<Obstacle> rejection = {};
  std::optional<Obstacle> pause = {};  // why no worker may be called
  lora::SourceTerms terms = {};
  std::string signers_hash = {};
  std::vector<CanaryWorker> workers = {};  // by pod name
};

// Everything but the workers.
[[nodiscard]] CanaryWorld describe_canary(const ModelWorld& world,
                                          const kinds::SourcePolicy& policy,
                                          std::optional<kinds::AcceptedVersion> stable);

// Whether both name one source, checked against the same digest and keys.
[[nodiscard]] bool has_same_content(const kinds::AcceptedVersion& a,
                                    const kinds::AcceptedVersion& b);

}  // namespace dynamod::controllers::model
