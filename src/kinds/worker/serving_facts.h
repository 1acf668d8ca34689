// What the graph controller must know before an update stops a worker: which pods serve which
// adapters, and which workers Dynamo's frontends use. The model controller supplies both.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kube/pod.h"
#include "protocol/lora/reason.h"
#include "protocol/worker/frontend_api.h"

namespace dynamod::kinds {

using Pods = std::vector<std::shared_ptr<const kube::Pod>>;

// Without evidence, a frontend gets this long to build the route to a new worker or copy.
inline constexpr Duration kDiscoveryTime = std::chrono::seconds(3);

// A copy that a pod is to have, and does not have yet.
struct MissingCopy {
  enum class Cause : std::uint8_t {
    kLoading,
    kSource,  // The model's source fails.
    kWorker,  // This worker cannot serve the model.
  };

  Cause cause = Cause::kLoading;
  std::string message = {};  // It gives the reason of a failure, and the worker's words.
  lora::Reason reason = lora::Reason::kLoading;
};

// An adapter that the pods serve. Pods are named by their names.
struct ServedAdapter {
  std::string name = {};
  std::string model = {};  // This is the name of its DynamoModel.
  std::string base = {};
  bool is_placed = false;       // Only some workers have it.
  bool has_new_holder = false;  // A frontend may not have discovered one of its copies yet.
  std::set<std::string> holders = {};
  std::map<std::string, MissingCopy> missing = {};
  // Each holder that is one of Dynamo's workers has the name under which frontends list its copy.
  std::map<std::string, std::string> frontend_names = {};
  bool has_lost_holders = false;  // It was served earlier in this update, as before a crash.
};

struct AdapterFacts {
  bool has_models = false;  // The pods' base models have adapters, whether or not they are loaded.
  // These must stay served. An OnDemand model without kept copies is listed only if a pod rules it
  // out, and its holders are then the pods that can load it.
  std::vector<ServedAdapter> adapters = {};
  // How long ago a pod was last marked as next to stop. At first, its copies are unassigned.
  Duration marked_for = Duration::max();
};

struct FrontendReply {
  enum class Kind : std::uint8_t {
    kAwaited,
    kCounts,
    kCannotBeAsked,  // It lacks the route, or has never been reachable.
  };

  Kind kind = Kind::kAwaited;
  worker::CountedWorkers counted = {};
  worker::CountedWorkers lowest = {};  // These are the lowest counts of the epoch.
};

// What the DynamoModels of one base model need from its workers, before those stop and after they
// have woken. Each member is empty, or names one DynamoModel of which it is true.
struct ModelNeeds {
  // It was created or edited, and no worker has acted on that yet. This wakes idle workers.
  std::string edited = {};
  // Workers are loading or updating it. A failed model that only awaits a retry does not count.
  std::string loading = {};
  // It serves a version that its source may no longer have.
  std::string only_in_cache = {};
  enum class Kept : std::uint8_t { kPublished, kSuspended, kLastGood };
  Kept kept = Kept::kPublished;  // This says why.
  // New workers would not load that version, even from a cache that has outlived the old ones.
  bool is_never_reloaded = false;
};

// No function waits. Each returns what is known, and the caller asks again later.
struct ServingFacts {
  // Takes all pods of one graph's workers. Returns nothing until each ready one has been asked.
  std::function<std::optional<AdapterFacts>(const Pods& workers)> adapters = [](const Pods&) {
    return AdapterFacts();
  };
  // Counts that were obtained under another `epoch` are not returned.
  std::function<FrontendReply(const kube::Pod& frontend, const std::string& name,
                              std::size_t epoch)>
      frontend = [](const kube::Pod&, const std::string&, std::size_t) {
        return FrontendReply{.kind = FrontendReply::Kind::kCannotBeAsked};
      };
  // Returns nothing until the models have been listed.
  std::function<std::optional<ModelNeeds>(const std::string& ns, const std::string& base)> needs =
      [](const std::string&, const std::string&) { return ModelNeeds(); };
};

}  // namespace dynamod::kinds
