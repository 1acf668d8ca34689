#include "adapter/download/archive_layout.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

#include <fmt/format.h>

#include "adapter/sources/source.h"
#include "adapter/verify/inspect.h"
#include "base/text/ascii.h"

namespace dynamod::adapter {

namespace {

bool is_checkpoint_directory(std::string_view directory) {
  constexpr std::string_view kPrefix = "checkpoint-";
  return std::ranges::any_of(std::views::split(directory, '/'), [&](auto part) {
    const std::string_view segment(part);
    return segment.starts_with(kPrefix) &&
           std::ranges::all_of(segment.substr(kPrefix.size()), is_digit);
  });
}

std::vector<std::string> outermost_adapters(const std::vector<ArchiveEntry>& entries) {
  std::set<std::string> directories;
  for (const ArchiveEntry& entry : entries) {
    if (entry.name == kAdapterConfigFile) directories.insert(entry.directory);
  }
  if (!std::ranges::all_of(directories, is_checkpoint_directory))
    std::erase_if(directories, is_checkpoint_directory);
  // In sorted order, a directory is followed by everything below it.
  std::vector<std::string> outermost;
  for (const std::string& directory : directories) {
    if (outermost.empty() || !directory.starts_with(outermost.back()))
      outermost.push_back(directory);
  }
  return outermost;
}

Result<std::vector<ArchiveEntry>> select_directory(std::vector<ArchiveEntry> entries) {
  const std::vector<std::string> adapters = outermost_adapters(entries);
  if (adapters.size() > 1) {
    return fail(Error::Kind::kInvalid,
                fmt::format("the archive holds {} adapters, in {}: pack the one to serve alone",
                            adapters.size(), names_text(adapters)));
  }
  std::erase_if(entries, [&](const ArchiveEntry& entry) {
    return adapters.empty() || entry.directory != adapters.front();
  });
  std::map<std::string, ArchiveEntry> last;
  for (const ArchiveEntry& entry : entries) {
    const auto earlier = last.find(entry.name);
    if (earlier != last.end() && earlier->second.layer != entry.layer)
      return refuse_repeated_file(entry.name);
    last[entry.name] = entry;
  }
  std::erase_if(
      entries, [&](const ArchiveEntry& entry) { return entry.index != last.at(entry.name).index; });
  return entries;
}

}  // namespace

ArchiveEntry entry_at(std::size_t index, std::string_view path) {
  const std::size_t name_start = path.rfind('/') + 1;
  ArchiveEntry entry{.index = index, .name = std::string(path.substr(name_start))};
  for (const auto part : std::views::split(path.substr(0, name_start), '/')) {
    const std::string_view segment(part);
    if (!segment.empty() && segment != ".") entry.directory.append(segment).append("/");
  }
  return entry;
}

Result<std::vector<ArchiveEntry>> select_adapter(std::vector<ArchiveEntry> entries) {
  std::set<std::string> names;
  for (const ArchiveEntry& entry : entries) names.insert(entry.name);
  if (names.size() == entries.size()) return entries;

  return select_directory(std::move(entries));
}

Result<std::vector<ArchiveEntry>> select_image_adapter(std::vector<ArchiveEntry> entries) {
  TRY(entries, select_directory(std::move(entries)));
  if (!entries.empty()) return entries;
  return fail(Error::Kind::kInvalid,
              "the container image has no adapter_config.json: copy the adapter's files into it");
}

std::optional<std::string> whiteout_target(const ArchiveEntry& entry) {
  constexpr std::string_view kWhiteout = ".wh.";
  if (entry.name == ".wh..wh..opq") return entry.directory;
  if (!entry.name.starts_with(kWhiteout) || entry.name == kWhiteout) return std::nullopt;
  return entry.directory + entry.name.substr(kWhiteout.size());
}

bool is_deleted(const ArchiveEntry& entry, const std::set<std::string>& targets) {
  const std::string& directory = entry.directory;
  for (std::size_t end = directory.find('/'); end != std::string::npos;
       end = directory.find('/', end + 1)) {
    if (targets.contains(directory.substr(0, end)) ||
        targets.contains(directory.substr(0, end + 1)))
      return true;
  }
  return targets.contains("") || targets.contains(directory + entry.name);
}

std::unexpected<Error> refuse_repeated_file(std::string_view name) {
  return fail(Error::Kind::kInvalid,
              fmt::format("two layers have {}: push one adapter alone", name));
}

}  // namespace dynamod::adapter
