// Asks Dynamo's frontends which names they serve, while an update waits for its new name. Each
// frontend has one call at a time, whose answer all models share.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "base/context.h"
#include "base/task_group.h"
#include "controllers/model/state/frontend_list.h"
#include "controllers/model/watch/caches.h"
#include "protocol/worker/worker_client.h"

namespace dynamod::controllers::model {

class FrontendLists {
 public:
  using Wake = std::function<void(const kube::ObjectKey& model)>;

  // `caches` and `client` outlive it.
  FrontendLists(const Context& context, const Caches& caches, worker::WorkerClient& client,
                Wake wake)
      : clock_(context.clock),
        caches_(caches),
        client_(client),
        wake_(std::move(wake)),
        tasks_(context.executor) {}

  // Returns the last answer of each ready frontend of the namespace.
  [[nodiscard]] std::vector<FrontendList> find(const std::string& name_space);
  // Asks the frontend again, and then wakes the model. The pause before a call grows while the
  // answers stay the same.
  void ask(const kube::ObjectKey& model, const std::string& pod_name);

  Task<> stop() { return tasks_.stop(); }

 private:
  struct Frontend {
    std::shared_ptr<const worker::ServedNames> names = nullptr;
    SteadyTime current_until = SteadyTime::min();
    Duration pause = {};
    std::set<kube::ObjectKey> waiting = {};  // A call is running unless this is empty.
  };

  Async<> call(std::string pod_uid, Url address);

  Clock& clock_;
  const Caches& caches_;
  worker::WorkerClient& client_;
  Wake wake_;
  std::map<std::string, Frontend> frontends_by_uid_;
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::model
