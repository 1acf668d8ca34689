#include "adapter/cache/converted_copies.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "adapter/cache/disk_space.h"
#include "adapter/convert/conversion.h"

namespace dynamod::adapter {

namespace {

bool is_on_disk(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::exists(path, ignored);
}

Result<ConversionRoom> measure_room(const Cache& cache, std::uint64_t new_bytes) {
  TRY(const DiskSpace disk, disk_space(cache.root()));
  TRY(const std::vector<CachedAdapter> adapters, cache.list());
  ConversionRoom room{.pinned_bytes = converted_bytes(cache.root()) + new_bytes,
                      .available_bytes = disk.free_bytes,
                      .limit_bytes = cache.options().bytes_max};
  for (const CachedAdapter& adapter : adapters)
    (adapter.held ? room.pinned_bytes : room.available_bytes) += adapter.bytes;
  // The share to keep free refuses no download, and many disks are fuller than that.
  const std::uint64_t taken = free_target_of(disk, cache.options().floor_percent) + new_bytes;
  room.available_bytes -= std::min(room.available_bytes, taken);
  return room;
}

Result<> write_copy(const Conversion& conversion, const std::string& directory) {
  const std::string unfinished = directory + ".new";
  Result<> written = make_folder(unfinished);
  if (written) written = write_conversion(conversion, unfinished);
  if (written) written = rename_path(unfinished, directory);
  if (!written) (void)remove_tree(unfinished);
  return written;
}

}  // namespace

Result<std::optional<ConvertedCopy>> ensure_converted(Cache& cache, const std::string& digest,
                                                      NarrowType type) {
  const std::string directory =
      fmt::format("{}/{}/{}", cache.agent_file(kConvertedDirectory), digest, name_of(type));
  if (is_on_disk(directory)) return ConvertedCopy{directory};
  if (!is_on_disk(cache.agent_file(digest))) return std::nullopt;  // Nothing would remove the copy.
  TRY(const std::optional<Conversion> conversion, open_conversion(cache.folder_of(digest), type));
  if (!conversion) return std::nullopt;
  const std::uint64_t bytes = conversion->plan.size_bytes();
  TRY(const ConversionRoom room, measure_room(cache, bytes));
  if (!may_convert(room))
    return fail(Error::Kind::kTooLarge, "adapters in use take half of the cache's room");

  // An empty download reserves the room, and excludes other calls. The weights are written
  // elsewhere, because a broken download outlives the adapter.
  Sha256 fingerprint;
  fingerprint.add(directory);
  TRY(const std::optional<Partial> reservation, cache.begin(fingerprint.hex(), bytes));
  if (!reservation) return std::nullopt;
  const bool is_new = !is_on_disk(directory);
  const Result<> written = is_new ? write_copy(*conversion, directory) : Result<>();
  (void)cache.discard(*reservation);
  CHECK_OK(written);
  return ConvertedCopy{directory, is_new};
}

std::string original_directory(const Cache& cache, const std::string& path) {
  const std::string start = cache.agent_file(kConvertedDirectory) + "/";
  return path.starts_with(start) ? cache.folder_of(path.substr(start.size(), kSha256Digits)) : path;
}

Result<> remove_converted(const Cache& cache) {
  return remove_tree(cache.agent_file(kConvertedDirectory));
}

std::uint64_t converted_bytes(const std::string& root) {
  std::uint64_t bytes = 0;
  for (const std::string& agent : list_folder(root + "/holds").value_or(std::vector<std::string>()))
    bytes += bytes_on_disk(fmt::format("{}/holds/{}/{}", root, agent, kConvertedDirectory));
  return bytes;
}

bool may_convert(const ConversionRoom& room) {
  return room.pinned_bytes <= room.available_bytes &&
         (room.limit_bytes == 0 || room.pinned_bytes <= room.limit_bytes / 2);
}

}  // namespace dynamod::adapter
