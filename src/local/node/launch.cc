// Preparing the start of a container.
#include "local/node/launch.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/url.h"
#include "kinds/names.h"
#include "kube/quantity.h"
#include "local/node/engine_hook.h"
#include "local/node/gpu_pool.h"
#include "local/node/shared_loopback.h"
#include "local/node/shared_ports.h"
#include "protocol/engines/engine_environment.h"
#include "protocol/placement/agent_token.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::node {

namespace {

Launch refused(std::string reason, std::string message) {
  return {.problem = {std::move(reason), std::move(message)}};
}

// Without a view of its own, a container sees the machine's files only. What it can do without is
// left out; for the rest it must not start.
Result<> check_mounts(std::vector<shim::Mount>& mounts, const MountSupport& support) {
  if (support.available) return {};
  const auto optional = [](const shim::Mount& mount) {
    return mount.target == "/etc/hosts" || mount.target == kAccountFolder;
  };
  std::erase_if(mounts, optional);
  if (mounts.empty()) return {};
  return fail(Error::Kind::kForbidden,
              fmt::format("this machine lets no container have files at {}: {}. Allow user "
                          "namespaces (sysctl kernel.apparmor_restrict_unprivileged_userns=0), "
                          "run dynamod as root, or use a hostPath that is its own mountPath",
                          mounts.front().target, support.problem));
}

// Without mounts, a gateway reads its token where the node keeps it.
void unmount_gateway_token(std::vector<shim::Mount>& mounts, std::vector<std::string>& command) {
  const std::string_view directory = placement::kGatewayTokenDirectory;
  const auto mount = std::ranges::find(mounts, directory, &shim::Mount::target);
  if (mount == mounts.end()) return;
  for (std::string& word : command) {
    if (const std::size_t at = word.find(directory); at != std::string::npos)
      word.replace(at, directory.size(), mount->source);
  }
  mounts.erase(mount);
}

// And so does an agent with its token for peers.
void unmount_peer_token(std::vector<shim::Mount>& mounts, Variables& variables) {
  const auto mount =
      std::ranges::find(mounts, placement::kPeerTokenDirectory, &shim::Mount::target);
  if (mount == mounts.end()) return;
  variables[std::string(placement::kPeerTokenVariable)] = mount->source + "/token";
  mounts.erase(mount);
}

// And with the directories of its base weights.
void unmount_weights(std::vector<shim::Mount>& mounts, Variables& variables) {
  for (const std::string_view name : {weights::kFilesDirVariable, weights::kHubDirVariable}) {
    const auto path = variables.find(std::string(name));
    if (path == variables.end()) continue;
    const auto mount = std::ranges::find(mounts, path->second, &shim::Mount::target);
    if (mount == mounts.end()) continue;
    path->second = mount->source;
    mounts.erase(mount);
  }
}

// A volume at the same path hides what the image has there.
void add_image_folders(const ImageMapping* mapping, std::vector<shim::Mount>& mounts) {
  if (mapping == nullptr) return;
  for (const auto& [path, folder] : mapping->folders) {
    if (std::ranges::find(mounts, path, &shim::Mount::target) == mounts.end())
      mounts.push_back({folder, path, true});
  }
}

}  // namespace

Result<std::vector<std::string>> command_line(const ContainerSpec& container,
                                              const ImageMapping* mapping,
                                              const Variables& variables) {
  std::vector<std::string> line = texts_in(container.json, "command");
  const std::vector<std::string> arguments = texts_in(container.json, "args");
  if (line.empty() && mapping != nullptr) line = mapping->entrypoint;
  // An image whose entrypoint is a shell or a wrapper runs what args say: so do we.
  const bool can_run = !arguments.empty() && !arguments.front().starts_with('-');
  if (line.empty() && !can_run) {
    return fail(Error::Kind::kInvalid,
                fmt::format("no command specified: the image {} is not pulled here, so the "
                            "container needs a command, or the image map an entrypoint for it",
                            container.image));
  }
  line.insert(line.end(), arguments.begin(), arguments.end());
  for (std::string& word : line) word = expand(word, variables);
  return line;
}

std::string termination_file(const std::string& pod_folder, const ContainerSpec& container,
                             std::int64_t attempt) {
  const auto path = text_in(container.json, "terminationMessagePath");
  if (path.empty() || path.starts_with("/dev/")) return "";
  return fmt::format("{}/ends/{}.{}", pod_folder, container.name, attempt);
}

