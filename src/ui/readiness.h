// What `dynamod up` waits for, and how it explains that something is not ready. Pure.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "kinds/model/wait.h"
#include "ui/object_watch.h"

namespace dynamod::cli {

using ObjectKeys = std::set<ObjectWatch::Key>;

// Returns the workloads that must be ready for the whole machine to be. Pods and Jobs count only if
// nothing owns them and they have not failed: a failure in an earlier run must not block every
// later one.
[[nodiscard]] ObjectKeys objects_to_await(const ObjectWatch::Objects& objects);

// Follows several models, each by the rule of kinds::ModelWait.
class ModelsWait {
 public:
  explicit ModelsWait(kinds::Patience patience) : patience_(patience) {}

  // Returns kWaiting while one of them is worth waiting for, and then kFailed unless all are ready.
  [[nodiscard]] Progress step(const ObjectWatch::Objects& objects, const ObjectKeys& models,
                              SteadyTime now);

 private:
  kinds::Patience patience_;
  std::map<ObjectWatch::Key, kinds::ModelWait> waits_;
};

// The pods in CrashLoopBackOff that were restarted since the watch began.
[[nodiscard]] std::vector<ObjectWatch::Key> crash_looping_pods(const ObjectWatch::Objects& objects);

// One indented line with the whole reason for each of `keys` that is not ready; "" if all are.
[[nodiscard]] std::string unready_report(const ObjectWatch::Objects& objects,
                                         const ObjectKeys& keys, const std::string& own_namespace);

// The last lines of a crashed container's log, indented. Earlier lines that name an exception come
// first, since vLLM ends with "See root cause above".
[[nodiscard]] std::string crash_excerpt(std::string_view log);

}  // namespace dynamod::cli
