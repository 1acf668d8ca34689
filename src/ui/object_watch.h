// Live states of all objects that a person on one machine looks at: workloads, Pods,
// DynamoModels and graphs. For the view of `dynamod up`.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "kube/resource.h"
#include "kube/runtime/informer_core.h"
#include "ui/object_state.h"

namespace dynamod::cli {

struct WatchedObject {
  ObjectState state = {};
  SteadyTime since = {};  // when `state` became so
  std::int64_t restarts_before = 0;  // when the watch first saw it
  bool has_owner = false;
};

class ObjectWatch {
 public:
  // Kind first: "Deployment", then namespace and name.
  using Key = std::pair<std::string, kube::ObjectKey>;
  using Objects = std::map<Key, WatchedObject>;

  // All of `services` outlives the watch. Kinds that the API server does not serve have no objects.
  // `on_change` is called after each change.
  ObjectWatch(const runtime::InformerServices& services, std::function<void()> on_change);
  ~ObjectWatch();

  void start();
  // Until objects() has every object that existed at start().
  [[nodiscard]] Async<> wait_synced();
  Task<> stop();

  // What a write of this process returned is seen at once, not when the watch brings it: the state
  // of an object that was changed says nothing any more. Kinds that are not watched are ignored.
  void note_write(const json::value& written);

  [[nodiscard]] const Objects& objects() const { return objects_; }

  // Grows with every change.
  [[nodiscard]] std::uint64_t version() const { return version_; }

 private:
  class Kind;

  void put(const Key& key, ObjectState state, const kube::ObjectMeta& metadata);
  void drop(const Key& key);

  Clock& clock_;
  Objects objects_;
  std::uint64_t version_ = 0;
  std::function<void()> on_change_;
  std::vector<std::unique_ptr<Kind>> kinds_;
};

// Of all `wanted` together: failed if one has failed, else waiting if one waits or is not there
// yet.
[[nodiscard]] Progress progress_of(const ObjectWatch::Objects& objects,
                                   const std::set<ObjectWatch::Key>& wanted);
// Whether objects of this kind are watched: others are ready when they are there.
[[nodiscard]] bool is_watched(std::string_view kind);

}  // namespace dynamod::cli
