// `dynamod mock-frontend`, which examples/mock runs in place of Dynamo's frontend. The operator's
// environment variables configure it.
#pragma once

#include <cstdint>
#include <string>

#include "base/system/env.h"
#include "kube/resource.h"

namespace dynamod::cli {

struct Command;

struct MockFrontendFlags {
  std::string host = "127.0.0.1";
  std::uint16_t port = 8000;
  kube::ObjectKey graph;
};

// `flags` outlives the command.
void add_mock_frontend_flags(Command& command, MockFrontendFlags& flags);
// Serves until SIGTERM or SIGINT.
[[nodiscard]] Result<> run_mock_frontend(const MockFrontendFlags& flags, const Env& env);

}  // namespace dynamod::cli
