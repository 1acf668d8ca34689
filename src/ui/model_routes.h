// Which pods of a namespace answer requests for a model, and under which name. The name depends on
// the pod, so `list`, `ask` and the playground all take both from plan_routes().
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/text/url.h"
#include "kinds/model/dynamo_model.h"
#include "kube/client/kube_client.h"
#include "kube/pod.h"
#include "kube/service.h"

namespace dynamod::ui {

// What the name that a user typed refers to.
struct NamedModel {
  std::string name = {};  // Clients send this name to a gateway.
  std::string base = {};
  // It points into the list that was searched, and is null for a base model.
  const kinds::DynamoModel* adapter = nullptr;
  std::string near = {};  // a similar name of a DynamoModel, if none has this one
};

// `word` is a DynamoModel's spec.modelName, else its object name, else the name of a base model.
[[nodiscard]] NamedModel name_model(const std::string& word,
                                    const std::vector<kinds::DynamoModel>& models);

// Returns whether the gateway's --adapters-from covers the model name.
[[nodiscard]] bool has_folder_for(const kube::Pod& gateway, const std::string& name);

// The pods of one namespace that may take requests.
struct ServingPods {
  std::vector<kube::Pod> gateways = {};
  std::vector<kube::Pod> frontends = {};
  std::vector<kube::Pod> workers = {};  // They are those of all base models.
};

struct Peer {
  Url url = {};                     // The host is a pod's name, unless the user has named a server.
  std::string model = {};           // This name selects the model there.
  std::string adapter_prefix = {};  // There, each adapter's name starts with it.
};

struct ModelRoutes {
  std::string model = {};
  std::vector<Peer> peers = {};  // never empty; to be tried in order
  std::string hint = {};         // what to add if no peer knows the model
  bool is_base_instead = false;  // The user has named an object that is no adapter.
  std::string idle_base = {};    // It names the base model if its workers have to wake first.
};

enum class Schemes : std::uint8_t { kHttp, kHttpOrHttps };  // A port-forward does not speak TLS.

// Returns the ready gateways that serve the model's base. Without any, it returns the ready
// frontends of the workers' graphs, then the plain engines that hold the model. A name that no
// worker is known to have goes to every gateway or frontend, because a graph need not declare its
// model. Error kNotFound says why there is no pod to ask.
[[nodiscard]] Result<ModelRoutes> plan_routes(const NamedModel& model, const ServingPods& pods,
                                              Schemes schemes = Schemes::kHttp);

// Works like name_model(), but also knows the names that only the engines have: a value of
// --served-model-name, and SGLang's BASE:NAME.
[[nodiscard]] NamedModel name_served_model(const std::string& word,
                                           const std::vector<kinds::DynamoModel>& models,
                                           const ServingPods& pods);

// What an OpenAI client needs for a base model and its adapters.
struct ClientAddress {
  std::string url = {};  // In a cluster it names a Service, if there is one.
  std::string base_name = {};
  std::string adapter_prefix = {};

  [[nodiscard]] std::string name_of_adapter(const std::string& model_name) const {
    return adapter_prefix + model_name;
  }
};

// Describes the first peer of plan_routes(), and has its errors.
[[nodiscard]] Result<ClientAddress> client_address(const std::string& base, const ServingPods& pods,
                                                   const std::vector<kube::Service>& services);

// The following functions read the namespace, and apply those above.
[[nodiscard]] Async<ModelRoutes> find_routes(client::KubeClient& client, std::string ns,
                                             std::string word);
// Only pods are read. `model.adapter` outlives the call.
[[nodiscard]] Async<ModelRoutes> find_pod_routes(client::KubeClient& client, std::string ns,
                                                 NamedModel model);
// Returns one result for each of `bases`, which are namespaces with the names of base models. Each
// namespace is read once if its entries are adjacent.
[[nodiscard]] Task<std::vector<Result<ClientAddress>>> find_client_addresses(
    client::KubeClient& client, std::vector<kube::ObjectKey> bases);
// Returns only the URL of one base model.
[[nodiscard]] Async<std::string> find_base_url(client::KubeClient& client, std::string ns,
                                               std::string base);

}  // namespace dynamod::ui
