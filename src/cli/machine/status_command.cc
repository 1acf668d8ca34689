// Asks the API server of the data folder or, if that is gone, the supervisors of its pods.
#include "cli/machine/status_command.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <system_error>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "base/system/process_doors.h"
#include "base/system/processes.h"
#include "base/with_timeout.h"
#include "http/client/curl_transport.h"
#include "kinds/graph/graph_deployment.h"
#include "kinds/model/dynamo_model.h"
#include "kube/client/curl_options.h"
#include "kube/client/kube_config.h"
#include "kube/documents.h"
#include "kube/pod.h"
#include "local/node/leftover_pods.h"
#include "local/node/shim_runtime.h"
#include "local/up/directories.h"
#include "local/up/operator_mirror.h"
#include "local/up/running_file.h"
#include "ui/console.h"
#include "ui/readiness.h"
#include "ui/tables.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

namespace {

constexpr Duration kDownLimit = std::chrono::minutes(10);  // pods have their grace periods
constexpr Duration kStatusListLimit = std::chrono::seconds(10);

// In all namespaces.
Async<> print_unready(ProcessDoors* doors, http::Transport* transport,
                      client::ClusterAccess access) {
  client::KubeClient client(*transport, *doors->clock, access);
  ObjectWatch watch({doors->context(), client}, [] {});
  watch.start();
  const Result<> listed =
      co_await with_timeout(*doors->clock, kStatusListLimit, "list objects", watch.wait_synced());
  co_await watch.stop();
  ObjectKeys all;
  for (const auto& entry : watch.objects()) all.insert(entry.first);
  const std::string report = unready_report(watch.objects(), all, access.default_namespace);
  if (!report.empty()) fmt::print("\nnot ready\n{}", ui::terminal_text(report));
  co_return listed;
}

Async<> print_status(ProcessDoors* doors, const Env* env, std::string data_dir) {
  const auto processes =
      make_real_processes(doors->executor, *doors->clock, doors->open_files.given());
  const client::ConfigDoors config_doors{*doors->files, *processes, *doors->clock, *env};
  const client::KubeConfigChoice choice{data_dir + "/kubeconfig", ""};
  CO_TRY(const client::ClusterAccess access,
         co_await client::load_kube_config(config_doors, choice));
  const auto transport =
      http::make_curl_transport(doors->executor, *doors->clock, client::curl_options(access));
  fmt::print("API server: {}\nexport KUBECONFIG={}\n", access.server.origin(),
             ui::shell_quote(data_dir + "/kubeconfig"));
  for (const kube::ResourceType& type : {kinds::DynamoGraphDeployment::kType, kube::kDeployments,
                                         kube::Pod::kType, kinds::DynamoModel::kType}) {
    CO_TRY(const std::string table,
           co_await get_table(*transport, access, type, access.default_namespace));
    if (!table.empty()) fmt::print("\n{}\n{}", type.plural, table);
  }
  co_return co_await print_unready(doors, transport.get(), access);
}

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
    print_line(action == LeftoverAction::kStop ? "stopping the pods that `dynamod up` left behind:"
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

std::string_view start_command(const std::string& data_dir) {
  if (is_serve_directory(data_dir)) return "dynamod serve";
  return is_demo_directory(data_dir) ? "dynamod demo" : "dynamod up";
}

}  // namespace

Result<> run_status(const std::string& data_dir, const Env& env) {
  CHECK_OK(check_readable(data_dir));
  const auto running = find_running(*make_real_files(), running_file(data_dir));
  if (!running) {
    TRY(const std::size_t left, leftovers(data_dir, LeftoverAction::kList));
    if (left > 0) {
      return fail(
          Error::Kind::kUnavailable,
          fmt::format("no API server runs on {}: `{}` adopts these pods, and `dynamod down` "
                      "stops them",
                      data_dir, start_command(data_dir)));
    }
    return fail(Error::Kind::kNotFound,
                fmt::format("nothing runs on {}: start it with `{}`{}", data_dir,
                            start_command(data_dir), running_elsewhere(env, "status")));
  }
  print_line(fmt::format("dynamod runs as process {} on {}", running->pid, data_dir));
  ProcessDoors doors(LogLevel::kError);
  Result<> printed = run_to_end(doors, print_status(&doors, &env, data_dir));
  if (!printed) {
    printed.error().message +=
        fmt::format("\nit may be stopping; else see {}, and restart it after `dynamod down`",
                    log_file(data_dir));
  }
  return printed;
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
    fmt::print("nothing runs on {}{}\n", data_dir, running_elsewhere(env, "down"));
    return {};
  }
  if (is_serve_directory(data_dir)) return write_output("stopped the server in " + data_dir + "\n");
  fmt::print("stopped; its objects stay in {} for the next `{}`\n", data_dir,
             start_command(data_dir));
  return {};
}

}  // namespace dynamod::cli
