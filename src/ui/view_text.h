// What `dynamod up` shows of the objects it watches. Pure.
#pragma once

#include <string>
#include <vector>

#include "ui/object_watch.h"

namespace dynamod::cli {

// "deployment/worker", as kubectl names it; with its namespace when that is not `own_namespace`.
[[nodiscard]] std::string object_name(const ObjectWatch::Key& key,
                                      const std::string& own_namespace);

struct ViewSize {
  std::size_t columns = 80;
  std::size_t rows = 24;
};

// Name, state, and since when it waits, for each object, within `size`. Those that are not ready
// come first, and a reason that does not fit beside the name continues below it. When there are
// more than fit, the last line counts the others.
[[nodiscard]] std::vector<std::string> view_lines(const ObjectWatch::Objects& objects,
                                                  const std::string& own_namespace, SteadyTime now,
                                                  ViewSize size);

}  // namespace dynamod::cli
