// Which pods of a namespace answer requests for a model.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/text/url.h"
#include "kinds/model/dynamo_model.h"
#include "kube/client/kube_client.h"
#include "kube/pod.h"

namespace dynamod::ui {

// What the name that a user typed refers to.
struct NamedModel {
  std::string name = {};  // Clients send this name.
  std::string base = {};
  // It points into the list that was searched, and is null for a base model.
  const kinds::DynamoModel* adapter = nullptr;
  std::string near = {};  // a similar name of a DynamoModel, if none has this one
};

// `word` is a DynamoModel's spec.modelName, else its object name, else the name of a base model.
[[nodiscard]] NamedModel name_model(const std::string& word,
                                    const std::vector<kinds::DynamoModel>& models);

struct ModelRoutes {
  std::string model = {};
  std::vector<Url> peers = {};   // never empty; the host is a pod's name. To be tried in order
  std::string hint = {};         // what to add if no peer knows the model
  bool is_base_instead = false;  // The user has named an object that is no adapter.
};

// The ready frontends of the graphs that `workers` (the pods of the base model) belong to, then
// the plain engines that hold the model. Without workers, every ready frontend: a graph need not
// declare its model. Error kNotFound says why there is no pod to ask.
[[nodiscard]] Result<ModelRoutes> plan_routes(const NamedModel& model,
                                              const std::vector<kube::Pod>& workers,
                                              const std::vector<kube::Pod>& frontends);

// The ready gateways that serve the model's base, without those that need TLS, which a port-forward
// does not speak. Empty if there is none.
[[nodiscard]] std::optional<ModelRoutes> gateway_routes(const NamedModel& model,
                                                        const std::vector<kube::Pod>& gateways);

// Reads the namespace and applies these functions. A gateway is preferred.
[[nodiscard]] Async<ModelRoutes> find_routes(client::KubeClient& client, std::string ns,
                                             std::string word);
// Works like find_routes() for a model that is known, so only pods are read. `model.adapter`
// outlives the call.
[[nodiscard]] Async<ModelRoutes> find_pod_routes(client::KubeClient& client, std::string ns,
                                                 NamedModel model);

// Returns the URL that an OpenAI client needs for a base model and its adapters. In a cluster it
// names a Service. Fails if no gateway, frontend or engine is ready.
[[nodiscard]] Async<std::string> find_base_url(client::KubeClient& client, std::string ns,
                                               std::string base);

}  // namespace dynamod::ui
