// POSIX calls, with EINTR and short counts taken care of.
#include "adapter/cache/disk.h"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

namespace dynamod::adapter {

namespace {

namespace fs = std::filesystem;

constexpr unsigned kFileMode = 0666;    // less the umask
constexpr unsigned kFolderMode = 0777;  // less the umask, as the standard library does it

}  // namespace

std::unexpected<Error> disk_error(std::string_view verb, const std::string& path, int code) {
  auto kind = Error::Kind::kUnavailable;
  std::string message = fmt::format("{} {}: {}", verb, path, std::generic_category().message(code));
  if (code == ENOENT || code == ENOTDIR) kind = Error::Kind::kNotFound;
  if (code == EACCES || code == EPERM) kind = Error::Kind::kForbidden;
  if (code == ENOSPC || code == EDQUOT || code == EFBIG) {
    message += ": free some space, or give the cache a larger volume or another directory";
    return fail(Error::Kind::kTooLarge, std::move(message));
  }
  return fail_on_disk(kind, std::move(message));
}

std::unexpected<Error> fail_on_disk(Error::Kind kind, std::string message) {
  return std::unexpected(Error{kind, std::move(message), std::nullopt, Error::Cause::kDiskFailed});
}

Result<DiskFile> DiskFile::open(const std::string& path) {
  // Without O_NONBLOCK a pipe of that name would hold the thread for ever.
  UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file.valid()) return disk_error("read", path, errno);
  return adopt(path, std::move(file));
}

Result<DiskFile> DiskFile::adopt(const std::string& path, UniqueFd file) {
  struct stat status{};
  if (::fstat(file.get(), &status) != 0) return disk_error("read", path, errno);
  if (!S_ISREG(status.st_mode)) {
    return fail_on_disk(Error::Kind::kInvalid, fmt::format("read {}: it is no plain file", path));
  }
  return DiskFile(path, std::move(file));
}

Result<DiskFile> DiskFile::create(const std::string& path, Content content) {
  const int flags = O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW;
  UniqueFd file(
      ::open(path.c_str(), content == Content::kGoes ? flags | O_TRUNC : flags, kFileMode));
  if (!file.valid()) return disk_error("write", path, errno);
  return DiskFile(path, std::move(file));
}

Result<std::uint64_t> DiskFile::size() const {
  struct stat status{};
  if (::fstat(file_.get(), &status) != 0) return disk_error("read", path_, errno);
  return static_cast<std::uint64_t>(status.st_size);
}

Result<std::string> DiskFile::read(std::uint64_t offset, std::size_t size_bytes) const {
  std::string data(size_bytes, '\0');
  TRY(const std::size_t got, read_into(offset, data));
  data.resize(got);
  return data;
}

Result<std::size_t> DiskFile::read_into(std::uint64_t offset, std::span<char> data) const {
  std::size_t done = 0;
  while (done < data.size()) {
    const auto got = ::pread(file_.get(), data.data() + done, data.size() - done,
                             static_cast<off_t>(offset + done));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return disk_error("read", path_, errno);
    if (got == 0) break;
    done += static_cast<std::size_t>(got);
  }
  return done;
}

Result<> DiskFile::write(std::uint64_t offset, std::string_view data) const {
  while (!data.empty()) {
    const auto written =
        ::pwrite(file_.get(), data.data(), data.size(), static_cast<off_t>(offset));
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return disk_error("write", path_, errno);
    data.remove_prefix(static_cast<std::size_t>(written));
    offset += static_cast<std::uint64_t>(written);
  }
  return {};
}

Result<> DiskFile::resize(std::uint64_t size_bytes) const {
  // A file system does work even where nothing changes.
  TRY(const std::uint64_t now, size());
  if (now == size_bytes) return {};
  if (::ftruncate(file_.get(), static_cast<off_t>(size_bytes)) != 0) {
    return disk_error("write", path_, errno);
  }
  return {};
}

void DiskFile::reserve(std::uint64_t offset, std::uint64_t size_bytes) const {
  (void)::fallocate(file_.get(), FALLOC_FL_KEEP_SIZE, static_cast<off_t>(offset),
                    static_cast<off_t>(size_bytes));
}

