// Selects the entries of an archive that make up the adapter. There may be several candidates: a
// trainer's output has the final adapter at the top, and earlier ones in checkpoint-N. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace dynamod::adapter {

// A regular file of an archive that has the name of an adapter's file.
struct ArchiveEntry {
  std::size_t index = 0;       // The index counts all entries of the archive.
  std::string directory = {};  // "" or "a/b/", without "." and empty segments
  std::string name = {};
  std::uint64_t size_bytes = 0;
  std::size_t layer = 0;  // Says which of several archives has it.
};

[[nodiscard]] ArchiveEntry entry_at(std::size_t index, std::string_view path);

// Returns the adapter's entries in archive order, each name once. If no name repeats, those are all
// entries. Otherwise they are the entries of the outermost directory with an adapter_config.json,
// where checkpoint-N counts only if there is no other; of a repeated path the last is used, as tar
// does. Error kInvalid, with the directories, if several qualify, or if two layers have one file.
[[nodiscard]] Result<std::vector<ArchiveEntry>> select_adapter(std::vector<ArchiveEntry> entries);
// Like select_adapter(), but for a container image, whose other directories may have files of any
// name. It also fails with kInvalid if the image has no adapter.
[[nodiscard]] Result<std::vector<ArchiveEntry>> select_image_adapter(
    std::vector<ArchiveEntry> entries);

// What an entry of an image's layer deletes from the layers below: a path, or with a final "/" the
// contents of a directory. Nothing unless the entry is a whiteout.
[[nodiscard]] std::optional<std::string> whiteout_target(const ArchiveEntry& entry);
// Whether one of `targets` deletes the entry.
[[nodiscard]] bool is_deleted(const ArchiveEntry& entry, const std::set<std::string>& targets);

[[nodiscard]] std::unexpected<Error> refuse_repeated_file(std::string_view name);

}  // namespace dynamod::adapter
