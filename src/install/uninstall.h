// Removes an installation in an order that leaves no object stuck in deletion. Both ways are safe
// to interrupt and to run again.
#pragma once

#include <functional>
#include <string>

#include "install/inventory.h"

namespace dynamod::install {

// Longer than the 5 minutes for which the operator retries a worker that does not answer.
inline constexpr Duration kUnloadLimit = std::chrono::minutes(6);

class Uninstaller {
 public:
  // `client` and `clock` outlive the object. `report` receives one line for each step.
  Uninstaller(client::KubeClient& client, Clock& clock, Installation installation,
              std::function<void(const std::string&)> report);

  // Deletes models and graphs while the operator can still unload adapters, then the operator, then
  // the CRDs. The operator's finalizer is removed by force after `unload_limit`, or sooner if no
  // operator runs. Error kTimeout names objects that another controller's finalizer holds; the
  // operator is still installed then.
  [[nodiscard]] Async<> remove_all(Inventory inventory, Duration unload_limit);

  // Deletes only the operator. Models, graphs, CRDs and loaded adapters stay, and no longer depend
  // on its finalizer or its conversion webhook.
  [[nodiscard]] Async<> remove_operator(Inventory inventory);

 private:
  Async<> drain(kube::ResourceType type, Duration unload_limit);
  Async<> release(kube::ResourceType type, kube::ObjectMeta object);
  Async<> release_all(kube::ResourceType type);
  Async<> remove_each(std::vector<ObjectRef> objects);
  Async<> remove_model_services();
  Async<> remove_graph_parts();
  Async<> wait_until_gone(ObjectRef object);
  Async<> stop_conversion(ObjectRef definition);

  client::KubeClient& client_;
  Clock& clock_;
  Installation installation_;
  std::function<void(const std::string&)> report_;
};

}  // namespace dynamod::install
