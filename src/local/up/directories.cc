#include "local/up/directories.h"

#include <algorithm>
#include <filesystem>
#include <ranges>

#include <fmt/format.h>
#include <unistd.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "base/system/folders.h"
#include "base/text/hash.h"
#include "kube/client/in_cluster.h"
#include "local/up/running_file.h"

namespace dynamod::cli {
namespace {

// This directory has a symbolic link to each data directory. Its name has the format's version.
constexpr const char* kRecordsSuffix = "-instances-1";

// Returns "" if nothing is there.
std::string real_path(const std::filesystem::path& path) {
  std::error_code error;
  return std::filesystem::canonical(path, error);
}

std::vector<std::string> paths_in(const std::string& directory) {
  auto paths = make_real_folders()->list(directory).value_or(std::vector<std::string>());
  for (std::string& name : paths) name.insert(0, directory + "/");
  return paths;
}

std::vector<std::string> directories_of(const Env& env,
                                        std::initializer_list<const char*> suffixes) {
  std::vector<std::string> paths{env.get("DYNAMOD_DATA_DIR"), default_data_dir(env)};
  for (const char* suffix : suffixes)
    std::ranges::move(paths_in(default_data_dir(env) + suffix), std::back_inserter(paths));
  std::vector<std::string> directories;
  for (const std::string& path : paths) {
    const std::string real = real_path(path);
    if (!real.empty() && std::ranges::count(directories, real) == 0) directories.push_back(real);
  }
  return directories;
}

// Returns the entry of the kubeconfig's current cluster, which is empty if there is none.
json::object current_cluster(const std::string& kubeconfig) {
  const json::value config =
      decode_yaml(make_real_files()->read(kubeconfig).value_or("")).value_or(nullptr);
  const auto entry = [&config](const char* list, const std::string& name) {
    for (const json::value& one : array_in(config.get_object(), list)) {
      if (one.is_object() && string_at(one, "name") == name) return one.get_object();
    }
    return json::object();
  };
  if (!config.is_object()) return {};
  return entry("clusters", string_at(entry("contexts", string_at(config, "current-context")),
                                     "context.cluster"));
}

std::string path_of_program(const Env& env, const std::string& name) {
  const std::string directories = env.get("PATH");
  for (const auto part : std::views::split(directories, ':')) {
    const std::string path = std::string(part.begin(), part.end()) + "/" + name;
    if (::access(path.c_str(), X_OK) == 0) return real_path(path);
  }
  return "";
}

}  // namespace

std::string default_data_dir(const Env& env) {
  return env.get("XDG_STATE_HOME", env.get("HOME", "/root") + "/.local/state") + "/dynamod";
}

bool is_demo_directory(const std::string& data_dir) {
  return make_real_files()->exists(data_dir + "/demo/manifests");
}

bool is_serve_directory(const std::string& data_dir) {
  return make_real_files()->exists(fmt::format("{}/{}", data_dir, kServeMarker));
}

std::string_view start_command(const std::string& data_dir) {
  if (is_serve_directory(data_dir)) return "dynamod serve";
  return is_demo_directory(data_dir) ? "dynamod demo" : "dynamod up";
}

std::string machine_cache_dir(const std::string& data_dir) {
  return data_dir + "/cache";
}

Result<> check_not_running(const std::string& data_dir) {
  const auto running = find_running(*make_real_files(), running_file(data_dir));
  if (!running) return {};
  return fail(
      Error::Kind::kAlreadyExists,
      fmt::format("it is already running, as process {} on {}: `dynamod apply -f` gives it more "
                  "to do, `dynamod status` shows it, `dynamod down` ends it",
                  running->pid, data_dir));
}

void record_directory(const Env& env, const std::string& data_dir) {
  const auto folders = make_real_folders();
  const std::string records = default_data_dir(env) + kRecordsSuffix;
  for (const std::string& link : paths_in(records)) {
    if (!folders->status(link)) (void)folders->remove(link);
  }
  if (folders->make(records))
    (void)folders->link(data_dir, records + "/" + sha256_hex(data_dir).substr(0, 16));
}

std::vector<std::string> known_directories(const Env& env) {
  return directories_of(env, {"-serve", "-demo", kRecordsSuffix});
}

ui::Targets find_targets(const Env& env) {
  const auto files = make_real_files();
  const std::filesystem::path named = env.get("DYNAMOD_KUBECONFIG", env.get("KUBECONFIG"));
  const std::string home = env.get("HOME") + "/.kube/config";
  const json::object cluster = current_cluster(home);
  ui::Targets targets{.data_dir_variable = env.get("DYNAMOD_DATA_DIR"),
                      .has_kubeconfig_variable = !named.empty(),
                      .cluster = cluster.empty() ? "" : home,
                      .default_directory = real_path(default_data_dir(env)),
                      .is_in_pod = client::is_in_cluster(env, *files)};
  if (named.filename() == "kubeconfig" && files->exists(named.parent_path() / "dynamod.db"))
    targets.kubeconfig_instance = real_path(named.parent_path() / ".");
  const std::vector<std::string> defaults = directories_of(env, {"-serve", "-demo"});
  for (const std::string& directory : known_directories(env)) {
    if (!find_running(*files, running_file(directory))) continue;
    targets.running.push_back(directory);
    if (targets.first_default.empty() && std::ranges::count(defaults, directory) > 0)
      targets.first_default = directory;
    if (!cluster.empty() && current_cluster(directory + "/kubeconfig") == cluster)
      targets.is_cluster_local = true;
  }
  return targets;
}

std::string program_word(const Env& env) {
  const std::string own = real_path("/proc/self/exe");
  const std::string found = path_of_program(env, "dynamod");
  const bool is_launcher = make_real_folders()->read_at(found, 0, 2) == "#!";  // A wheel has one.
  return own.empty() || found == own || is_launcher ? "dynamod" : ui::shell_quote(own);
}

ui::ShellCommands commands_for(const Env& env, const std::string& data_dir) {
  ui::ShellCommands commands{.plugin_name = program_word(env),
                             .kubeconfig = data_dir + "/kubeconfig"};
  commands.data_dir = ui::is_implied(find_targets(env), real_path(data_dir)) ? "" : data_dir;
  if (is_serve_directory(data_dir) || path_of_program(env, "kubectl").empty())
    commands.logs_command = commands.plugin({"logs"});
  return commands;
}

}  // namespace dynamod::cli
