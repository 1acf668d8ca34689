// `dynamod apiserver`: the embedded API server alone.
#pragma once

#include "cli/machine/apiserver_options.h"

namespace dynamod::cli {

// Runs until SIGTERM or SIGINT. Errors: a folder that is in use or cannot be read, an address that
// cannot be bound, files that the flags name and that are wrong.
[[nodiscard]] Result<> run_apiserver(const ApiServerFlags& flags);
// The same for tests of any operator: it takes objects of our kinds as they are written, as an API
// server does where nobody installed our webhooks.
[[nodiscard]] Result<> run_test_apiserver(const ApiServerFlags& flags);

}  // namespace dynamod::cli
