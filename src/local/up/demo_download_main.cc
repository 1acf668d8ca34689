// `demo-download ENGINE` downloads what `dynamod demo --engine ENGINE` will need. It is not
// installed: tools/build-demo runs it during the first build.
#include <algorithm>
#include <string_view>

#include "local/up/demo_download.h"
#include "ui/console.h"

namespace dynamod::cli {

namespace {

Async<> download_early(DemoDownload* download, RuntimeTools* tools, local::DemoSetup setup) {
  CO_CHECK(co_await download->run(&setup));
  // Otherwise each worker would compile the modules at its first start.
  co_await tools->store().compile_bytecode(&tools->runner(), download->runtime());
  co_return Result<>();
}

int run_demo_download(std::string_view engine) {
  const auto scenarios = local::scenarios();
  const auto scenario = std::ranges::find(scenarios, engine, &local::Scenario::engine);
  if (scenario == scenarios.end()) {
    print_line("The demo has no engine of that name.");
    return 2;
  }
  const Env env = Env::of_process();
  ProcessDoors doors(LogLevel::kWarning);
  RuntimeTools tools(doors, env);
  DemoDownload download(doors, env, tools);
  local::DemoSetup setup;
  setup.scenario = &*scenario;
  const Result<> done = run_until_signal(doors, download_early(&download, &tools, setup));
  if (!done) print_line(done.error().message);
  return done ? 0 : 1;
}

}  // namespace

}  // namespace dynamod::cli

int main(int argc, char** argv) {
  return dynamod::cli::run_demo_download(argc == 2 ? argv[1] : "");
}
