// Dynamo's namespaces. A frontend pairs prefill and decode workers only within one namespace, so
// each generation of a graph's workers gets its own through a suffix. Pure.
#pragma once

#include <string>
#include <string_view>

#include "base/document/json.h"

namespace dynamod::engines {

inline constexpr std::string_view kWorkerSuffixVariable = "DYN_NAMESPACE_WORKER_SUFFIX";

// A suffix that dynamod mints is one of these marks and four more hexadecimal digits. Running
// frontends match the first mark, so neither may change. With the first, every edit of the workers
// starts a new generation. With the second, only an incompatible edit does.
inline constexpr std::string_view kEveryEditMark = "d0d0";
inline constexpr std::string_view kIncompatibleEditMark = "d0d1";

[[nodiscard]] bool is_minted_suffix(std::string_view suffix);

// Returns the namespace in which a worker registers. The suffix may be empty.
[[nodiscard]] std::string suffixed_namespace(std::string_view name_space, std::string_view suffix);

// Returns the namespace without a suffix that a strict prefix accepts.
[[nodiscard]] std::string_view unsuffixed_namespace(std::string_view name_space);

// Returns whether a frontend with this container uses the workers of `name_space`.
[[nodiscard]] bool frontend_sees(const base::json::object& frontend, std::string_view name_space);

}  // namespace dynamod::engines
