#include "cli/machine/up_steps.h"

#include <fmt/format.h>

#include "local/up/directories.h"
#include "local/up/launch.h"
#include "ui/console.h"

namespace dynamod::cli {
namespace {

Async<> up_steps(Instance& instance, InstanceScreen& screen) {
  CO_CHECK(co_await instance.start());
  CO_CHECK(co_await screen.apply_and_follow());
  const WaitEnd end = co_await instance.until_ready(OnCrashLoop::kWait);
  // In the foreground, the screen shows the failure, and the user can fix it through the API.
  if (end != WaitEnd::kReady && instance.is_unattended())
    co_return co_await screen.explain(
        end, "to fix or delete objects, run `dynamod up` in the foreground");
  CO_CHECK(co_await screen.show_models());
  const ui::ShellCommands commands = screen.commands();
  const std::string steps = fmt::format("  {}\n  {}\n  {}\n", commands.plugin({"list"}),
                                        commands.plugin({"status"}), commands.plugin({"logs"}));
  co_return co_await screen.hand_over(steps);
}

}  // namespace

Result<> run_up(const UpOptions& options, const Env& env) {
  if (is_demo_directory(options.data_dir))
    print_warning("this is a demo's directory: its workers start only with `dynamod demo`");
  return run_instance(options, env, up_steps);
}

}  // namespace dynamod::cli
