// Reads the kubeconfig of the data folder, and asks.
#include "cli/machine/status_command.h"

#include <cstdio>
#include <utility>

#include <fmt/format.h>

#include "base/system/process_doors.h"
#include "base/system/processes.h"
#include "http/client/curl_transport.h"
#include "kinds/graph/graph_deployment.h"
#include "kinds/model/dynamo_model.h"
#include "kube/client/curl_options.h"
#include "kube/client/kube_config.h"
#include "kube/documents.h"
#include "kube/pod.h"
#include "local/up/running_file.h"
#include "ui/tables.h"

namespace dynamod::cli {

namespace {

constexpr Duration kDownLimit = std::chrono::minutes(10);  // pods have their grace periods

Async<> print_status(ProcessDoors* doors, const Env* env, std::string data_dir) {
  const auto processes =
      make_real_processes(doors->executor, *doors->clock, doors->open_files.given());
  const client::ConfigDoors config_doors{*doors->files, *processes, *doors->clock, *env};
  const client::KubeConfigChoice choice{data_dir + "/kubeconfig", ""};
  CO_TRY(const client::ClusterAccess access,
         co_await client::load_kube_config(config_doors, choice));
  const auto transport =
      http::make_curl_transport(doors->executor, *doors->clock, client::curl_options(access));
  fmt::print("API server: {}\nexport KUBECONFIG={}/kubeconfig\n", access.server.origin(), data_dir);
  for (const kube::ResourceType& type : {kinds::DynamoGraphDeployment::kType, kube::kDeployments,
                                         kube::Pod::kType, kinds::DynamoModel::kType}) {
    CO_TRY(const std::string table,
           co_await get_table(*transport, access, type, access.default_namespace));
    if (!table.empty()) fmt::print("\n{}\n{}", type.plural, table);
  }
  co_return Result<>();
}

}  // namespace

Result<> run_status(const std::string& data_dir, const Env& env) {
  ProcessDoors doors(LogLevel::kWarning);
  const auto running = find_running(*doors.files, running_file(data_dir));
  if (!running)
    return fail(Error::Kind::kNotFound,
                "nothing runs on " + data_dir + ": start it with `dynamod up`");
  fmt::print("dynamod runs as process {} on {}\n", running->pid, data_dir);
  return run_to_end(doors, print_status(&doors, &env, data_dir));
}

Result<> run_down(const std::string& data_dir) {
  const auto files = make_real_files();
  const auto running = find_running(*files, running_file(data_dir));
  if (!running) {
    fmt::print("nothing runs on {}\n", data_dir);
    return {};
  }
  CHECK_OK(end_process(*running, kDownLimit));
  fmt::print("stopped; its objects stay in {} for the next `dynamod up`\n", data_dir);
  return {};
}

}  // namespace dynamod::cli
