// The one step that writes what rendering wants: a create for each object that is missing, a
// server-side apply for each that differs, nothing for others; side by side, but roles before their
// bindings.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/system/faults.h"
#include "controllers/graph/apply/upkeep.h"
#include "controllers/graph/caches.h"
#include "kube/client/kube_client.h"
#include "kube/runtime/batch.h"

namespace dynamod::controllers::graph {

// The field manager of all that graphs become, and of the client.
inline constexpr std::string_view kFieldManager = "dynamod";

enum class Applied : std::uint8_t {
  kUnchanged,
  kWritten,  // the cache holds it already
  kWaiting,  // its name or namespace is about to go, or another write came first: come back soon
  kForeign,
};

struct AppliedObject {
  kube::ResourceType type;
  kube::ObjectKey key;
  Result<Applied> applied;

  // It is as it was rendered now.
  [[nodiscard]] bool is_current() const {
    return applied == Applied::kUnchanged || applied == Applied::kWritten;
  }
};

class Applier {
 public:
  // All outlive the applier.
  struct Services {
    Executor executor;
    Faults& faults;
    client::KubeClient& client;
    Caches& caches;
  };

  explicit Applier(Services services)
      : services_(services), batch_(services.executor, kAtOnceMax) {}

  // Makes all of `wanted` so, owned by `owner` unless they are shared. Tells of each, in their
  // order. An Error only when we are to stop.
  [[nodiscard]] Async<std::vector<AppliedObject>> apply(std::vector<Wanted> wanted,
                                                        kube::OwnerReference owner);

  // Many objects are being made: what nobody waits for comes after them.
  [[nodiscard]] bool busy() const { return writing_ > kManyWrites; }

  // Deletes an object as the cache has it; it is no error when it is gone.
  [[nodiscard]] Async<> remove(kube::ResourceType type, kube::ObjectMeta meta);

  // The cache saw it go.
  void forget(const kube::ResourceType& type, const kube::ObjectKey& key) {
    written_.erase({type.plural, key});
  }

  // After the reconcilers have ended.
  Task<> stop() { return batch_.stop(); }

 private:
  // More than most graphs have; the API server has its own fairness.
  static constexpr std::size_t kAtOnceMax = 32;
  static constexpr std::size_t kManyWrites = 16;

  using Place = std::pair<std::string_view, kube::ObjectKey>;  // plural and key
  using Outcomes = std::shared_ptr<std::vector<AppliedObject>>;

  // Our last write of an object.
  struct Written {
    json::string rendered = {};
    std::string content = {};  // content_fingerprint() of the answer
    bool applied = false;      // by an apply: all that we wrote of it before is ours to take back
  };

  [[nodiscard]] bool stands(const Wanted& wanted, const kube::OwnerReference& owner) const;
  Async<> apply_into(Wanted wanted, kube::OwnerReference owner, Outcomes outcomes,
                     std::size_t index);
  Async<Applied> apply_one(Wanted wanted, kube::OwnerReference owner);
  [[nodiscard]] bool settled(const Place& place, const Wanted& wanted, const Child& live) const;
  Async<ChildPtr> read(kube::ResourceType type, kube::ObjectKey key);
  Async<> take_over(kube::ResourceType type, kube::ObjectKey key);
  Async<Applied> create(Wanted wanted);
  Async<Applied> write(Wanted wanted);
  Async<> replace_spec(Wanted wanted);
  void note(const Wanted& wanted, const json::value& answer, bool applied);

  Services services_;
  std::map<Place, Written> written_;
  std::size_t writing_ = 0;
  runtime::Batch batch_;
};

}  // namespace dynamod::controllers::graph
