// `demo-download ENGINE` downloads what `dynamod demo --engine ENGINE` will need. It is not
// installed: tools/build-demo runs it during the first build.
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "local/up/demo_download.h"
#include "ui/console.h"

namespace dynamod::cli {

namespace {

// Python compiles a module at its first import. Otherwise each worker would do that at its start.
// The import runs in isolated mode, because many containers set PYTHONDONTWRITEBYTECODE.
constexpr const char* kFirstImports = "import dynamo.vllm.main, vllm.v1.worker.gpu_model_runner";

Async<> download_early(DemoDownload* download, RuntimeTools* tools, local::DemoSetup setup) {
  CO_CHECK(co_await download->run(&setup));
  if (setup.scenario->runtime != local::kVllmRuntime) co_return Result<>();
  const std::vector<std::string> command{
      tools->store().directory(local::kVllmRuntime) + "/bin/python", "-I", "-c", kFirstImports};
  (void)co_await tools->runner().run(command);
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
