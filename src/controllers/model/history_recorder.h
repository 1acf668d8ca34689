// Writes the ControllerRevisions of replaced sources, and paces the first annotation of models that
// an older operator has left.
#pragma once

#include <chrono>
#include <map>
#include <optional>

#include "base/context.h"
#include "base/system/faults.h"
#include "controllers/model/state/world.h"
#include "kinds/model/source_policy.h"
#include "kube/client/kube_client.h"
#include "kube/runtime/event_recorder.h"

namespace dynamod::controllers::model {

// Between the first annotations of two such models: 10,000 take under 9 minutes.
inline constexpr Duration kAdoptionPause = std::chrono::milliseconds(50);
// An update waits for so many attempts to record the source that it replaces.
inline constexpr unsigned kRecordAttemptsMax = 5;

class HistoryRecorder {
 public:
  // All outlive the recorder.
  struct Services : Context {
    Faults& faults;
    client::KubeClient& client;
    runtime::EventRecorder& events;
  };

  explicit HistoryRecorder(Services services) : services_(services) {}

  // `world` is complete but for its history.
  [[nodiscard]] HistoryView observe(const ModelWorld& world, const kinds::SourcePolicy& policy);

  // Records `replaced`; call it before the annotation forgets that source. Repeating it is safe.
  // Returns an error while a retry may help. Otherwise it warns and succeeds. Without `replaced`,
  // a model that a backup has restored takes over the revisions of the UID in its annotation.
  [[nodiscard]] Async<> record(ModelPtr model, std::optional<kinds::PastSource> replaced);

  // The model is gone.
  void forget(const kube::ObjectKey& key);

 private:
  struct Adoption {
    HistoryRecord record;
    SteadyTime at;
  };

  Async<> write_revisions(ModelPtr model, std::optional<kinds::PastSource> replaced);

  Services services_;
  std::map<kube::ObjectKey, Adoption> adoptions_;
  std::map<kube::ObjectKey, unsigned> failures_;  // in a row
  SteadyTime last_adoption_ = SteadyTime::min();
};

}  // namespace dynamod::controllers::model