bool DiskFile::reads_beside_writes() const {
  struct statfs system{};
  return ::fstatfs(file_.get(), &system) == 0 && system.f_type == EXT4_SUPER_MAGIC;
}

Result<bool> DiskFile::try_lock() const {
  while (::flock(file_.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno == EWOULDBLOCK) return false;
    if (errno != EINTR) return disk_error("lock", path_, errno);
  }
  return true;
}

Result<> DiskFile::lock() const {
  while (::flock(file_.get(), LOCK_EX) != 0) {
    if (errno != EINTR) return disk_error("lock", path_, errno);
  }
  return {};
}

Result<bool> DiskFile::is_in_place() const {
  struct stat ours{};
  struct stat there{};
  if (::fstat(file_.get(), &ours) != 0) return disk_error("read", path_, errno);
  if (::stat(path_.c_str(), &there) != 0) {
    return errno == ENOENT ? Result<bool>(false) : disk_error("read", path_, errno);
  }
  return ours.st_dev == there.st_dev && ours.st_ino == there.st_ino;
}

DiskDirectory::DiskDirectory(std::string path)
    : path_(std::move(path)), handle_(::open(path_.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)) {}

Result<DiskFile> DiskDirectory::open(const std::string& name) const {
  const std::string path = path_ + "/" + name;
  UniqueFd file(::openat(handle_.get(), name.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file.valid()) return disk_error("read", path, errno);
  return DiskFile::adopt(path, std::move(file));
}

Result<std::string> read_small(const std::string& path, std::size_t size_bytes_max) {
  constexpr std::uint64_t kLeast = 4096;  // files of /proc say 0
  TRY(const DiskFile file, DiskFile::open(path));
  TRY(const std::uint64_t size, file.size());
  const auto most = std::min<std::uint64_t>(std::max(size + 1, kLeast), size_bytes_max + 1);
  TRY(std::string data, file.read(0, static_cast<std::size_t>(most)));
  if (data.size() > size_bytes_max) {
    return fail_on_disk(Error::Kind::kInvalid,
                        fmt::format("read {}: it has more than {} bytes", path, size_bytes_max));
  }
  return data;
}

Result<> write_whole(const std::string& path, std::string_view data) {
  TRY(const DiskFile file, DiskFile::create(path, DiskFile::Content::kGoes));
  return file.write(0, data);
}

Result<> write_small(const std::string& path, std::string_view data) {
  const std::string unfinished = path + ".new";
  CHECK_OK(write_whole(unfinished, data));
  return rename_path(unfinished, path);
}

Result<> make_folder(const std::string& path) {
  if (::mkdir(path.c_str(), kFolderMode) == 0) return {};  // mostly all above it is there
  std::error_code error;
  fs::create_directories(path, error);
  if (error) return disk_error("make folder", path, error.value());
  return {};
}

Result<> rename_path(const std::string& from, const std::string& to) {
  if (::rename(from.c_str(), to.c_str()) != 0) return disk_error("rename to", to, errno);
  return {};
}

std::string file_stamp(const std::string& path) {
  struct stat status{};
  (void)::stat(path.c_str(), &status);
  return fmt::format("{} {} {}.{}\n", status.st_ino, status.st_size, status.st_mtim.tv_sec,
                     status.st_mtim.tv_nsec);
}

Result<> touch(const std::string& path) {
  if (::utimensat(AT_FDCWD, path.c_str(), nullptr, 0) != 0) return disk_error("touch", path, errno);
  return {};
}

Result<> remove_tree(const std::string& path) {
  if (::unlink(path.c_str()) == 0 || errno == ENOENT) return {};  // mostly it is no folder
  std::error_code error;
  fs::remove_all(path, error);
  if (error) return disk_error("remove", path, error.value());
  return {};
}

Result<std::vector<std::string>> list_folder(const std::string& path) {
  std::error_code error;
  std::vector<std::string> names;
  for (fs::directory_iterator entry(path, error), end; !error && entry != end;
       entry.increment(error)) {
    std::string name = entry->path().filename().string();
    if (!name.starts_with('.')) names.push_back(std::move(name));
  }
  if (error) return disk_error("read folder", path, error.value());
  std::ranges::sort(names);
  return names;
}

}  // namespace dynamod::adapter
