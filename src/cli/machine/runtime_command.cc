// One function for each sub-command.
#include "cli/machine/runtime_command.h"

#include <optional>

#include <fmt/format.h>

#include "cli/framework/flags.h"
#include "local/runtimes/cpu_correction.h"
#include "local/up/runtime_tools.h"
#include "ui/console.h"

namespace dynamod::cli {

namespace {

Async<> list_runtimes(RuntimeTools* tools) {
  CO_CHECK(co_await tools->look_for_gpus());
  static constexpr std::string_view kRow = "{:<11} {:<15} {:<10} {}\n";
  std::string text = fmt::format(kRow, "NAME", "STATE", "SIZE", "CONTENTS");
  for (const std::string_view name : local::kRuntimeNames) {
    const auto installed = tools->store().find(name);
    local::Device device = installed ? installed->device : tools->hardware().device();
    if (name == local::kServeRuntime) device = local::Device::kCuda;
    const local::RuntimeSpec spec = local::runtime_spec(name, device);
    const char* state = "not installed";
    if (installed) state = installed->is_current ? "installed" : "outdated";
    text += fmt::format(kRow, name, state, size_text(spec.size_bytes), spec.description);
  }
  co_return write_output(text + "\nDirectory: " + tools->store().root() + "\n");
}

Async<> install_runtime(RuntimeTools* tools, RuntimeFlags flags) {
  std::optional<local::Device> named;
  if (flags.device != "auto")
    named = flags.device == "cuda" ? local::Device::kCuda : local::Device::kCpu;
  CO_CHECK(co_await tools->look_for_gpus());
  CO_TRY(local::RuntimeSpec spec, tools->choose(flags.name, named, UnusableGpus::kRefuse));
  if (named) spec.check_script = {};  // it may be for another machine, as in an image's build
  if (!tools->has(spec)) {
    CO_CHECK(local::check_disk(disk_need(tools->store().root(), tools->missing_bytes(spec))));
    print_line("Downloading " + tools->download_text(spec));
    CO_CHECK(co_await tools->install(spec));
  } else if (spec.needs_cpu_correction) {
    const Result<> corrected = local::add_cpu_correction(*make_real_files(), tools->folders(),
                                                         tools->store().directory(spec.name));
    if (!corrected) {
      print_line("warning: its vLLM is corrected only when dynamod starts it: " +
                 corrected.error().message);
    }
  }
  // The runtime may become part of an image, or be read-only for its users.
  co_await tools->store().compile_bytecode(&tools->runner(), spec);
  print_line(fmt::format("runtime {} is installed in {}; `dynamod {}` uses it", spec.name,
                         tools->store().directory(spec.name),
                         spec.name == local::kServeRuntime ? "serve" : "up"));
  if (const Result<> found = check_system_libraries(spec); !found)
    print_line("warning: " + found.error().message);
  co_return Result<>();
}

}  // namespace

void add_runtime_flags(Command& command, RuntimeFlags& flags) {
  const auto add = [&](const char* name, const char* help) -> Command& {
    Command& child = command.commands.emplace_back(Command{.name = name, .help = help});
    add_option(child, "name", flags.name, "the runtime")
        .require()
        .one_of({local::kRuntimeNames.begin(), local::kRuntimeNames.end()});
    return child;
  };
  command.footer =
      "Runtimes are kept in $DYNAMOD_RUNTIME_DIR, by default ~/.local/share/dynamod/runtimes.";
  Command& install = add("install", "download and install a runtime, or update an outdated one");
  add_flag(install, "device", flags.device, "auto takes cuda if the machine has an NVIDIA GPU")
      .one_of({"auto", "cpu", "cuda"});
  command.commands.push_back({.name = "ls", .help = "list the runtimes and their state"});
  add("rm", "delete a runtime");
}

Result<> run_runtime(const RuntimeFlags& flags, const Env& env) {
  ProcessDoors doors(LogLevel::kWarning);
  RuntimeTools tools(doors, env);
  if (flags.action == "ls") return run_until_signal(doors, list_runtimes(&tools));
  if (flags.action == "install") return run_until_signal(doors, install_runtime(&tools, flags));
  TRY(const bool existed, tools.remove(flags.name));
  print_line(fmt::format("runtime {} {}", flags.name, existed ? "removed" : "is not installed"));
  return {};
}

}  // namespace dynamod::cli
