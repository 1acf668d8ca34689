// All checks come before the first download.
#include "local/up/demo_preparation.h"

#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/hub_config.h"
#include "local/bundle/bundle.h"
#include "local/demo/model_cache.h"
#include "local/up/apiserver_folder.h"
#include "local/up/demo_guide.h"
#include "local/up/launch.h"
#include "local/up/node_host.h"
#include "ui/console.h"

namespace dynamod::cli {

namespace {

// These are the ports of a gateway's metrics, and of a worker beside its agent.
constexpr std::array<std::uint16_t, 2> kDemoGatewayPorts{8080, 9091};

constexpr const char* kTinyModelScript =
    "import pathlib, sys\n"
    "sys.path.insert(0, sys.argv[1])\n"
    "import tiny_model\n"
    "tiny_model.write_model(pathlib.Path(sys.argv[2]), only_words=True)\n";

std::string absolute_hub_cache(const Env& env, const Files& files) {
  return std::filesystem::absolute(local::demo_hub(env, files).cache);
}

}  // namespace

Async<local::DemoSetup> DemoPreparation::prepare(const local::Scenario& scenario,
                                                 std::string data_dir, bool on_demand) {
  if (on_demand && !scenario.has_adapters) {
    co_return fail(Error::Kind::kInvalid,
                   fmt::format("--on-demand: the engine {} loads no adapters; choose another",
                               scenario.engine));
  }
  local::DemoSetup setup{.scenario = &scenario,
                         .on_demand = on_demand,
                         .directory = data_dir + "/demo",
                         .store_url = demo_store_url(data_dir).origin(),
                         .kubeconfig = data_dir + "/kubeconfig",
                         .program_directory = own_image().path.front()};
  const bool is_real = scenario.weights == local::Weights::kReal;
  setup.hub_cache = is_real ? absolute_hub_cache(env_, *doors_.files) : setup.directory + "/hub";
  CO_CHECK(co_await tools_.look_for_gpus());
  runtime_ = {};
  if (!scenario.runtime.empty()) {
    CO_TRY(runtime_, tools_.choose(scenario.runtime, UnusableGpus::kUseCpus));
    CO_CHECK(check_system_libraries(runtime_));
  }
  if (is_real) {
    CO_TRY(setup.workers, count_workers());
  }
  if (!scenario.runtime.empty()) CO_CHECK(co_await download(scenario));

  CO_CHECK(make_data_folder(data_dir));
  const auto processes = make_real_processes(doors_.executor, *doors_.clock);
  CO_TRY(const node::MountSupport mounts,
         co_await check_mounts(*processes, tools_.folders(), env_, setup.directory + "/check"));
  setup.can_mount = mounts.available;
  if (!setup.can_mount && on_demand && !scenario.runtime.empty()) {
    co_return fail(Error::Kind::kUnavailable,
                   "the agent and the engine share a volume, and this machine allows no user "
                   "namespaces for pods");
  }
  if (!setup.can_mount && scenario.engine == "plain-vllm") {
    co_return fail(Error::Kind::kUnavailable,
                   "the agent and vLLM share a volume, and this machine allows no user namespaces "
                   "for pods: use --engine vllm, which needs none");
  }
  // Behind a gateway, a plain vLLM would no longer serve the adapters' names at its own address.
  if (!on_demand && scenario.has_adapters && scenario.engine != "plain-vllm") {
    const Result<> has_ports = check_pod_ports(doors_, kDemoGatewayPorts);
    setup.has_gateway = setup.can_mount && has_ports;
    if (!setup.has_gateway)
      print_line("Running without a gateway: " + (has_ports
                                                      ? "this machine allows no user namespaces"
                                                      : has_ports.error().message));
  }
  CO_CHECK(co_await write_files(setup));
  co_return setup;
}

void DemoPreparation::equip(const local::DemoSetup& setup, UpOptions& up) {
  const local::Hardware hardware = tools_.hardware();
  up.found_gpus = tools_.gpus();
  if (up.gpus < 0)
    up.gpus = runtime_.device == local::Device::kCpu ? local::kVirtualGpus : hardware.gpus;
  std::vector<node::ImageMapping> defaults = local::runtime_images(tools_.store(), env_, hardware);
  defaults.push_back(own_image());
  defaults.back().variables = local::inherited_hub_variables(env_);
  up.images = local::demo_images(setup, std::move(defaults));
}

Result<int> DemoPreparation::count_workers() {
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
    print_line(fmt::format("Running one worker instead of two: this machine has {}.",
                           capacity.gpus == 1
                               ? "one GPU"
                               : size_text(capacity.memory_bytes) + " of memory available"));
  }
  return workers;
}

