// Makes an API server's field paths readable for the author of a graph. Rendering adds variables,
// ports and mounts, so an index in the rendered object is not the index in the graph.
#pragma once

#include <string>
#include <string_view>

#include "base/document/json.h"

namespace dynamod::controllers::graph {

// In each path of `message` that starts with "spec.", replaces the index of a list element by its
// name, if it has one in `object`: "containers[0].env[14]" becomes "containers[main].env[TOKEN]".
[[nodiscard]] std::string name_list_elements(std::string_view message, const json::object& object);

}  // namespace dynamod::controllers::graph
