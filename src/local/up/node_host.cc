// What a machine has, and a node that offers it.
#include "local/up/node_host.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>
#include <system_error>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "base/text/ascii.h"
#include "local/node/leftover_pods.h"
#include "local/shim/pod_shim.h"

namespace dynamod::cli {

namespace {

constexpr std::string_view kThisProgram = "/proc/self/exe";  // the same after an upgrade on disk
constexpr std::string_view kMemoryFolder = "/dev/shm";
constexpr Duration kCheckLimit = std::chrono::seconds(60);
constexpr Duration kEventsLimit = std::chrono::seconds(1);

// A name that Kubernetes takes.
std::string node_name() {
  std::array<char, 256> buffer{};
  std::string name = gethostname(buffer.data(), buffer.size() - 1) == 0 ? buffer.data() : "";
  for (char& letter : name) {
    letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    if (std::isalnum(static_cast<unsigned char>(letter)) == 0 && letter != '.') letter = '-';
  }
  const auto is_end = [](char letter) { return letter == '-' || letter == '.'; };
  while (!name.empty() && is_end(name.front())) name.erase(0, 1);
  while (!name.empty() && is_end(name.back())) name.pop_back();
  return name.empty() ? "dynamod" : name;
}

// Its pods are bound to this name: a machine that is called otherwise today is the same node.
Result<std::string> lasting_name(Files& files, const std::string& folder) {
  const std::string path = folder + "/name";
  if (files.exists(path)) {
    TRY(const std::string stored, files.read(path));
    if (!trimmed(stored).empty()) return std::string(trimmed(stored));
  }
  std::string name = node_name();
  CHECK_OK(files.write(path, name));
  return name;
}

// Folders of an image map may be written from where the map is. One that is misspelt would only
// show as programs that are not found.
Result<> resolve_paths(node::ImageMapping& image, const std::filesystem::path& folder,
                       const Folders& folders) {
  const auto missing = [&](const std::string& field, const std::string& path) {
    return fail(Error::Kind::kNotFound, fmt::format("{}: the {} of pattern \"{}\" is not there",
                                                    path, field, image.pattern));
  };
  if (!image.virtualenv.empty()) {
    image.virtualenv = folder / image.virtualenv;
    if (!folders.status(image.virtualenv + "/bin"))
      return missing("virtualenv", image.virtualenv + "/bin");
  }
  for (std::string& path : image.path) {
    path = folder / path;
    if (!folders.status(path)) return missing("path", path);
  }
  for (auto& [place, path] : image.folders) {
    path = folder / path;
    if (!folders.status(path)) return missing("folder for " + place, path);
  }
  return {};
}

Result<std::vector<node::ImageMapping>> load_image_map(const std::string& file, const Files& files,
                                                       const Folders& folders) {
  TRY(const std::string text, files.read(file));
  TRY(auto images, node::read_image_map(text));
  const auto folder = std::filesystem::absolute(file).parent_path();
  for (node::ImageMapping& image : images) CHECK_OK(resolve_paths(image, folder, folders));
  return images;
}

http::CurlOptions probe_options() {
  http::CurlOptions options;
  options.proxy = http::ProxyPolicy::kNone;
  options.tls.check = http::PeerCheck::kSkip;  // as kubelet: who answers is known by his address
  options.max_connections = 0;
  return options;
}

}  // namespace

// Pods that run dynamod itself find the program that runs them.
node::ImageMapping own_image() {
  std::error_code code;
  const auto program = std::filesystem::read_symlink(kThisProgram, code);
  return {.pattern = "dynamod*", .path = {program.parent_path()}, .entrypoint = {program}};
}

NodeHost::NodeHost(ProcessDoors& doors, Offload& offload, client::KubeClient& client,
                   const Env& env)
    : doors_(doors),
      offload_(offload),
      client_(client),
      env_(env),
      processes_(make_real_processes(doors.executor, *doors.clock, doors.open_files.given())),
      sockets_(make_local_sockets(doors.executor)),
      folders_(make_real_folders()),
      probes_(http::make_curl_transport(doors.executor, *doors.clock, probe_options())),
      dialer_(http::make_tcp_dialer(doors.executor)),
      runtime_(doors.executor, *processes_, *sockets_, std::string(kThisProgram)) {}

NodeHost::~NodeHost() = default;

Async<> NodeHost::start(NodeFlags flags, ApiPlace api) {
  folder_ = flags.folder;
  CO_TRY(node::NodeOptions options, co_await look_at_machine(std::move(flags), std::move(api)));
  if (!options.mounts.available) {
    doors_.log.warning(
        "Pods cannot mount volumes on this machine; only hostPath volumes that "
        "have the same path as their mountPath work",
        {{"error", options.mounts.problem}});
  }
  events_ = std::make_unique<runtime::EventRecorder>(
      runtime::EventRecorder::Services{doors_.context(), client_},
      runtime::EventRecorderOptions{.controller = "dynamod.dev/node", .instance = options.name});
  events_->start();
  node_ = std::make_unique<node::Node>(
      node::NodeServices{doors_.context(), client_, *events_, runtime_, *doors_.files, *folders_,
                         offload_, *probes_, *dialer_},
      std::move(options));
  node_->start();
  co_return Result<>{};
}

Async<> NodeHost::stop(node::PodsAfter pods) {
  Result<> stopped;
  if (node_) co_await node_->stop(pods);
  if (node_ && pods == node::PodsAfter::kEnd) {
    stopped = co_await stop_leftovers();
    if (!stopped)
      doors_.log.warning("Some pods did not stop", {{"error", stopped.error().message}});
  }
  if (events_) {
    co_await events_->drain(kEventsLimit);
    co_await events_->stop();
  }
  co_await runtime_.stop();
  co_return stopped;
}

// A supervisor that was starting, frozen or not yet adopted when the node stopped.
Async<> NodeHost::stop_leftovers() {
  const node::LeftoverServices services{doors_.executor, *doors_.clock, *doors_.files, *folders_,
                                        runtime_};
  CO_TRY(auto pods, co_await node::find_leftover_pods(services, folder_));
  co_return co_await node::stop_leftover_pods(services, std::move(pods));
}

Async<node::NodeOptions> NodeHost::look_at_machine(NodeFlags flags, ApiPlace api) {
  node::NodeOptions options;
  options.folder = flags.folder;
  CO_CHECK(folders_->make(flags.folder + "/pods", 0700));
  options.name = flags.name;
  if (options.name.empty()) {
    CO_TRY(options.name, lasting_name(*doors_.files, flags.folder));
  }
  if (!flags.image_map.empty()) {
    auto images = load_image_map(flags.image_map, *doors_.files, *folders_);
    if (!images)
      co_return std::unexpected(std::move(images).error().within("--image-map " + flags.image_map));
    options.images = *std::move(images);
  }
  options.images.insert(options.images.end(), flags.images.begin(), flags.images.end());
  options.images.push_back(own_image());
  options.images.push_back(own_image());
  options.images.back().pattern = "*/dynamod:*";  // as it is named in a registry
  options.machine_variables = env_.all();
  for (const std::string& folder : own_image().path)
    options.machine_variables["PATH"] += ":" + folder;
  // The program may have another name, such as that of a downloaded release.
  CO_CHECK(folders_->make(flags.folder + "/bin"));
  CO_CHECK(folders_->link(own_image().entrypoint.front(), flags.folder + "/bin/dynamod"));
  options.machine_variables["PATH"] += ":" + flags.folder + "/bin";
  options.cpus = std::max(1L, ::sysconf(_SC_NPROCESSORS_ONLN));
  options.memory_bytes = std::int64_t{::sysconf(_SC_PHYS_PAGES)} * ::sysconf(_SC_PAGE_SIZE);
  const Gpus& found = flags.found_gpus;
  options.gpus = flags.gpus < 0 ? std::ssize(found.visible) : flags.gpus;
  options.virtual_gpus = options.gpus > std::ssize(found.visible);
  if (found.installed > 0 && options.gpus > 0) {
    options.machine_variables["CUDA_VISIBLE_DEVICES"] =
        offered_devices(found, static_cast<std::size_t>(options.gpus));
  }
  if (folders_->status(std::string(kMemoryFolder))) options.memory_folder = kMemoryFolder;
  options.engines = flags.engines;
  options.cache_dir = flags.cache_dir;
  options.api_host = std::move(api.host);
  options.api_port = api.port;
  options.api_authorities_pem = std::move(api.authorities_pem);
  options.pod_network = flags.pod_network;
  if (options.pod_network.empty()) {
    CO_TRY(network_, claim_pod_network(*doors_.files, flags.folder));
    options.pod_network = network_.prefix;
  }
  CO_TRY(options.mounts,
         co_await check_mounts(*processes_, *folders_, env_, flags.folder + "/check"));
  co_return options;
}

Async<node::MountSupport> check_mounts(Processes& processes, Folders& folders, const Env& env,
                                       std::string folder) {
  CO_CHECK(folders.make(folder));
  Command command{.arguments = {std::string(kThisProgram), std::string(shim::kPodShimCommand),
                                "--check", folder},
                  .environment = env.all(),
                  .limit = kCheckLimit};
  const auto exited = co_await processes.run(std::move(command));
  if (!exited) co_return node::MountSupport{false, exited.error().message};
  co_return node::MountSupport{exited->code == 0, exited->errors};
}

}  // namespace dynamod::cli
