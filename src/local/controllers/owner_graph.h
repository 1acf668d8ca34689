// Who owns whom, by uid, and what garbage collection does with one object next. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "kube/metadata.h"
#include "local/controllers/resources.h"

namespace dynamod::controllers::builtin {

inline constexpr std::string_view kForegroundFinalizer = "foregroundDeletion";
inline constexpr std::string_view kOrphanFinalizer = "orphan";

struct GraphObject {
  ResourcePtr resource = {};
  std::shared_ptr<const kube::ObjectMeta> metadata = {};
};

class OwnerGraph {
 public:
  void put(GraphObject object);
  void erase(const std::string& uid);

  // Null when there is none.
  [[nodiscard]] const GraphObject* find(const std::string& uid) const;
  // Uids.
  [[nodiscard]] std::set<std::string> dependents(const std::string& uid) const;
  [[nodiscard]] std::set<std::string> in_namespace(const std::string& name_space) const;

 private:
  void unlink(const GraphObject& object);

  std::map<std::string, GraphObject> objects_;
  std::map<std::string, std::set<std::string>> dependents_;  // of owners that are there or not
  std::map<std::string, std::set<std::string>> namespaces_;
};

struct CollectPlan {
  enum class Step : std::uint8_t {
    kNone,
    kAskForOwners,      // `owners` are not in the graph: does the API server have them?
    kVisitDependents,   // deleted in the foreground: they go first
    kFinishForeground,  // they have gone
    kOrphanDependents,  // they stay, without this owner
    kDropOwners,        // `owners` have gone, others have not
    kRemove,            // all owners have gone
  };

  Step step = Step::kNone;
  std::vector<std::string> owners = {};  // uids
  std::string propagation = {};          // of kRemove
};

// `absent` are uids that are known to have gone.
[[nodiscard]] CollectPlan plan_collection(const GraphObject& object, const OwnerGraph& graph,
                                          const std::set<std::string>& absent);

// Deleted in the foreground, and waiting for its dependents.
[[nodiscard]] bool waits_for_dependents(const kube::ObjectMeta& metadata);

}  // namespace dynamod::controllers::builtin
