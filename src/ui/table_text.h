// A Table of the API server as `kubectl get` prints it.
#pragma once

#include <string>

#include "base/document/json.h"

namespace dynamod::cli {

// `table` is a meta.k8s.io/v1 Table. Without rows: "". Columns with a priority above 0 are left
// out.
[[nodiscard]] std::string table_text(const json::object& table);

}  // namespace dynamod::cli
