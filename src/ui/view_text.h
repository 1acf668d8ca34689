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

// One line an object, cut to `size`: name, state, and since when it waits. Those that are not ready
// come first; when there are more than fit, the last line counts the others.
[[nodiscard]] std::vector<std::string> view_lines(const ObjectWatch::Objects& objects,
                                                  const std::string& own_namespace, SteadyTime now,
                                                  ViewSize size);

}  // namespace dynamod::cli