Async<> DemoPreparation::download(const local::Scenario& scenario) {
  const local::RuntimeSpec runtime = runtime_;
  const std::string model(scenario.base_model);
  const std::string cache = absolute_hub_cache(env_, *doors_.files);
  const bool needs_runtime = !tools_.has(runtime);
  const bool needs_model = scenario.weights == local::Weights::kReal &&
                           !local::is_model_cached(*doors_.files, cache, model);
  if (!needs_runtime && !needs_model) co_return Result<>();

  CO_CHECK(local::check_disk(disk_need(tools_.store().root(), tools_.missing_bytes(runtime))));
  std::string plan = "Downloading, once:";
  if (needs_runtime) plan += "\n  " + tools_.download_text(runtime);
  if (needs_model) {
    CO_CHECK(local::check_disk(disk_need(cache, local::kDemoModelBytes)));
    const auto hub = http::make_curl_transport(doors_.executor, *doors_.clock, {});
    const adapter::HubAccess access = local::demo_hub(env_, *doors_.files);
    // No packages are downloaded for a model that cannot be had. A private mirror may want a token
    // that only huggingface_hub finds.
    const adapter::HubRevision wanted{model};
    auto config = co_await adapter::download_config(hub.get(), doors_.clock.get(), access, wanted);
    if (!config && config.error().kind != Error::Kind::kUnauthorized)
      co_return std::unexpected(std::move(config).error().within("the model " + model));
    plan += fmt::format("\n  model {}: {} from {}, into {}", model,
                        size_text(local::kDemoModelBytes), access.endpoint, cache);
  }
  print_line(plan + "\nCtrl-C stops; `dynamod demo --engine mock` downloads nothing.");
  if (needs_runtime) CO_CHECK(co_await tools_.install(runtime));
  if (!needs_model) co_return Result<>();
  const std::string environment = tools_.store().directory(runtime.name);
  auto downloaded = co_await local::download_model(tools_.runner(), environment,
                                                   local::demo_model_files(model, cache));
  if (downloaded) co_return downloaded;
  co_return std::unexpected(std::move(downloaded).error().within("download " + model));
}

Async<> DemoPreparation::write_files(local::DemoSetup setup) {
  const local::Scenario& scenario = *setup.scenario;
  Folders& folders = tools_.folders();
  const std::string manifests = setup.directory + "/manifests";
  CO_CHECK(folders.make(manifests));
  for (const local::DemoManifest& manifest : local::demo_manifests(setup))
    CO_CHECK(folders.fill(manifests + "/" + manifest.name, manifest.yaml));
  if (scenario.weights == local::Weights::kNone)
    co_return local::extract_bundled(folders, "examples/mock/runtime", setup.directory + "/mock");
  if (scenario.weights == local::Weights::kReal) co_return Result<>();

  const std::string engine = setup.directory + "/engine";
  const std::string repository =
      adapter::HubLayout(setup.hub_cache, scenario.base_model).directory();
  CO_CHECK(local::extract_bundled(folders, "examples/dynamo/engine", engine));
  CO_CHECK(folders.remove(repository));
  CO_CHECK(folders.make(repository + "/refs"));
  CO_CHECK(folders.fill(repository + "/refs/main", "tiny"));
  const std::vector<std::string> generate{
      tools_.store().directory(scenario.runtime) + "/bin/python", "-c", kTinyModelScript, engine,
      local::tiny_model_directory(setup)};
  co_return co_await tools_.runner().run(generate);
}

}  // namespace dynamod::cli
