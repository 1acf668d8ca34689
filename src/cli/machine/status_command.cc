// Finds the instance's process or, if that is gone, the supervisors of its pods.
#include "cli/machine/status_command.h"

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "base/system/process_doors.h"
#include "base/system/processes.h"
#include "local/node/leftover_pods.h"
#include "local/node/shim_runtime.h"
#include "local/up/directories.h"
#include "local/up/running_file.h"
#include "ui/console.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

namespace {

constexpr Duration kDownLimit = std::chrono::minutes(10);  // pods have their grace periods

enum class LeftoverAction : std::uint8_t { kCount, kList, kStop };

Async<> handle_leftovers(ProcessDoors* doors, std::string data_dir, LeftoverAction action,
                         std::size_t* count) {
  const auto processes = make_real_processes(doors->executor, *doors->clock);
  const auto sockets = make_local_sockets(doors->executor);
  const auto folders = make_real_folders();
  node::ShimRuntime runtime(doors->executor, *processes, *sockets, "");  // it starts no supervisor
  const node::LeftoverServices services{doors->executor, *doors->clock, *doors->files, *folders,
                                        runtime};
  CO_TRY(auto pods, co_await node::find_leftover_pods(services, data_dir + "/node"));
  *count = pods.size();
  if (action == LeftoverAction::kCount) pods.clear();
  if (!pods.empty()) {
    print_line(action == LeftoverAction::kStop ? "stopping the pods that the last run left behind:"
                                               : "`dynamod up` has ended and left pods behind:");
  }
  for (const node::LeftoverPod& pod : pods) {
    const auto running = std::ranges::count_if(pod.runs, &shim::RunStatus::running);
    print_line(fmt::format("  {} (running containers: {})", ui::terminal_text(pod.name), running));
  }
  Result<> done;
  if (action == LeftoverAction::kStop)
    done = co_await node::stop_leftover_pods(services, std::move(pods));
  co_await runtime.stop();
  co_return done;
}

// Returns how many there were.
Result<std::size_t> leftovers(const std::string& data_dir, LeftoverAction action) {
  ProcessDoors doors(LogLevel::kWarning);
  std::size_t count = 0;
  CHECK_OK(run_to_end(doors, handle_leftovers(&doors, data_dir, action, &count)));
  return count;
}

// Another user's directory would look as if nothing ran on it.
Result<> check_readable(const std::string& data_dir) {
  if (::access((data_dir + "/.").c_str(), R_OK) == 0 || errno == ENOENT) return {};
  const std::string cause = std::generic_category().message(errno);
  return fail(Error::Kind::kForbidden,
              fmt::format("--data-dir {}: {}: name the directory of your own `dynamod up`",
                          data_dir, cause));
}

// A line for each directory on which something runs, with `command` for it.
std::string running_elsewhere(const Env& env, std::string_view command) {
  std::string text;
  for (const std::string& directory : find_targets(env).running)
    text += fmt::format("\nanother one is running: dynamod {} --data-dir {}", command,
                        ui::shell_quote(directory));
  return text;
}

}  // namespace

Result<> check_running(const std::string& data_dir, const Env& env) {
  CHECK_OK(check_readable(data_dir));
  if (find_running(*make_real_files(), running_file(data_dir))) return {};
  TRY(const std::size_t left, leftovers(data_dir, LeftoverAction::kList));
  if (left > 0) {
    return fail(Error::Kind::kUnavailable,
                fmt::format("no API server runs on {}: `{}` adopts these pods, and `dynamod down` "
                            "stops them",
                            data_dir, start_command(data_dir)));
  }
  const std::string advice = make_real_folders()->status(data_dir)
                                 ? fmt::format("start it with `{}`", start_command(data_dir))
                                 : "start `dynamod demo`, `dynamod serve` or `dynamod up`";
  return fail(Error::Kind::kNotFound,
              fmt::format("nothing runs on {}: {}; for a cluster, use `dynamod kubectl status`{}",
                          data_dir, advice, running_elsewhere(env, "status")));
}

bool has_leftover_pods(const std::string& data_dir) {
  return leftovers(data_dir, LeftoverAction::kCount).value_or(0) > 0;
}

Result<> stop_leftover_pods(const std::string& data_dir) {
  CHECK_OK(leftovers(data_dir, LeftoverAction::kStop));
  return {};
}

Result<> run_down(const std::string& data_dir, const Env& env) {
  CHECK_OK(check_readable(data_dir));
  const auto running = find_running(*make_real_files(), running_file(data_dir));
  if (running) CHECK_OK(end_process(*running, kDownLimit));
  TRY(const std::size_t left, leftovers(data_dir, LeftoverAction::kStop));
  if (!running && left == 0) {
    print_line(fmt::format("nothing runs on {}{}", data_dir, running_elsewhere(env, "down")));
    return {};
  }
  if (is_serve_directory(data_dir)) return write_text("stopped the server in " + data_dir + "\n");
  print_line(fmt::format("stopped; its objects stay in {} for the next `{}`", data_dir,
                         start_command(data_dir)));
  return {};
}

}  // namespace dynamod::cli
