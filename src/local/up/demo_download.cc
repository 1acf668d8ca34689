#include "local/up/demo_download.h"

#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/hub_config.h"
#include "http/client/curl_transport.h"
#include "local/demo/model_cache.h"
#include "local/up/engine_command.h"
#include "local/up/engine_start.h"
#include "local/up/worker_starts.h"
#include "ui/console.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

Async<> DemoDownload::run(local::DemoSetup* setup) {
  const local::Scenario& scenario = *setup->scenario;
  CO_CHECK(co_await tools_.look_for_gpus());
  runtime_ = {};
  if (scenario.runtime.empty()) co_return Result<>();
  notes_.clear();
  tools_.collect_notes(&notes_);
  const Result<local::RuntimeSpec> chosen = tools_.choose(scenario.runtime, UnusableGpus::kUseCpus);
  tools_.collect_notes(nullptr);
  CO_TRY(runtime_, chosen);
  CO_CHECK(check_system_libraries(runtime_));
  if (scenario.weights == local::Weights::kReal) {
    CO_TRY(setup->workers, count_workers());
    CO_CHECK(co_await check_start(setup));
  }
  CO_CHECK(co_await download(scenario));
  print_notes();
  co_return Result<>();
}

void DemoDownload::print_notes() {
  for (const std::string& line : std::exchange(notes_, {})) print_line(line);
}

std::string DemoDownload::hub_cache() const {
  return std::filesystem::absolute(local::demo_hub(env_, *doors_.files).cache);
}

Result<int> DemoDownload::count_workers() {
  local::Capacity capacity;
  TRY(capacity.memory_bytes, local::available_memory(*doors_.files));
  if (runtime_.device == local::Device::kCuda) {
    capacity.gpus = tools_.hardware().gpus;
    if (capacity.gpus == 0) {
      return fail(Error::Kind::kUnavailable,
                  "the installed runtime is for GPUs and none is visible: run `dynamod "
                  "runtime install vllm --device cpu`");
    }
  }
  TRY(const int workers, local::plan_workers(capacity));
  if (workers == 1) {
    notes_.push_back(fmt::format("Running one worker instead of two: this machine has {}.",
                                 capacity.gpus == 1
                                     ? "one GPU"
                                     : size_text(capacity.memory_bytes) + " of memory available"));
  }
  return workers;
}

Async<> DemoDownload::check_start(local::DemoSetup* setup) {
  const EngineMachine machine = co_await tools_.measure(runtime_.device);
  const EngineCommand command = read_engine_command({"vllm", "serve"}, env_.all(), nullptr);
  const EngineModel model{.weight_bytes = local::kDemoModelBytes, .is_size_certain = true};
  const WorkerStarts planned = plan_worker_starts(
      machine, command, model, {.workers = static_cast<std::size_t>(setup->workers)});
  if (planned.starts.empty()) {
    if (!tools_.has(runtime_) || needs_model(*setup->scenario))
      co_return std::unexpected(*planned.refusal);
    // The engines of a demo that was killed may still hold the GPUs, and the node adopts them.
    notes_.push_back("warning: " + planned.refusal->message);
    co_return Result<>();
  }
  if (planned.refusal) {
    setup->workers = static_cast<int>(planned.starts.size());
    notes_.push_back("Running one worker instead of two. For the second, " +
                     planned.refusal->message);
  }
  for (const std::string& line : new_note_lines(planned.starts, printed_notes_))
    notes_.push_back(ui::terminal_line(line));
  co_return Result<>();
}

bool DemoDownload::needs_model(const local::Scenario& scenario) const {
  return scenario.weights == local::Weights::kReal &&
         !local::is_model_cached(*doors_.files, hub_cache(), scenario.base_model);
}

Async<> DemoDownload::download(local::Scenario scenario) {
  const local::RuntimeSpec runtime = runtime_;
  const std::string model(scenario.base_model);
  const std::string cache = hub_cache();
  const bool needs_runtime = !tools_.has(runtime);
  const bool lacks_model = needs_model(scenario);
  if (!needs_runtime && !lacks_model) co_return Result<>();

  CO_CHECK(local::check_disk(disk_need(tools_.store().root(), tools_.missing_bytes(runtime))));
  std::string plan = "Downloading, once:";
  if (needs_runtime) plan += "\n  " + tools_.download_text(runtime);
  if (lacks_model) {
    CO_CHECK(local::check_disk(disk_need(cache, local::kDemoModelBytes)));
    const auto hub = http::make_curl_transport(doors_.executor, *doors_.clock, {});
    const adapter::HubAccess access = local::demo_hub(env_, *doors_.files);
    // No packages are downloaded for a model that cannot be had. A private mirror may want a token
    // that only huggingface_hub finds.
    const adapter::HubRevision wanted{model};
    auto config = co_await adapter::download_config(hub.get(), doors_.clock.get(), access, wanted);
    if (!config && config.error().kind != Error::Kind::kUnauthorized)
      co_return std::unexpected(std::move(config).error().within("download " + model));
    plan += fmt::format("\n  model {}: {} from {}, into {}", model,
                        size_text(local::kDemoModelBytes), access.endpoint, cache);
  }
  print_notes();
  print_line(plan + "\nCtrl-C stops; `dynamod demo --engine mock` downloads nothing.");
  if (needs_runtime) CO_CHECK(co_await tools_.install(runtime));
  if (!lacks_model) co_return Result<>();
  const std::string environment = tools_.store().directory(runtime.name);
  auto downloaded = co_await local::download_model(tools_.runner(), environment,
                                                   local::demo_model_files(model, cache));
  if (downloaded) co_return downloaded;
  co_return std::unexpected(std::move(downloaded).error().within("download " + model));
}

}  // namespace dynamod::cli
