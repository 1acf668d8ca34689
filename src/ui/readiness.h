// What `dynamod up` waits for, and how it explains that something is not ready. Pure.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "ui/object_watch.h"

namespace dynamod::cli {

using ObjectKeys = std::set<ObjectWatch::Key>;

// The objects that must be ready for the whole machine to be. Pods and Jobs count only if nothing
// owns them. They and models count only if they have not failed: a failure in an earlier run must
// not block every later one.
[[nodiscard]] ObjectKeys objects_to_await(const ObjectWatch::Objects& objects);

// Whether one of `models` is still loading, or has waited less than kStoredModelPatience for
// workers or a source, after everything else became ready.
inline constexpr Duration kStoredModelPatience = std::chrono::seconds(10);
[[nodiscard]] bool is_worth_waiting_for(const ObjectWatch::Objects& objects,
                                        const ObjectKeys& models, Duration waited);

// The pods in CrashLoopBackOff that were restarted since the watch began.
[[nodiscard]] std::vector<ObjectWatch::Key> crash_looping_pods(const ObjectWatch::Objects& objects);

// One indented line with the whole reason for each of `keys` that is not ready; "" if all are.
[[nodiscard]] std::string unready_report(const ObjectWatch::Objects& objects,
                                         const ObjectKeys& keys, const std::string& own_namespace);

// The last lines of a crashed container's log, indented. Earlier lines that name an exception come
// first, since vLLM ends with "See root cause above".
[[nodiscard]] std::string crash_excerpt(std::string_view log);

}  // namespace dynamod::cli
