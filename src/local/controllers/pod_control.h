// Creating, deleting, adopting and releasing the pods of a workload, with the events Kubernetes'
// controllers record. One for each controller.
#pragma once

#include <set>
#include <string>

#include "kube/client/kube_client.h"
#include "kube/runtime/batch.h"
#include "kube/runtime/event_recorder.h"
#include "local/controllers/caches.h"
#include "local/controllers/owned.h"

namespace dynamod::controllers::builtin {

class PodControl {
 public:
  // "Created pod: web-0", or as the StatefulSet controller says it.
  enum class Words : std::uint8_t { kUsual, kStateful };

  // All outlive it.
  struct Services {
    Executor executor;
    client::KubeClient& client;
    Caches& caches;
    runtime::EventRecorder& events;
    Words words = Words::kUsual;
  };

  explicit PodControl(Services services)
      : services_(services), batch_(services.executor, kFirstPods) {}

  // The pods that count for `owner`: active, and not deleted by us a moment ago.
  [[nodiscard]] bool is_present(const Pod& pod) const {
    return is_active(pod) && !removed_.contains(pod.metadata.uid);
  }

  // Side by side. `about` is the workload, for events.
  Async<> create(std::vector<json::value> pods, kube::ObjectReference about);
  Async<> remove(Pods pods, kube::ObjectReference about);
  // Takes in the pods that match `selector` and are nobody's, and lets go of those that match no
  // more. The copy holds the outcome when it returns.
  Async<> settle_ownership(kube::ResourceType type, kube::ObjectMeta owner, json::value selector);

  // Hears of every change of a pod.
  void pod_changed(const PodPtr& before, const PodPtr& now);

  Task<> stop() { return batch_.stop(); }

 private:
  Async<> patch(PodPtr pod, json::value patch);
  Async<> create_one(json::value pod, kube::ObjectReference about);
  Async<> remove_one(PodPtr pod, kube::ObjectReference about);

  [[nodiscard]] std::string note(std::string_view verb, const std::string& pod,
                                 const kube::ObjectReference& about) const;

  // People wait for the first pods of a small workload.
  static constexpr std::size_t kFirstPods = 4;

  Services services_;
  std::set<std::string> removed_;  // uids, until the copy shows that they go
  runtime::Batch batch_;
};

}  // namespace dynamod::controllers::builtin
