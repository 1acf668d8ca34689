// The second step of admitting a graph or a component: it is rendered, and an API server validates
// the objects. This file says which objects to validate and what the results mean. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "controllers/graph/render/pod_template.h"
#include "controllers/graph/render/wanted.h"
#include "kube/wire/admission.h"

namespace dynamod::controllers::graph {

// An object that the request would create or change.
struct PlannedObject {
  std::string path = {};  // Names the field that it is rendered from, such as "spec.components[0]".
  Wanted object = {};
  std::optional<Wanted> before = {};  // The stored spec renders this object.
  bool failed_before = false;         // the stored spec could not be rendered
  std::string subject = {};           // Messages show it, as in "its Deployment g-w".
};

struct AdmissionPlan {
  kube::ResourceType type = {};
  std::string name = {};
  kube::Verdict verdict = {};  // what rendering found
  std::vector<PlannedObject> objects = {};
};

// Plans a request that kinds/graph/graph_admission.h has allowed. The plan is empty for deletions,
// for changes of replicas alone, and for components that a graph created.
[[nodiscard]] AdmissionPlan plan_admission(const kube::AdmissionRequest& request,
                                           const RenderOptions& options);

struct ObjectCheck {
  enum class State : std::uint8_t {
    kUnchecked,  // the API server did not say
    kValid,
    kInvalid,
    kStillInvalid,  // `before` is invalid too
    kNotServed,     // the cluster lacks the CRD of an extension
  };

  State state = State::kUnchecked;
  std::string message = {};  // the API server's problems, or why it did not say
};

// `checks` has one entry for each of plan.objects. Only kInvalid and kNotServed refuse the request:
// a graph that was stored with a problem can still be changed, and gets a warning.
[[nodiscard]] kube::AdmissionResponse conclude_admission(const AdmissionPlan& plan,
                                                         std::span<const ObjectCheck> checks);

}  // namespace dynamod::controllers::graph
