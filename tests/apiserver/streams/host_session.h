// One program of this machine, with pipes or a terminal.
#pragma once

#include <memory>
#include <string>

#include "kube/pod_streams.h"

namespace dynamod::tests {

[[nodiscard]] Result<std::unique_ptr<kube::ExecSession>> start_program(
    const Executor& executor, const std::string& folder, const kube::ExecQuery& query);

}  // namespace dynamod::tests
