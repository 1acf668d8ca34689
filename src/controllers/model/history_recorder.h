// Stores each version that a model replaces as a ControllerRevision, so that a rollback can find
// it. Revisions are listed when needed and not watched, so they cost no memory. For existing models
// that lack the history annotation, the recorder also spreads the writes that add it over time.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/context.h"
#include "base/system/faults.h"
#include "controllers/model/state/world.h"
#include "kinds/model/source_policy.h"
#include "kube/client/kube_client.h"
#include "kube/runtime/event_recorder.h"

namespace dynamod::controllers::model {

// The pause between adding the annotation to two existing models. 10,000 take under 9 minutes.
inline constexpr Duration kAdoptionPause = std::chrono::milliseconds(50);
// After this many failed attempts to record the replaced source, an update proceeds without it.
// It does so at once if the API server refuses the request, for example as forbidden.
inline constexpr unsigned kRecordAttemptsMax = 5;

class HistoryRecorder {
 public:
  // The services must outlive the recorder.
  struct Services : Context {
    Faults& faults;
    client::KubeClient& client;
    runtime::EventRecorder& events;
  };

  explicit HistoryRecorder(Services services) : services_(services) {}

  // Returns the value for world.history. The rest of `world` must already be observed.
  [[nodiscard]] HistoryView observe(const ModelWorld& world, const kinds::SourcePolicy& policy);

  // Records `replaced`; call it before the annotations forget that version. Repeating it is safe.
  // Returns an error while a retry may help. Otherwise it warns and succeeds. Without `replaced`,
  // a model that a backup has restored takes over the revisions of the UID in its annotation.
  // The result is the next HistoryRecord::digests.
  [[nodiscard]] Async<std::vector<std::string>> record(ModelPtr model,
                                                       std::optional<kinds::PastSource> replaced);

  // Drops the state of a model that no longer exists.
  void forget(const kube::ObjectKey& key);

 private:
  struct Adoption {
    HistoryRecord record;
    SteadyTime at;
  };

  Async<std::vector<std::string>> write_revisions(ModelPtr model,
                                                  std::optional<kinds::PastSource> replaced);

  Services services_;
  std::map<kube::ObjectKey, Adoption> adoptions_;
  std::map<kube::ObjectKey, unsigned> failures_;  // Counts consecutive failed writes.
  SteadyTime last_adoption_ = SteadyTime::min();
};

}  // namespace dynamod::controllers::model
