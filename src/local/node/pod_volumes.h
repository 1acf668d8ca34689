// The volumes of one pod on this machine: folders that its containers see at their mount paths.
// Folders of API objects follow those objects, all files of one at the same moment, as kubelet's
// do.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/system/folders.h"
#include "base/system/offload.h"
#include "local/node/volume_files.h"
#include "local/shim/protocol.h"

namespace dynamod::node {

inline constexpr std::string_view kAccountFolder = "/var/run/secrets/kubernetes.io/serviceaccount";

struct VolumeSettings {
  std::string pod_folder = {};
  std::string claims_folder = {};    // where PersistentVolumeClaims are folders
  std::string memory_folder = {};    // "/dev/shm": where emptyDirs of medium Memory are
  std::string cache_dir = {};        // See NodeOptions.
  std::string authorities_pem = {};  // of the API server, for the pods
  std::string node_hosts = {};       // the machine's own /etc/hosts
  std::function<std::string(const std::string& ns)> service_hosts = {};  // service_names.h
};

class PodVolumes {
 public:
  // All outlive it.
  struct Services {
    client::KubeClient& client;
    Clock& clock;
    Folders& folders;
    Offload& offload;
  };

  PodVolumes(Services services, VolumeSettings settings, PodPlace place);

  // Makes the volumes that are not there, and writes what has changed since. Errors name the
  // volume: `MountVolume.SetUp failed for volume "x" : ...`.
  [[nodiscard]] Async<> refresh(PodPtr pod);

  // The names that the pod's containers know: the machine's, those of Services, its own.
  [[nodiscard]] Result<> write_hosts(const PodObject& pod);

  // What a container sees where. `variables` are for subPathExpr. kInvalid: a mount without volume.
  [[nodiscard]] Result<std::vector<shim::Mount>> mounts(const PodObject& pod,
                                                        const ContainerSpec& container,
                                                        const Variables& variables) const;

  // The name and size of an emptyDir that has grown over its sizeLimit, or nothing.
  struct Overflow {
    std::string volume = {};
    std::string limit = {};
  };

  [[nodiscard]] Async<std::optional<Overflow>> overflow(PodPtr pod);

  // What is outside of the pod's folder.
  [[nodiscard]] Result<> remove_memory();

 private:
  Async<> refresh_one(PodPtr pod, json::object volume);
  Async<> bind_claim(kube::ObjectKey key);
  Result<> write_files(const std::string& folder, const VolumeFiles& files);
  [[nodiscard]] Result<std::string> source_of(const json::object& volume) const;
  [[nodiscard]] std::string memory_place() const;

  Services services_;
  VolumeSettings settings_;
  PodPlace place_;
  VolumeSources sources_;
  std::map<std::string, VolumeFiles> written_;
  std::set<std::string> claims_;  // that are bound
  std::string hosts_;
  std::uint64_t version_ = 0;  // of the files that were written last
};

// The volumes that the pod declares, and the one with its token that every pod has unless it says
// otherwise.
[[nodiscard]] std::vector<json::object> volumes_of(const PodObject& pod);

}  // namespace dynamod::node
