// Mount namespaces. Where a mount's place does not exist, the nearest folder above it that does is
// replaced by one in memory which holds the same entries, so that the place can be made there.
#include "local/shim/mounts.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <string_view>
#include <system_error>
#include <tuple>
#include <utility>

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/system/unique_fd.h"

namespace dynamod::shim {

namespace {

namespace fs = std::filesystem;

std::unexpected<Error> failed(const std::string& what, int code) {
  const auto kind =
      code == EPERM || code == EACCES ? Error::Kind::kForbidden : Error::Kind::kUnavailable;
  return fail(kind, what + ": " + std::generic_category().message(code));
}

Result<> write_text(const std::string& path, const std::string& text) {
  const base::UniqueFd file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (!file.valid() || ::write(file.get(), text.data(), text.size()) < 0) {
    return failed("write " + path, errno);
  }
  return {};
}

// Without root, a user namespace in which we are who we are gives the right to mount.
Result<> unshare_view() {
  const uid_t user = ::getuid();
  const gid_t group = ::getgid();
  if (user == 0) {
    if (::unshare(CLONE_NEWNS | CLONE_NEWUTS) != 0) return failed("a view of its own", errno);
    return {};
  }
  if (::unshare(CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWUTS) != 0) {
    return failed("a user namespace", errno);
  }
  const auto own = [](auto id) { return std::to_string(id) + " " + std::to_string(id) + " 1"; };
  CHECK_OK(write_text("/proc/self/setgroups", "deny"));
  CHECK_OK(write_text("/proc/self/uid_map", own(user)));
  return write_text("/proc/self/gid_map", own(group));
}

class View {
 public:
  explicit View(std::string stage) : stage_(std::move(stage)) {}

  Result<> add(const Mount& mount) {
    std::error_code error;
    const bool folder = fs::is_directory(mount.source, error);
    if (error) return failed("mount " + mount.source, error.value());
    TRY(const std::string place, make_place(mount.target, folder));
    if (::mount(mount.source.c_str(), place.c_str(), nullptr, MS_BIND | MS_REC, nullptr) != 0) {
      return failed("mount " + mount.source + " at " + mount.target, errno);
    }
    volumes_.insert(place);
    if (mount.read_only) return make_read_only(place);
    return {};
  }

  Result<> make_folder(const std::string& path) {
    TRY([[maybe_unused]] const std::string place, make_place(path, true));
    return {};
  }

 private:
  // A remount must keep the flags that the file system below has, else it is refused.
  static Result<> make_read_only(const std::string& place) {
    struct statvfs status{};
    if (::statvfs(place.c_str(), &status) != 0) return failed("examine " + place, errno);
    // The kernel keeps the access time flags by itself. mount_setattr would need Linux 5.12.
    unsigned long flags = MS_REMOUNT | MS_BIND | MS_RDONLY;
    if ((status.f_flag & ST_NOSUID) != 0) flags |= MS_NOSUID;
    if ((status.f_flag & ST_NODEV) != 0) flags |= MS_NODEV;
    if ((status.f_flag & ST_NOEXEC) != 0) flags |= MS_NOEXEC;
    if (::mount(nullptr, place.c_str(), nullptr, flags, nullptr) != 0)
      return failed("make " + place + " read-only", errno);
    return {};
  }

