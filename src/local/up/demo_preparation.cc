// All checks come before the first download.
#include "local/up/demo_preparation.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/hub_layout.h"
#include "http/server/listener.h"
#include "local/bundle/bundle.h"
#include "local/up/apiserver_folder.h"
#include "local/up/demo_guide.h"
#include "local/up/launch.h"
#include "local/up/node_host.h"
#include "local/up/pod_network.h"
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

// Reads the manifests of the previous start.
bool had_fixed_port(const Files& files, const local::DemoSetup& setup) {
  return std::ranges::any_of(local::demo_manifests(setup), [&](const local::DemoManifest& one) {
    const auto text = files.read(setup.directory + "/manifests/" + one.name);
    return text && text->contains(local::fixed_port_argument());
  });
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
  setup.hub_cache = is_real ? download_.hub_cache() : setup.directory + "/hub";
  CO_CHECK(co_await download_.run(&setup));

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
  co_return setup;
}

Async<UniqueFd> DemoPreparation::finish(local::DemoSetup* setup, bool adopts_pods) {
  // A gateway listens only some seconds after this check, so another demo would pass it too.
  std::optional<UniqueFd> claim;
  if (setup->runs_gateway()) claim = claim_name("dynamod-demo-port");
  setup->has_fixed_port =
      claim && ((adopts_pods && had_fixed_port(*doors_.files, *setup)) ||
                http::make_tcp_listener(doors_.executor, local::kDemoHost, local::kDemoPort));
  if (setup->runs_gateway() && !setup->has_fixed_port)
    print_line(fmt::format("Port {} is in use, so the demo gets another URL.", local::kDemoPort));
  CO_CHECK(co_await write_files(*setup));
  co_return setup->has_fixed_port&& claim ? *std::move(claim) : UniqueFd();
}

void DemoPreparation::equip(const local::DemoSetup& setup, UpOptions& up) {
  const local::Hardware hardware = tools_.hardware();
  up.found_gpus = tools_.gpus();
  up.printed_engine_notes = download_.printed_notes();
  if (up.gpus < 0)
    up.gpus =
        download_.runtime().device == local::Device::kCpu ? local::kVirtualGpus : hardware.gpus;
  std::vector<node::ImageMapping> defaults = local::runtime_images(tools_.store(), env_, hardware);
  defaults.push_back(own_image());
  defaults.back().variables = local::inherited_hub_variables(env_);
  up.images = local::demo_images(setup, std::move(defaults));
}

Async<> DemoPreparation::write_files(local::DemoSetup setup) {
  const local::Scenario& scenario = *setup.scenario;
  Folders& folders = tools_.folders();
  const std::string manifests = setup.directory + "/manifests";
  CO_CHECK(folders.make(manifests));
  for (const local::DemoManifest& manifest : local::demo_manifests(setup))
    CO_CHECK(folders.fill(manifests + "/" + manifest.name, manifest.yaml));
  CO_CHECK(folders.fill(setup.directory + local::kCanaryEngineFile, local::canary_engine(setup)));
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
