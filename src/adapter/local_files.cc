#include "adapter/local_files.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <utility>

#include <fmt/format.h>
#include <sys/stat.h>

#include "adapter/cache/cache.h"
#include "adapter/verify/inspect.h"
#include "base/text/hash.h"

namespace dynamod::adapter {

std::vector<std::string> local_files(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) return {path};
  std::vector<std::string> files;
  for (const std::string_view name : adapter_files())
    files.push_back(fmt::format("{}/{}", path, name));
  return files;
}

// Unlike the modification time, the change time cannot be set back by a tool that copies files.
std::string local_stamp(const std::string& path) {
  constexpr std::size_t kStampDigits = 16;
  std::string text;
  for (const std::string& file : local_files(path)) {
    struct stat status{};
    if (::stat(file.c_str(), &status) != 0) status = {};
    text += fmt::format("{}:{}:{}.{} ", status.st_ino, status.st_size, status.st_ctim.tv_sec,
                        status.st_ctim.tv_nsec);
  }
  return sha256_hex(text).substr(0, kStampDigits);
}

std::optional<LocalContent> read_local_content(const std::string& path) {
  std::string stamp = local_stamp(path);
  std::vector<FileDigest> files;
  for (const std::string_view name : adapter_files()) {
    const std::string file = fmt::format("{}/{}", path, name);
    struct stat status{};
    if (::stat(file.c_str(), &status) != 0) {
      if (name == kAdapterConfigFile || name == kWeightsFile) return std::nullopt;
      continue;
    }
    if (!S_ISREG(status.st_mode)) return std::nullopt;
    Result<std::string> sha256 = hash_file(file);
    if (!sha256) return std::nullopt;
    files.push_back(
        {std::string(name), static_cast<std::uint64_t>(status.st_size), *std::move(sha256)});
  }
  if (local_stamp(path) != stamp) return std::nullopt;
  return LocalContent{std::move(stamp), "sha256:" + content_digest(std::move(files))};
}

}  // namespace dynamod::adapter
