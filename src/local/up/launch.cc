#include "local/up/launch.h"

#include <csignal>
#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include "http/server/listener.h"
#include "local/runtimes/cpu_correction.h"
#include "local/up/apiserver_folder.h"
#include "local/up/directories.h"
#include "local/up/manifest_input.h"
#include "local/up/migration.h"
#include "local/up/operator_mirror.h"
#include "local/up/runtime_tools.h"
#include "ui/console.h"

namespace dynamod::cli {
namespace {

// Installed runtimes stand in for their images; one for CPUs also stands in for GPUs.
// No thread is left afterwards, so that --detach can fork.
Result<> add_runtimes(UpOptions& options, const Env& env) {
  ProcessDoors doors(LogLevel::kWarning);
  RuntimeTools tools(doors, env, options.found_gpus);
  CHECK_OK(run_until_signal(doors, tools.look_for_gpus()));
  const auto vllm = tools.store().find(local::kVllmRuntime);
  if (!options.found_gpus && vllm) {
    CHECK_OK(tools.choose(local::kVllmRuntime, UnusableGpus::kUseCpus));
  } else if (!options.found_gpus && !tools.gpus().driver_failure.empty()) {
    print_warning(tools.gpus().driver_failure);
  }
  options.found_gpus = tools.gpus();
  const local::Hardware hardware = tools.hardware();
  std::ranges::move(local::runtime_images(tools.store(), env, hardware),
                    std::back_inserter(options.images));
  if (options.gpus < 0 && hardware.gpus == 0 && vllm && vllm->device == local::Device::kCpu)
    options.gpus = local::kVirtualGpus;
  if (!vllm || !local::runtime_spec(local::kVllmRuntime, vllm->device).needs_cpu_correction)
    return {};
  // An earlier release may have installed the runtime, and another user may own it.
  const std::string environment = tools.store().directory(local::kVllmRuntime);
  if (local::add_cpu_correction(*doors.files, tools.folders(), environment)) return {};
  return local::add_cpu_correction_to_images(tools.folders(), environment,
                                             options.data_dir + "/cpu-lora", options.images);
}

Result<InstancePlan> plan_instance(UpOptions given, const Env& env) {
  if (given.data_dir.empty()) return fail(Error::Kind::kInvalid, "--data-dir is empty: name one");
  InstancePlan plan{std::move(given)};
  UpOptions& options = plan.options;
  options.data_dir = std::filesystem::absolute(options.data_dir);
  CHECK_OK(check_not_running(options.data_dir));
  TRY(plan.manifests, load_manifests(options));
  for (const std::string& warning : plan.manifests.warnings) print_warning(warning);
  CHECK_OK(make_data_folder(options.data_dir));
  CHECK_OK(migrate_data_directory(env, options.data_dir));
  if (!options.forget_flags) {
    TRY(plan.flags, read_remembered_flags(*make_real_files(), options.data_dir));
  }
  plan.flags = with_given_flags(std::move(plan.flags), options);
  plan.reused_flags = use_remembered_flags(plan.flags, options);
  CHECK_OK(add_runtimes(options, env));
  return plan;
}

// A second SIGTERM would end the process at once. Unlike SIG_IGN, a handler is not passed on to
// pods.
void ignore_lost_terminal() {
  for (const int number : {SIGHUP, SIGPIPE}) std::signal(number, [](int) {});
}

// A closed terminal then stops the instance as Ctrl-C does, unless it runs under nohup.
void stop_with_terminal() {
  if (std::signal(SIGHUP, SIG_IGN) == SIG_IGN) return;
  std::signal(SIGHUP, [](int) {
    ignore_lost_terminal();
    std::raise(SIGTERM);
  });
}

Async<> run_and_stop(Instance* instance, InstanceScreen* screen, const InstanceSteps* steps) {
  const Result<> ended = co_await instance->until_signal((*steps)(*instance, *screen));
  ignore_lost_terminal();
  co_await screen->close();
  const Result<> stopped = co_await instance->stop();
  if (!ended && !stopped) print_warning(stopped.error().message);
  co_return ended ? stopped : ended;
}

}  // namespace

Result<> check_pod_ports(const ProcessDoors& doors, std::span<const std::uint16_t> ports) {
  for (const std::uint16_t port : ports) {
    // No pod has this address, so only a listener on all addresses is in the way.
    if (http::make_tcp_listener(doors.executor, "127.255.255.254", port)) continue;
    return fail(
        Error::Kind::kUnavailable,
        fmt::format("another program listens on port {0} of all addresses, which the workers need: "
                    "stop it, or bind it to 127.0.0.1. `ss -ltnp sport = {0}` names it",
                    port));
  }
  return {};
}

Result<> run_instance(UpOptions options, const Env& env, const InstanceSteps& steps) {
  TRY(InstancePlan plan, plan_instance(std::move(options), env));
  TRY(Background background, plan.options.detach ? Background::begin() : Background::none());
  if (background.is_parent()) return background.wait();
  TRY(Log::Sink sink, file_log_sink(log_file(plan.options.data_dir)));
  MachineDoors doors(plan.options.log_level, std::move(sink), env);
  stop_with_terminal();
  Instance instance(doors, std::move(plan));
  InstanceScreen screen(instance, background);
  return run_to_end(doors, run_and_stop(&instance, &screen, &steps));
}

}  // namespace dynamod::cli
