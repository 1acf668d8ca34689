// Deletes what nobody owns any more, and carries out the foreground and orphan forms of deletion,
// for every resource that the API server serves.
#pragma once

#include <deque>
#include <list>
#include <memory>
#include <set>
#include <string>

#include "base/broadcast.h"
#include "kube/runtime/controller.h"
#include "kube/runtime/informer_core.h"
#include "local/controllers/owner_graph.h"

namespace dynamod::controllers::builtin {

class GarbageCollector final : public runtime::Reconciler {
 public:
  using OnNamespaceChange = std::function<void(const std::string& name_space)>;

  // `services` outlives it. `on_change` hears in which namespace an object has gone.
  GarbageCollector(runtime::InformerServices services, OnNamespaceChange on_gone);

  void start();
  Task<> stop();

  // Everything was seen once.
  [[nodiscard]] bool ready() const { return ready_; }

  [[nodiscard]] const OwnerGraph& graph() const { return graph_; }

  [[nodiscard]] const Resources& resources() const { return resources_; }

  // The key's name is a uid.
  [[nodiscard]] Async<runtime::Requeue> reconcile(kube::ObjectKey key) override;

 private:
  struct Watched {
    ResourcePtr resource;
    std::unique_ptr<runtime::InformerCore> informer;
  };

  Async<> run();
  Async<> follow_resources();
  void watch(const ResourcePtr& resource);
  void object_changed(const ResourcePtr& resource, const runtime::ErasedObject& before,
                      const runtime::ErasedObject& now);
  void object_gone(const kube::ObjectMeta& metadata);
  [[nodiscard]] bool needs_a_look(const kube::ObjectMeta& metadata) const;
  void look_at(const std::string& uid);
  void look_at_all();
  void remember_absent(const std::string& uid);

  Async<> ask_for_owners(GraphObject object, std::vector<std::string> owners);
  Async<> orphan_dependents(GraphObject object);
  Async<> remove_finalizer(GraphObject object, std::string_view finalizer);
  Async<> patch(GraphObject object, json::value patch);
  Async<> remove(GraphObject object, std::string propagation);

  runtime::InformerServices services_;
  OnNamespaceChange on_gone_;
  Resources resources_;
  std::list<Watched> watched_;
  OwnerGraph graph_;
  std::set<std::string> absent_;
  std::deque<std::string> absent_order_;
  bool ready_ = false;
  bool definitions_changed_ = false;
  Broadcast changed_;
  runtime::Controller controller_;
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::builtin