Task<Launch> Launcher::prepare(LaunchInput input) {
  const ContainerSpec& container = spec_.containers[input.container];
  const auto ready = co_await volumes_.refresh(input.pod);
  if (!ready) co_return refused("", ready.error().message);

  const ConfigNames names = config_names(container);
  const auto sources = co_await fetch_sources(input.pod->metadata.ns, names);
  if (!sources) co_return refused("CreateContainerConfigError", sources.error().message);
  const Variables given = given_variables(*input.pod, container, input.gpus);
  auto variables = container_variables(*input.pod, container, *sources, place_, given);
  if (!variables) co_return refused("CreateContainerConfigError", variables.error().message);
  separate_ports(*variables, place_.pod_ip);
  // A gateway would take the emptyDir that stands for the shared cache for one that ends.
  if (!options_.cache_dir.empty()) variables->erase("DYNAMOD_REQUIRE_LASTING_CACHE");
  const ImageMapping* mapping = find_mapping(options_.images, container.image, services_.files);
  auto line = command_line(container, mapping, *variables);
  if (!line) co_return refused("CreateContainerError", line.error().message);
  auto mounts = volumes_.mounts(*input.pod, container, *variables);
  if (!mounts) co_return refused("CreateContainerConfigError", mounts.error().message);
  add_image_folders(mapping, *mounts);
  separate_loopback(*line, input.pod->metadata, place_.pod_ip);
  if (!options_.mounts.available) {
    unmount_gateway_token(*mounts, *line);
    unmount_peer_token(*mounts, *variables);
    unmount_weights(*mounts, *variables);
  }
  if (const auto allowed = check_mounts(*mounts, options_.mounts); !allowed)
    co_return refused("", allowed.error().message);

  const std::string last_words = termination_file(folder_, container, input.attempt);
  if (!last_words.empty() && options_.mounts.available) {
    if (const auto made = services_.folders.fill(last_words, "", 0666); !made)
      co_return refused("CreateContainerError", made.error().message);
    mounts->push_back(
        {last_words, std::string(text_in(container.json, "terminationMessagePath")), false});
  }

  Result<ContainerLaunch> fitted =
      ContainerLaunch{.pod = input.pod->metadata.name,
                      .virtualenv = mapping == nullptr ? "" : mapping->virtualenv,
                      .words = *std::move(line),
                      .variables = *std::move(variables),
                      .mounts = *std::move(mounts),
                      .directory = std::string(text_in(container.json, "workingDir"))};
  if (fitted->directory.empty()) fitted->directory = folder_ + "/work";
  if (const auto ours = given.find("CUDA_VISIBLE_DEVICES"); ours != given.end())
    fitted->has_assigned_gpus =
        !input.gpus.empty() && fitted->variables[ours->first] == ours->second;
  if (options_.engines != nullptr) fitted = co_await options_.engines->fit(*std::move(fitted));
  if (!fitted) co_return refused("CreateContainerError", fitted.error().message);

  Launch launch{.notes = std::move(fitted->notes)};
  shim::StartRequest& request = launch.request;
  request.id = std::move(input.run_id);
  request.name = container.name;
  request.attempt = input.attempt;
  request.log_path = fmt::format("{}/logs/{}.{}", folder_, container.name, input.attempt);
  request.host_name = input.pod->metadata.name;
  request.stage = folder_ + "/stage";
  request.mounts = std::move(fitted->mounts);
  request.process.arguments = std::move(fitted->words);
  for (const auto& [name, value] : fitted->variables)
    request.process.environment.push_back(name + "=" + value);
  request.process.folder = std::move(fitted->directory);
  request.process.stdin_open = true_in(container.json, "stdin");
  request.process.tty = true_in(container.json, "tty");
  const auto limit = text_at(container.json, "resources.limits.memory");
  if (const auto memory = kube::Quantity::parse(limit); memory && !limit.empty())
    request.memory_bytes_max = memory->value();
  co_return launch;
}

Async<ConfigSources> Launcher::fetch_sources(std::string ns, ConfigNames names) {
  ConfigSources sources;
  for (const bool secret : {false, true}) {
    const auto& wanted = secret ? names.secrets : names.config_maps;
    auto& found = secret ? sources.secrets : sources.config_maps;
    for (const std::string& name : wanted) {
      const kube::ObjectKey key{ns, name};
      auto object = co_await services_.client.get(secret ? kSecrets : kConfigMaps, key);
      if (!object && object.error().kind == Error::Kind::kNotFound) continue;
      if (!object) co_return std::unexpected(std::move(object).error());
      found[name] = object_data(*object);
    }
  }
  co_return sources;
}

// Dynamo's runtimes bind to all addresses unless told where: pods of one machine must not.
Variables Launcher::given_variables(const PodObject& pod, const ContainerSpec& container,
                                    const std::string& gpus) const {
  Variables variables = image_variables(
      find_mapping(options_.images, container.image, services_.files), options_.machine_variables);
  // An image map gives a worker its store's settings, which a manifest would share with the agent.
  const ImageMapping* worker =
      find_mapping(options_.images, string_at(pod.spec, "containers[0].image"), services_.files);
  if (container.name == kinds::kAgentContainer && worker != nullptr) {
    for (const auto& [name, value] : worker->variables) {
      // A mock engine's cache has a stand-in for the base model, which real adapters do not fit.
      if (name != engines::kHubCacheVariable)
        variables.emplace(std::string(engines::kEngineVariablePrefix) + name, value);
    }
  }
  const std::string port = std::to_string(options_.api_port);
  const std::string address = "tcp://" + join_host_port(options_.api_host, options_.api_port);
  variables["HOSTNAME"] = pod.metadata.name;
  variables["KUBERNETES_SERVICE_HOST"] = options_.api_host;
  variables["KUBERNETES_SERVICE_PORT"] = port;
  variables["KUBERNETES_SERVICE_PORT_HTTPS"] = port;
  variables["KUBERNETES_PORT"] = address;
  for (const auto* name : {"DYN_SYSTEM_HOST", "DYN_TCP_RPC_HOST", "DYN_EVENT_PLANE_HOST",
                           "DYN_HTTP_HOST", "DYNAMOD_HOST"}) {
    variables[name] = place_.pod_ip;
  }
  variables["DYNAMOD_POD_DIR"] = folder_ + "/work";
  // Stores run on this machine too, and every pod's address is on loopback.
  variables["DYNAMOD_ALLOW_ADDRESS"] = "127.0.0.0/8,::1/128";
  if (!options_.cache_dir.empty()) variables.emplace("DYNAMOD_CACHE_DIR", options_.cache_dir);
  if (options_.gpus > 0)
    variables["CUDA_VISIBLE_DEVICES"] = visible_devices(gpus, variables["CUDA_VISIBLE_DEVICES"]);
  return variables;
}

}  // namespace dynamod::node
