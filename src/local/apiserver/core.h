// What every handler works with: the store, the registry, the doors, and the functions that
// outsiders inject. One value, made by ApiServer, that outlives all requests.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "base/log.h"
#include "base/metrics.h"
#include "base/system/clock.h"
#include "base/system/offload.h"
#include "base/system/rng.h"
#include "kube/pod_streams.h"
#include "kube/wire/admission.h"
#include "local/apiserver/registry/registry.h"
#include "local/apiserver/store/store.h"

namespace dynamod::apiserver {

// In-process admission of one resource ("dynamomodels.nvidia.com"): called for creates, updates and
// deletes of the main resource and its subresources, after validation.
using Admission = std::function<kube::AdmissionResponse(const kube::AdmissionRequest&)>;
using Admissions = std::map<std::string, Admission, std::less<>>;

// What an object of one resource is completed with before it is looked at, when its main resource
// is written; `old` is null for a new one. On a cluster a mutating webhook does that.
using Completion = std::function<void(json::object& object, const json::object* old)>;
using Completions = std::map<std::string, Completion, std::less<>>;

// Converts an object of a custom resource in place to `api_version`, which it does not have yet.
using Conversion = std::function<Result<>(json::object& object, std::string_view api_version)>;
// By resource name; a resource without one has its apiVersion rewritten.
using Conversions = std::map<std::string, Conversion, std::less<>>;

class WebhookConversions;

struct Core {
  Executor executor;
  Store& store;
  Registry& registry;
  Clock& clock;
  Rng& rng;
  Offload& offload;
  const Log& log;
  Metrics& metrics;
  const Admissions& admissions;
  const Completions& completions;
  WebhookConversions& webhooks;
  kube::PodStreams* pod_streams = nullptr;  // null: no node runs pods
};

}  // namespace dynamod::apiserver