  // The path of `target` without symbolic links, which exists afterwards.
  Result<std::string> make_place(const std::string& target, bool folder) {
    std::error_code error;
    const fs::path place = fs::weakly_canonical(target, error);
    if (error) return failed("mount at " + target, error.value());
    if (fs::exists(place, error)) return place.string();
    fs::path above = place.parent_path();
    while (!fs::exists(above, error)) above = above.parent_path();
    if (!fs::is_directory(above, error)) {
      return fail(Error::Kind::kInvalid,
                  "mount at " + target + ": " + above.string() + " is not a directory");
    }
    if (!opened_.contains(above) && !is_in_volume(above)) CHECK_OK(open_up(above));
    fs::create_directories(folder ? place : place.parent_path(), error);
    if (error) return failed("make " + place.string(), error.value());
    if (!folder) {
      const base::UniqueFd file(::open(place.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
      if (!file.valid()) return failed("make " + place.string(), errno);
    }
    if (opened_.contains(above)) {
      for (fs::path made = place.parent_path(); made != above; made = made.parent_path()) {
        opened_.insert(made);
      }
    }
    return place.string();
  }

  // In a volume, places for further mounts are made as they are: the pod sees them there.
  [[nodiscard]] bool is_in_volume(fs::path folder) const {
    while (folder != "/" && !volumes_.contains(folder)) folder = folder.parent_path();
    return folder != "/";
  }

  // Puts a folder in memory over `folder`, with all its entries.
  Result<> open_up(const fs::path& folder) {
    struct stat status{};
    if (::stat(folder.c_str(), &status) != 0) return failed("stat " + folder.string(), errno);
    if (::mount("tmpfs", stage_.c_str(), "tmpfs", MS_NOSUID | MS_NODEV, "mode=0755") != 0) {
      return failed("a folder in memory", errno);
    }
    ::chmod(stage_.c_str(), status.st_mode & 07777U);
    std::error_code error;
    for (const auto& entry : fs::directory_iterator(folder, error)) copy_entry(entry);
    if (error) return failed("read " + folder.string(), error.value());
    opened_.insert(folder);
    if (folder == "/") return change_root();
    if (::mount(stage_.c_str(), folder.c_str(), nullptr, MS_MOVE, nullptr) != 0) {
      return failed("replace " + folder.string(), errno);
    }
    return {};
  }

  // What cannot be shown (a socket that has just gone) is left out.
  void copy_entry(const fs::directory_entry& entry) const {
    const fs::path copy = fs::path(stage_) / entry.path().filename();
    std::error_code error;
    if (entry.is_symlink(error)) {
      fs::copy_symlink(entry.path(), copy, error);
      return;
    }
    if (entry.is_directory(error)) {
      fs::create_directory(copy, error);
    } else {
      const base::UniqueFd file(::open(copy.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
    }
    if (::mount(entry.path().c_str(), copy.c_str(), nullptr, MS_BIND | MS_REC, nullptr) != 0) {
      fs::remove(copy, error);
    }
  }

  [[nodiscard]] Result<> change_root() const {
    // With both at one place the old root ends up on top of the new one, and is taken off.
    if (::chdir(stage_.c_str()) != 0 || ::syscall(SYS_pivot_root, ".", ".") != 0 ||
        ::umount2(".", MNT_DETACH) != 0 || ::chdir("/") != 0) {
      return failed("change the root", errno);
    }
    ::umount2(stage_.c_str(), MNT_DETACH);  // the copy of it that came along
    return {};
  }

  std::string stage_;
  std::set<fs::path> opened_;   // folders in memory: new places can be made there
  std::set<fs::path> volumes_;  // what has been mounted
};

// The root, if it must be replaced, comes first; then what is above before what is in it.
std::vector<Mount> in_order(std::vector<Mount> mounts) {
  const auto needs_root = [](const Mount& mount) {
    std::error_code error;
    const fs::path target(mount.target);
    const fs::path top = target.root_path() / *std::next(target.begin());
    return !fs::exists(top, error);
  };
  std::ranges::sort(mounts, {}, [&](const Mount& mount) {
    return std::tuple(!needs_root(mount), mount.target.size(), mount.target);
  });
  return mounts;
}

}  // namespace

Result<> enter_own_view(const OwnView& wanted) {
  const std::string& host_name = wanted.host_name;
  for (const Mount& mount : wanted.mounts) {
    if (!mount.target.starts_with('/') || mount.target == "/") {
      return fail(Error::Kind::kInvalid, "mount at \"" + mount.target + "\": not a place for one");
    }
  }
  CHECK_OK(unshare_view());
  if (::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0) {
    return failed("a private view", errno);
  }
  if (!host_name.empty() && ::sethostname(host_name.data(), host_name.size()) != 0) {
    return failed("set the host name", errno);
  }
  View view(wanted.stage);
  for (const Mount& mount : in_order(wanted.mounts)) CHECK_OK(view.add(mount));
  return wanted.folder.empty() ? Result<>{} : view.make_folder(wanted.folder);
}

Result<> enter_view_of(pid_t pid) {
  // The user namespace first: it gives the right to enter the others.
  for (const char* kind : {"user", "mnt", "uts"}) {
    const std::string theirs = "/proc/" + std::to_string(pid) + "/ns/" + kind;
    const std::string ours = std::string("/proc/self/ns/") + kind;
    std::error_code error;
    if (fs::equivalent(theirs, ours, error)) continue;
    const base::UniqueFd space(::open(theirs.c_str(), O_RDONLY | O_CLOEXEC));
    if (!space.valid() || ::setns(space.get(), 0) != 0) {
      return failed("enter the container's view", errno);
    }
  }
  return {};
}

}  // namespace dynamod::shim
