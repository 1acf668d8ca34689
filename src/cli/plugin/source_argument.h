// The URI that `add`, `set` and `canary set` are given, which on one machine may be a path.
#pragma once

#include <string>

#include "cli/plugin/session.h"

namespace dynamod::plugin {

// Returns whether the cluster is `dynamod up`, `demo` or `serve`.
[[nodiscard]] Async<bool> is_one_machine(Session& session);

// A path becomes a file:// URI if the cluster is `dynamod up`, whose pods see this machine's files,
// and is wrong usage elsewhere. Any other text is returned as it is, without a request.
[[nodiscard]] Async<std::string> source_uri_of(Session& session, std::string argument);

}  // namespace dynamod::plugin
