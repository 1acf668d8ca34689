// Keeps a View current. Objects come from informers. Workers' lists and gateways' metrics come
// through port-forwards, and only while a Subscription exists.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/context.h"
#include "http/transport.h"
#include "kinds/model/dynamo_model.h"
#include "kube/client/kube_client.h"
#include "ui/view/view.h"

namespace dynamod::view {

// Returns a transport whose peers' hosts are names of pods in `ns`: a PortForwardTransport.
using PodTransports = std::function<http::Transport&(const std::string& ns)>;

// All outlive the observer. Informers log a lost connection as a warning.
struct ObserverServices : Context {
  client::KubeClient& client;
  PodTransports pod_transports;
};

enum class Gateways : std::uint8_t { kSample, kListOnly };

struct ObserverOptions {
  std::string ns = {};  // "" for all namespaces
  // If set, the view has only the DynamoModel of this name, and only the workers of this base.
  std::string only_model = {};
  std::string only_base = {};
  Gateways gateways = Gateways::kSample;  // with kListOnly, the view has no traffic
  CommandStyle commands = {};
  // If set, it is asked now and then. It returns an item if no operator is running.
  std::function<Async<std::optional<Attention>>()> check_operator = {};
};

class Subscription;

class Observer {
 public:
  Observer(ObserverServices services, ObserverOptions options);
  ~Observer();

  void start();
  // Must have ended before the observer is destroyed.
  Task<> stop();

  // The observer outlives the subscription.
  [[nodiscard]] std::unique_ptr<Subscription> subscribe();
  // The first view that is complete. A pod that hangs delays it by at most 5 s. It has no traffic.
  [[nodiscard]] Task<std::shared_ptr<const View>> complete_view();
  // What is known now, without waiting.
  [[nodiscard]] std::shared_ptr<const View> view();

  // Null if there is none.
  [[nodiscard]] std::shared_ptr<const kinds::DynamoModel> find_model(
      const kube::ObjectKey& key) const;
  // The last minutes, oldest first. Where no subscription existed, it has what gateways recorded.
  [[nodiscard]] std::vector<TrafficPoint> traffic_history(const TrafficKey& model) const;

 private:
  friend class Subscription;
  class State;
  std::unique_ptr<State> state_;
};

class Subscription {
 public:
  explicit Subscription(Observer& observer);
  Subscription(const Subscription&) = delete;
  Subscription& operator=(const Subscription&) = delete;
  ~Subscription();

  // The first call returns at once. Later ones return after a change, at most four times a second
  // and less often for large views, and after 5 s without one. A slow caller skips views.
  [[nodiscard]] Task<std::shared_ptr<const View>> next();

 private:
  Observer::State& state_;
  std::shared_ptr<const View> last_;
  SteadyTime returned_at_;
};

}  // namespace dynamod::view
