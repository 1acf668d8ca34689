// Prints what a version of an engine does on SIGTERM. `open METRICS` instead prints how many open
// requests we read in a Dynamo worker's metrics.
#include <string_view>

#include <fmt/format.h>

#include "base/document/json.h"
#include "print_table.h"
#include "protocol/engines/dynamo_runtime.h"
#include "protocol/worker/engine_signals.h"

namespace dynamod::engines {
namespace {

base::json::value rules_of(EngineKind kind, EngineVersion version) {
  const bool delays = has_behavior(kind, version, Behavior::kDelaysAbort);
  return {{"finishes", traits_of(kind).finishes_on_sigterm},
          {"frontend_finishes", version < kFirstFrontendThatCutsAnswers},
          {"delay_variable", delays ? kDynamoAbortDelayVariable : ""},
          {"delay_seconds", delays ? kDynamoAbortDelay.count() : 0}};
}

}  // namespace
}  // namespace dynamod::engines

int main(int argc, char** argv) {
  if (argc == 3 && std::string_view(argv[1]) == "open") {
    fmt::print("{}\n", dynamod::worker::read_engine_signals(argv[2]).open_requests());
    return 0;
  }
  return dynamod::engines::print_table(argc, argv, dynamod::engines::rules_of);
}
