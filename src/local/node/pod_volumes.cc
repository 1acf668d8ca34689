// Folders for volumes. Files of API objects are written into a new folder, to which one link is
// then turned: a reader sees all old or all new ones.
#include "local/node/pod_volumes.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "kube/documents.h"
#include "kube/quantity.h"

namespace dynamod::node {

namespace {

constexpr std::string_view kTokenVolume = "kube-api-access";
constexpr std::string_view kAdaptersVolume = "dynamod-adapters";
constexpr std::string_view kAuthorities = "ca.crt";
constexpr unsigned kOpenFolder = 0777;        // as kubelet makes emptyDirs
constexpr std::int64_t kTokenSeconds = 3607;  // as the admission of Kubernetes asks for

bool mounts_at(const json::object& container, std::string_view path) {
  return std::ranges::any_of(array_in(container, "volumeMounts"), [&](const json::value& mount) {
    return mount.is_object() && text_in(mount.get_object(), "mountPath") == path;
  });
}

bool wants_token(const PodObject& pod) {
  if (!pod.spec.is_object()) return false;
  const json::value* wanted = value_in(pod.spec.get_object(), "automountServiceAccountToken");
  return wanted == nullptr || *wanted != json::value(false);
}

json::object token_volume() {
  const json::object token{{"path", "token"}, {"expirationSeconds", kTokenSeconds}};
  const json::object ns{{"path", "namespace"},
                        {"fieldRef", json::object{{"fieldPath", "metadata.namespace"}}}};
  const json::object fields{{"items", json::array{ns}}};
  const json::array sources{json::object{{"serviceAccountToken", token}},
                            json::object{{"downwardAPI", fields}}};
  return {{"name", kTokenVolume}, {"projected", json::object{{"sources", sources}}}};
}

std::string limit_of(const json::object& volume) {
  const json::value* limit = value_in(object_in(volume, "emptyDir"), "sizeLimit");
  return limit != nullptr && limit->is_string() ? std::string(limit->get_string()) : "";
}

bool is_relative_inside(std::string_view path) {
  return !path.starts_with('/') && path != ".." && !path.starts_with("../") &&
         !path.contains("/../") && !path.ends_with("/..");
}

}  // namespace

std::vector<json::object> volumes_of(const PodObject& pod) {
  std::vector<json::object> volumes;
  if (!pod.spec.is_object()) return volumes;
  for (const json::value& volume : array_in(pod.spec.get_object(), "volumes")) {
    if (volume.is_object()) volumes.push_back(volume.get_object());
  }
  if (wants_token(pod)) volumes.push_back(token_volume());
  return volumes;
}

PodVolumes::PodVolumes(Services services, VolumeSettings settings, PodPlace place)
    : services_(services),
      settings_(std::move(settings)),
      place_(std::move(place)),
      sources_(services.client, services.clock, place_) {}

Async<> PodVolumes::refresh(PodPtr pod) {
  const std::vector<json::object> volumes = volumes_of(*pod);
  for (const json::object& volume : volumes) {
    auto made = co_await refresh_one(pod, volume);
    if (made) continue;
    const std::string name(text_in(volume, "name"));
    co_return std::unexpected(std::move(made).error().within(
        fmt::format("MountVolume.SetUp failed for volume \"{}\" ", name)));
  }
  co_return write_hosts(*pod);
}

Async<> PodVolumes::refresh_one(PodPtr pod, json::object volume) {
  const std::string name(text_in(volume, "name"));
  if (VolumeSources::has_files(volume)) {
    CO_TRY(VolumeFiles files, co_await sources_.files(pod, std::move(volume)));
    if (name == kTokenVolume) files[std::string(kAuthorities)] = {settings_.authorities_pem, 0644};
    const auto known = written_.find(name);
    if (known != written_.end() && known->second == files) co_return Result<>{};
    const std::string folder = settings_.pod_folder + "/volumes/" + name;
    auto write = [this, &folder, &files] { return write_files(folder, files); };
    CO_CHECK(co_await offload(services_.offload, std::move(write)));
    written_[name] = std::move(files);
    co_return Result<>{};
  }
  const kube::ObjectKey claim{pod->metadata.ns,
                              std::string(text_at(volume, "persistentVolumeClaim.claimName"))};
  if (!claim.name.empty()) CO_CHECK(co_await bind_claim(claim));
  CO_TRY(const std::string source, source_of(volume));
  const json::object& host = object_in(volume, "hostPath");
  const std::string type(text_in(host, "type"));
  const auto status = services_.folders.status(source);
  if (host.empty() || type == "DirectoryOrCreate") {
    if (!status) CO_CHECK(services_.folders.make(source, host.empty() ? kOpenFolder : 0755));
    co_return Result<>{};
  }
  if (!status && type == "FileOrCreate") co_return services_.folders.fill(source, "");
  const bool folder = status && status->kind == FileStatus::Kind::kFolder;
  if (type == "Directory" && !folder) {
    co_return fail(Error::Kind::kInvalid,
                   fmt::format("hostPath type check failed: {} is not a directory", source));
  }
  if (type == "File" && (!status || status->kind != FileStatus::Kind::kFile)) {
    co_return fail(Error::Kind::kInvalid,
                   fmt::format("hostPath type check failed: {} is not a file", source));
  }
  // Without a type a container runtime makes the folder.
  if (!status && type.empty()) co_return services_.folders.make(source);
  co_return Result<>{};
}

// A folder of this machine is all that a claim gets here, so it is bound as soon as a pod uses it.
Async<> PodVolumes::bind_claim(kube::ObjectKey key) {
  if (claims_.contains(key.name)) co_return Result<>{};
  auto claim = co_await services_.client.get(kube::kClaims, key);
  if (!claim && claim.error().kind == Error::Kind::kNotFound) {
    co_return fail(Error::Kind::kNotFound,
                   fmt::format("persistentvolumeclaim \"{}\" not found", key.name));
  }
  if (!claim) co_return std::unexpected(std::move(claim).error());
  const json::object& object = claim->get_object();
  if (text_at(object, "status.phase") != "Bound") {
    json::value bound{
        {"apiVersion", "v1"},
        {"kind", "PersistentVolumeClaim"},
        {"metadata", json::object{{"namespace", key.ns}, {"name", key.name}}},
        {"status", json::object{{"phase", "Bound"},
                                {"accessModes", array_at(object, "spec.accessModes")},
                                {"capacity", object_at(object, "spec.resources.requests")}}}};
    const client::ApplyOptions options{.subresource = "status", .field_manager = "dynamod-node"};
    const auto applied = co_await services_.client.apply(kube::kClaims, std::move(bound), options);
    if (!applied) co_return std::unexpected(applied.error());
  }
  claims_.insert(key.name);
  co_return Result<>{};
}

std::string PodVolumes::memory_place() const {
  const auto slash = settings_.pod_folder.rfind('/');
  return settings_.memory_folder + "/dynamod-" + settings_.pod_folder.substr(slash + 1);
}

Result<std::string> PodVolumes::source_of(const json::object& volume) const {
  const std::string name(text_in(volume, "name"));
  if (const auto& host = object_in(volume, "hostPath"); !host.empty())
    return std::string(text_in(host, "path"));
  if (const auto& claim = object_in(volume, "persistentVolumeClaim"); !claim.empty()) {
    return fmt::format("{}/{}", settings_.claims_folder, text_in(claim, "claimName"));
  }
  const json::value* empty = value_in(volume, "emptyDir");
  const json::value* ephemeral = value_in(volume, "ephemeral");
  if (empty == nullptr && ephemeral == nullptr && !VolumeSources::has_files(volume)) {
    return fail(Error::Kind::kInvalid,
                "this node has emptyDir, hostPath, configMap, secret, projected, downwardAPI and "
                "persistentVolumeClaim volumes");
  }
  if (text_in(object_in(volume, "emptyDir"), "medium") == "Memory" &&
      !settings_.memory_folder.empty()) {
    return memory_place() + "/" + name;
  }
  std::string own = settings_.pod_folder + "/volumes/" + name;
  // A pod that an earlier release has started goes on with the directory that it has mounted.
  const bool shares_cache = name == kAdaptersVolume && !settings_.cache_dir.empty() &&
                            empty != nullptr && object_in(volume, "emptyDir").empty() &&
                            !services_.folders.status(own);
  if (shares_cache) return settings_.cache_dir;
  return own;
}

// On the Offload.
Result<> PodVolumes::write_files(const std::string& folder, const VolumeFiles& files) {
  Folders& disk = services_.folders;
  const std::string fresh = fmt::format("..{}", ++version_);
  CHECK_OK(disk.remove(folder + "/" + fresh));  // of an earlier life of the node
  CHECK_OK(disk.make(folder + "/" + fresh));
  std::vector<std::string> tops;
  for (const auto& [path, file] : files) {
    if (!is_relative_inside(path)) {
      return fail(Error::Kind::kInvalid, "a file's path leads out of the volume: " + path);
    }
    const std::string whole = folder + "/" + fresh + "/" + path;
    CHECK_OK(disk.make(whole.substr(0, whole.rfind('/'))));
    CHECK_OK(disk.fill(whole, file.data, file.mode));
    const std::string top = path.substr(0, path.find('/'));
    if (tops.empty() || tops.back() != top) tops.push_back(top);
  }
  CHECK_OK(disk.link(fresh, folder + "/..data"));
  TRY(const std::vector<std::string> names, disk.list(folder));
  for (const std::string& name : names) {
    const bool ours =
        name == fresh || name == "..data" || std::ranges::find(tops, name) != tops.end();
    if (!ours) CHECK_OK(disk.remove(folder + "/" + name));
  }
  for (const std::string& top : tops) {
    if (std::ranges::find(names, top) == names.end())
      CHECK_OK(disk.link("..data/" + top, folder + "/" + top));
  }
  return {};
}

Result<> PodVolumes::write_hosts(const PodObject& pod) {
  std::string text = "# Managed by dynamod: the machine's hosts, then the pod's.\n";
  text += settings_.node_hosts;
  if (!text.ends_with('\n')) text += '\n';
  text += fmt::format("{}\t{}\n", place_.pod_ip, pod.metadata.name);
  for (const json::value& alias : array_in(pod.spec.get_object(), "hostAliases")) {
    if (!alias.is_object()) continue;
    text += fmt::format("{}\t{}\n", text_in(alias.get_object(), "ip"),
                        fmt::join(texts_in(alias.get_object(), "hostnames"), "\t"));
  }
  if (settings_.service_hosts) text += settings_.service_hosts(pod.metadata.ns);
  if (text == hosts_) return {};
  // In place: containers have mounted this very file.
  CHECK_OK(services_.folders.fill(settings_.pod_folder + "/hosts", text));
  hosts_ = std::move(text);
  return {};
}

Result<std::vector<shim::Mount>> PodVolumes::mounts(const PodObject& pod,
                                                    const ContainerSpec& container,
                                                    const Variables& variables) const {
  std::vector<shim::Mount> mounts{{settings_.pod_folder + "/hosts", "/etc/hosts", false}};
  const std::vector<json::object> volumes = volumes_of(pod);
  const auto add = [&](const json::object& mount) -> Result<> {
    const auto name = text_in(mount, "name");
    const auto volume = std::ranges::find(
        volumes, name, [](const json::object& candidate) { return text_in(candidate, "name"); });
    if (volume == volumes.end())
      return fail(Error::Kind::kInvalid, fmt::format("cannot find volume \"{}\" to mount", name));
    TRY(std::string source, source_of(*volume));
    std::string part(text_in(mount, "subPath"));
    if (const auto expression = text_in(mount, "subPathExpr"); !expression.empty())
      part = expand(expression, variables);
    if (!part.empty()) {
      if (!is_relative_inside(part))
        return fail(Error::Kind::kInvalid,
                    fmt::format("subPath \"{}\" leads out of its volume", part));
      source += "/" + part;
      if (!services_.folders.status(source)) CHECK_OK(services_.folders.make(source, kOpenFolder));
    }
    std::string target(text_in(mount, "mountPath"));
    if (!target.starts_with('/')) target.insert(0, "/");
    if (source != target)
      mounts.push_back({std::move(source), std::move(target), true_in(mount, "readOnly")});
    return {};
  };
  for (const json::value& mount : array_in(container.json, "volumeMounts")) {
    if (mount.is_object()) CHECK_OK(add(mount.get_object()));
  }
  if (wants_token(pod) && !mounts_at(container.json, kAccountFolder)) {
    CHECK_OK(add({{"name", kTokenVolume}, {"mountPath", kAccountFolder}, {"readOnly", true}}));
  }
  return mounts;
}

Async<std::optional<PodVolumes::Overflow>> PodVolumes::overflow(PodPtr pod) {
  const std::vector<json::object> volumes = volumes_of(*pod);
  for (const json::object& volume : volumes) {
    const std::string limit = limit_of(volume);
    if (limit.empty()) continue;
    CO_TRY(const kube::Quantity quantity, kube::Quantity::parse(limit));
    CO_TRY(const std::string source, source_of(volume));
    auto measure = [this, &source] { return services_.folders.size_bytes(source); };
    const std::uint64_t size = co_await offload(services_.offload, std::move(measure));
    if (!quantity.is_zero() && std::cmp_greater(size, quantity.value()))
      co_return Overflow{std::string(text_in(volume, "name")), limit};
  }
  co_return std::nullopt;
}

Result<> PodVolumes::remove_memory() {
  if (settings_.memory_folder.empty()) return {};
  return services_.folders.remove(memory_place());
}

}  // namespace dynamod::node
