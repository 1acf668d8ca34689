// Folders through std::filesystem.
#include "base/system/folders.h"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/unique_fd.h"

namespace dynamod::base {

namespace {

namespace fs = std::filesystem;

std::unexpected<Error> failed(const std::string& path, const std::error_code& code) {
  auto kind = Error::Kind::kUnavailable;
  if (code == std::errc::no_such_file_or_directory) kind = Error::Kind::kNotFound;
  if (code == std::errc::permission_denied || code == std::errc::operation_not_permitted)
    kind = Error::Kind::kForbidden;
  return fail(kind, path + ": " + code.message());
}

std::error_code last_error() {
  return {errno, std::generic_category()};
}

class RealFolders final : public Folders {
 public:
  Result<> make(const std::string& path, unsigned mode) override {
    std::error_code error;
    const bool made = fs::create_directories(path, error);
    if (error) return failed(path, error);
    if (made) fs::permissions(path, static_cast<fs::perms>(mode), error);
    if (error) return failed(path, error);
    return {};
  }

  Result<> remove(const std::string& path) override {
    std::error_code error;
    fs::remove_all(path, error);
    if (error) return failed(path, error);
    return {};
  }

  Result<> fill(const std::string& path, std::string_view data, unsigned mode) override {
    const UniqueFd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, mode));
    if (!file.valid() || ::fchmod(file.get(), mode) != 0) return failed(path, last_error());
    while (!data.empty()) {
      const ssize_t written = ::write(file.get(), data.data(), data.size());
      if (written < 0 && errno == EINTR) continue;
      if (written < 0) return failed(path, last_error());
      data.remove_prefix(static_cast<std::size_t>(written));
    }
    // Cut last: one who reads meanwhile never finds it empty.
    if (::ftruncate(file.get(), ::lseek(file.get(), 0, SEEK_CUR)) != 0)
      return failed(path, last_error());
    return {};
  }

  Result<> link(const std::string& target, const std::string& path) override {
    const std::string fresh = path + ".new";
    std::error_code error;
    fs::remove(fresh, error);
    fs::create_symlink(target, fresh, error);
    if (!error) fs::rename(fresh, path, error);
    if (error) return failed(path, error);
    return {};
  }

  [[nodiscard]] Result<std::vector<std::string>> list(const std::string& path) const override {
    std::vector<std::string> names;
    std::error_code error;
    for (fs::directory_iterator entry(path, error), end; !error && entry != end;
         entry.increment(error)) {
      names.push_back(entry->path().filename().string());
    }
    if (error) return failed(path, error);
    std::ranges::sort(names);
    return names;
  }

  [[nodiscard]] std::optional<FileStatus> status(const std::string& path) const override {
    std::error_code error;
    const fs::file_status found = fs::status(path, error);
    if (!fs::exists(found)) return std::nullopt;
    if (fs::is_directory(found)) return FileStatus{FileStatus::Kind::kFolder, 0};
    if (!fs::is_regular_file(found)) return FileStatus{FileStatus::Kind::kOther, 0};
    const auto size = fs::file_size(path, error);
    return FileStatus{FileStatus::Kind::kFile, error ? 0 : size};
  }

  [[nodiscard]] std::uint64_t size_bytes(const std::string& path) const override {
    constexpr auto kOptions = fs::directory_options::skip_permission_denied;
    std::uint64_t sum = 0;
    std::error_code error;
    for (fs::recursive_directory_iterator entry(path, kOptions, error), end; !error && entry != end;
         entry.increment(error)) {
      std::error_code gone;
      if (entry->is_symlink(gone) || !entry->is_regular_file(gone)) continue;
      const auto size = entry->file_size(gone);
      if (!gone) sum += size;
    }
    return sum;
  }

  [[nodiscard]] Result<std::string> read_at(const std::string& path, std::uint64_t offset,
                                            std::size_t size_bytes_max) const override {
    const UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file.valid()) return failed(path, last_error());
    std::string bytes(size_bytes_max, '\0');
    const ssize_t got = ::pread(file.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (got < 0) return failed(path, last_error());
    bytes.resize(static_cast<std::size_t>(got));
    return bytes;
  }
};

}  // namespace

std::unique_ptr<Folders> make_real_folders() {
  return std::make_unique<RealFolders>();
}

}  // namespace dynamod::base
