// What a person wants to know of an object at a glance: is it ready, and if not, what does it wait
// for. Pure; for the view of `dynamod up` and for `dynamod status`.
#pragma once

#include <cstdint>
#include <string>

#include "base/document/json.h"

namespace dynamod::cli {

enum class Progress : std::uint8_t { kReady, kWaiting, kFailed };

struct ObjectState {
  Progress progress = Progress::kReady;
  std::string text = {};  // "2 of 2 pods available"; "" where being there is all there is to say
  // Of a pod: how often its containers were restarted, and one that waits after another crash.
  std::int64_t restarts = 0;
  std::string crashing_container = {};
  std::string reason = {};  // This says why a model is waiting, for kinds::ModelWait.
  bool has_warning = false;  // A ready model will not answer as it was trained; `text` says why.

  friend bool operator==(const ObjectState&, const ObjectState&) = default;
};

// `object` is a whole document as the API server gives it. Deployments, StatefulSets, DaemonSets,
// Pods, Jobs, DynamoModels and Dynamo's graphs are read by what they mean; any other kind by its
// condition Ready, if it has one.
[[nodiscard]] ObjectState state_of(const json::object& object);

}  // namespace dynamod::cli
