// What `why` knows about a model and its surroundings, and how it is read from a cluster.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kinds/model/dynamo_model.h"
#include "ui/diagnosis/installation.h"

namespace dynamod::diagnosis {

// The answer to GET /v1/loras through a port-forward, for a worker that the operator cannot reach.
struct WorkerProbe {
  std::uint16_t port = 0;                        // the one that the operator calls
  std::optional<std::uint16_t> answers_on = {};  // It is `port`, or another port of the pod.
};

struct ModelFacts {
  std::string ns = {};
  std::string name = {};
  WallTime now = {};
  Result<kinds::DynamoModel> model = {};
  // If the model is missing, these namespaces have one of that name.
  std::vector<std::string> namesakes = {};
  Installation installation = {};
  Listing workers = {};            // the namespace's pods that serve any base model
  Listing gateways = {};           // its gateway pods
  Listing workloads = {};          // its graphs, component deployments, Deployments, StatefulSets
  Listing workers_elsewhere = {};  // if it has no worker of the base model: those of all namespaces
  Listing events = {};             // if a pod is not ready: core/v1 Warnings about its pods
  std::map<std::string, Result<WorkerProbe>> probes = {};  // The key is the pod's name.
  // The caller copies it from a view of the base model.
  std::vector<view::Attention> attention = {};
  std::string unasked_frontend = {};  // It comes from the same view.
  Listing weights_pods = {};          // the namespace's pods with managed weights
  std::string digest = {};            // It comes from the model's row in that view.
  view::Base base = {};               // It is the base model's row in that view, if it has one.
};

// Waits a few seconds for the operator to catch up with a recent change. What cannot be read is
// recorded in the facts; only an error in reading the model itself is returned.
[[nodiscard]] Async<ModelFacts> gather_model_facts(ClusterReader& reader, std::string ns,
                                                   std::string name, ui::ShellCommands commands);

// Whether the status describes the current spec.
[[nodiscard]] inline bool is_observed(const kinds::DynamoModel& model) {
  return !model.status.conditions.empty() &&
         model.status.observed_generation >= model.metadata.generation;
}

}  // namespace dynamod::diagnosis
