// How `dynamod serve` writes its DynamoModels, as any client would, and reads their status.
#pragma once

#include <string>

#include "kinds/model/dynamo_model.h"
#include "kube/client/kube_client.h"
#include "local/serve/serve_manifests.h"

namespace dynamod::cli {

[[nodiscard]] kube::ObjectKey model_key(std::string object);

struct CheckedModel {
  serve::FoundAdapter adapter = {};
  json::object manifest = {};
  std::string digest = {};  // The check has left these local files in the cache. It may be "".
  bool is_update = false;   // An earlier run has left its object.
  // The model has had these files before. It only stops being parked, or reporting a refusal.
  bool keeps_source = false;

  [[nodiscard]] std::string object() const;
};

// Creates the model, or gives the manifest's source to the existing one, whose other settings stay.
// It proposes the digest, so that agents take the checked files from the cache, also after the
// trainer has overwritten the source.
[[nodiscard]] Async<> apply_checked_model(client::KubeClient* client, CheckedModel model,
                                          WallTime now);

// A null `value` removes the annotation.
[[nodiscard]] Async<> annotate_model(client::KubeClient* client, std::string object,
                                     std::string_view name, json::value value);

// Makes `status`, `why` and the gateway report that the adapter's files were refused. An adapter
// without a model gets a suspended one, which the next apply_checked_model() resumes.
[[nodiscard]] Async<> record_refusal(client::KubeClient* client, serve::ModelManifests* manifests,
                                     serve::FoundAdapter adapter, Error error);

// Whether its current spec and its last proposal are served, or have failed.
[[nodiscard]] bool has_outcome(const kinds::DynamoModel& model);
// "NAME: REASON: what is wrong", and where to find the fix.
[[nodiscard]] std::string failure_text(const kinds::DynamoModel& model);

// The pause after a poll that took this long.
[[nodiscard]] Duration poll_pause(Duration took);

}  // namespace dynamod::cli
