#include "adapter/weights/model_volume.h"

#include <algorithm>

#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/statfs.h>

#include "adapter/cache/disk_space.h"
#include "adapter/sources/source.h"
#include "base/text/size.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::adapter {
namespace {

constexpr std::size_t kPodTextMax = 512;
constexpr std::size_t kSilentPodsMax = 64;

std::string pod_path(const std::string& holds_directory) {
  return holds_directory + "/pod-1";
}

// An agent of release 0.3.0 has recorded none.
std::string pod_of(const Cache::Holder& holder) {
  return read_small(pod_path(holder.directory), kPodTextMax).value_or("");
}

std::string users_text(const Cache& cache) {
  std::vector<std::string> users;
  for (const Cache::Holder& holder : cache.other_holders()) {
    const std::string pod = pod_of(holder);
    users.push_back(pod.empty() ? "agent " + holder.agent : "pod " + pod.substr(0, pod.rfind('/')));
  }
  return users.empty() ? "" : " by " + names_text(users);
}

bool is_in_memory(const std::string& path) {
  struct statfs disk{};
  return ::statfs(path.c_str(), &disk) == 0 && disk.f_type == TMPFS_MAGIC;
}

}  // namespace

Result<> register_pod(Cache& cache, const std::string& pod) {
  const std::string path = pod_path(cache.agent_file(""));
  const std::string before = read_small(path, kPodTextMax).value_or("");
  if (pod.empty() || pod == before) return {};
  if (!before.empty()) {
    TRY(const std::set<std::string> digests, cache.holds());
    for (const std::string& digest : digests) CHECK_OK(cache.release(digest));
  }
  return write_small(path, pod);
}

std::vector<std::string> review_holds(const Cache& cache, const std::vector<std::string>& ended) {
  std::vector<std::string> silent;
  for (const Cache::Holder& holder : cache.other_holders()) {
    const std::string pod = holder.is_silent ? pod_of(holder) : "";
    if (std::ranges::count(ended, pod) > 0 && !pod.empty()) {
      (void)remove_tree(holder.directory);
    } else if (!pod.empty() && silent.size() < kSilentPodsMax) {
      silent.push_back(pod);
    }
  }
  return silent;
}

Error no_room_for(std::uint64_t size_bytes, const Cache& cache) {
  std::uint64_t held_bytes = 0;
  std::uint64_t unused_bytes = 0;
  for (const CachedAdapter& other : cache.list().value_or(std::vector<CachedAdapter>()))
    (other.held ? held_bytes : unused_bytes) += other.bytes;
  const std::string beside =
      held_bytes == 0
          ? ""
          : fmt::format(" beside {} in use{}", size_text(held_bytes), users_text(cache));
  const auto error = [&](const std::string& cause) {
    return Error{Error::Kind::kTooLarge,
                 fmt::format("the model has {}, {}", size_text(size_bytes), cause)};
  };
  const CacheOptions& options = cache.options();
  if (options.bytes_max != 0 && size_bytes + held_bytes > options.bytes_max) {
    const std::string needed = weights::size_to_set(size_bytes + held_bytes);
    return error(
        fmt::format("which do not fit{} into the pod's volume: {}set {} to at least {}", beside,
                    is_in_memory(cache.root()) ? "it is in memory, so raise the memory limit of "
                                                 "the agent's container by the model's size, and "
                                               : "",
                    weights::kSizeAnnotation, needed));
  }
  const DiskSpace disk = disk_space(cache.root()).value_or(DiskSpace());
  if (options.floor_percent > 0 &&
      size_bytes + reserve_of(disk) <= disk.free_bytes + unused_bytes) {
    return error(
        fmt::format("which{} would leave less than {} % of the node's disk free, and the kubelet "
                    "would evict pods: "
                    "free some space, or use another volume; if your kubelet's threshold is lower, "
                    "set the agent's DYNAMOD_CACHE_KEEP_FREE to twice that",
                    beside, options.floor_percent));
  }
  return error(
      fmt::format("and the disk of volume {} has {} free{}: free some space, use a "
                  "larger volume, or set {} to {} so that the pod gets a node with room",
                  weights::kFilesVolume, size_text(disk.free_bytes), beside,
                  weights::kSizeAnnotation, weights::size_to_set(size_bytes)));
}

std::string disk_warning(const Cache& cache) {
  const unsigned percent = cache.options().keep_free_percent * 3 / 4;
  const DiskSpace disk = disk_space(cache.root()).value_or(DiskSpace());
  if (disk.free_bytes >= disk.size_bytes / 100 * percent) return "";
  return fmt::format(
      "less than {} % of the disk of volume {} is free; if it also holds the node's images, the "
      "kubelet may evict pods",
      percent, weights::kFilesVolume);
}

}  // namespace dynamod::adapter
