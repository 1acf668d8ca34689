// libarchive reads the formats; links, devices and all other names are passed over.
#include "adapter/download/archive.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <set>

#include <archive.h>
#include <archive_entry.h>
#include <fmt/format.h>

#include "adapter/cache/disk.h"
#include "adapter/download/archive_layout.h"
#include "adapter/download/file_limits.h"
#include "adapter/sources/source.h"
#include "adapter/verify/inspect.h"

namespace dynamod::adapter {

namespace {

constexpr std::array<std::string_view, 7> kEndings = {".tar",     ".tar.gz", ".tgz", ".tar.zst",
                                                      ".tar.bz2", ".tar.xz", ".zip"};
constexpr std::size_t kReadStep = std::size_t{1} << 20;
constexpr std::size_t kEntriesMax = 100'000;
constexpr std::size_t kDirectoryBytesMax = 1024;  // every directory is kept in memory

struct Close {
  void operator()(::archive* open) const { archive_read_free(open); }
};

using Reader = std::unique_ptr<::archive, Close>;

std::unexpected<Error> invalid(std::string message) {
  return fail(Error::Kind::kInvalid, std::move(message));
}

std::unexpected<Error> damaged(const Reader& reader) {
  // libarchive reports damaged content with error numbers too, but never with these.
  const int code = archive_errno(reader.get());
  for (const int of_disk : {EIO, ESTALE, ENOENT, EACCES, EMFILE, ENFILE}) {
    if (code == of_disk) return disk_error("read", "the cached archive", code);
  }
  const char* why = archive_error_string(reader.get());
  return invalid(fmt::format("the archive cannot be read: {}", why == nullptr ? "damaged" : why));
}

struct Unpacking {
  Reader reader;
  std::uint64_t bytes_max;
  std::uint64_t bytes = 0;  // also of what was passed over, which takes as long
  std::string piece = std::string(kReadStep, '\0');
};

// Returns the next piece of the current entry, or "" at its end.
Result<std::string_view> next_piece(Unpacking& from) {
  const auto got = archive_read_data(from.reader.get(), from.piece.data(), from.piece.size());
  if (got < 0) return damaged(from.reader);
  const auto size = static_cast<std::size_t>(got);
  from.bytes += size;
  if (from.bytes > from.bytes_max) {
    return invalid(fmt::format("the archive unpacks to more than {} bytes: pack the adapter alone",
                               from.bytes_max));
  }
  return std::string_view(from.piece.data(), size);
}

Result<> pass_over(Unpacking& from) {
  for (;;) {
    TRY(const std::string_view data, next_piece(from));
    if (data.empty()) return {};
  }
}

Result<FileDigest> take_out(Unpacking& from, const std::string& name, const std::string& folder) {
  TRY(const DiskFile file, DiskFile::create(folder + "/" + name, DiskFile::Content::kGoes));
  FileDigest taken{.name = name};
  Sha256 hash;
  for (;;) {
    TRY(const std::string_view data, next_piece(from));
    if (data.empty()) break;
    CHECK_OK(file.write(taken.size, data));
    hash.add(data);
    taken.size += data.size();
  }
  taken.sha256 = hash.hex();
  return taken;
}

Result<Unpacking> open_archive(const std::string& archive, std::uint64_t bytes_max) {
  Unpacking from{.reader = Reader(archive_read_new()), .bytes_max = bytes_max};
  const Reader& reader = from.reader;
  // Not all: for some others libarchive runs a program from PATH.
  archive_read_support_filter_gzip(reader.get());
  archive_read_support_filter_zstd(reader.get());
  archive_read_support_filter_bzip2(reader.get());
  archive_read_support_filter_xz(reader.get());
  archive_read_support_format_tar(reader.get());
  archive_read_support_format_zip(reader.get());
  if (archive_read_open_filename(reader.get(), archive.c_str(), kReadStep) != ARCHIVE_OK) {
    return damaged(reader);
  }
  return from;
}

// Null at the end of the archive.
Result<::archive_entry*> next_header(Unpacking& from) {
  ::archive_entry* header = nullptr;
  const int got = archive_read_next_header(from.reader.get(), &header);
  if (got == ARCHIVE_EOF) return nullptr;
  if (got != ARCHIVE_OK && got != ARCHIVE_WARN) return damaged(from.reader);
  return header;
}

struct Contents {
  std::vector<ArchiveEntry> entries;
  std::vector<ArchiveEntry> signatures;
  std::set<std::string> deleted;  // from lower layers, if this is a layer of an image
  bool has_pickle = false;
};

// The one in the directory of the selected config; of a repeated path the last. Null without one.
const ArchiveEntry* signature_entry(const Contents& contents,
                                    const std::vector<ArchiveEntry>& selected) {
  const auto config = std::ranges::find(selected, kAdapterConfigFile, &ArchiveEntry::name);
  // In a ModelPack, the config may be a plain layer. A signature's own layer may have any layout.
  const ArchiveEntry* only =
      contents.signatures.size() == 1 ? &contents.signatures.front() : nullptr;
  if (config == selected.end() || (only != nullptr && only->layer != config->layer)) return only;
  const ArchiveEntry* found = nullptr;
  for (const ArchiveEntry& entry : contents.signatures) {
    if (entry.directory == config->directory) found = &entry;
  }
  return found;
}

Result<SignatureFile> take_signature(Unpacking& from, std::uint64_t size_bytes) {
  SignatureFile signature{.size_bytes = size_bytes};
  while (size_bytes <= kSignatureBytesMax && signature.bytes.size() < size_bytes) {
    TRY(const std::string_view data, next_piece(from));
    if (data.empty()) return damaged(from.reader);
    signature.bytes += data;
  }
  return signature;
}

// Reads all data too, so that damage and oversize contents are found before anything is written.
Result<Contents> list_contents(const Archive& archive, std::size_t layer) {
  TRY(Unpacking from, open_archive(archive.path, archive.bytes_max));
  Contents contents;
  for (std::size_t index = 0; index < kEntriesMax; ++index) {
    TRY(::archive_entry* const header, next_header(from));
    if (header == nullptr) return contents;
    const char* path = archive_entry_pathname(header);
    ArchiveEntry entry = entry_at(index, path == nullptr ? "" : path);
    const bool is_plain =
        archive_entry_filetype(header) == AE_IFREG && archive_entry_hardlink(header) == nullptr;
    const std::uint64_t before = from.bytes;
    CHECK_OK(pass_over(from));
    entry.size_bytes = from.bytes - before;
    entry.layer = layer;
    if (entry.directory.size() + entry.name.size() <= 2 * kDirectoryBytesMax) {
      if (auto target = whiteout_target(entry)) contents.deleted.insert(*std::move(target));
      if (is_adapter_file(entry.name) || entry.name == kSignatureName)
        contents.deleted.insert(entry.directory + entry.name);
    }
    contents.has_pickle = contents.has_pickle || is_pickle_file(entry.name);
    if (is_plain && entry.name == kSignatureName && entry.directory.size() <= kDirectoryBytesMax) {
      contents.signatures.push_back(entry);
    }
    if (!is_plain || !is_adapter_file(entry.name)) continue;
    if (entry.directory.size() > kDirectoryBytesMax) {
      return invalid(
          fmt::format("the archive has a path of more than {} bytes: pack the adapter alone",
                      kDirectoryBytesMax));
    }
    contents.entries.push_back(std::move(entry));
  }
  return invalid(fmt::format("the archive holds more than {} files", kEntriesMax));
}

Result<Contents> list_all(const std::vector<Archive>& archives, Layering layering) {
  Contents all;
  for (std::size_t layer = 0; layer < archives.size(); ++layer) {
    TRY(Contents next, list_contents(archives[layer], layer));
    if (layering == Layering::kStacked) {
      const auto is_gone = [&](const ArchiveEntry& entry) {
        return is_deleted(entry, next.deleted);
      };
      std::erase_if(all.entries, is_gone);
      std::erase_if(all.signatures, is_gone);
    }
    std::ranges::move(next.entries, std::back_inserter(all.entries));
    std::ranges::move(next.signatures, std::back_inserter(all.signatures));
    all.has_pickle = all.has_pickle || next.has_pickle;
    if (all.entries.size() + all.signatures.size() > kEntriesMax)
      return invalid(fmt::format("the layers hold more than {} files", kEntriesMax));
  }
  return all;
}

// `wanted` are entries of this archive, in its order.
Result<std::vector<FileDigest>> extract(const Archive& archive,
                                        const std::vector<ArchiveEntry>& wanted,
                                        const std::string& folder, SignatureFile* signature) {
  TRY(Unpacking from, open_archive(archive.path, archive.bytes_max));
  std::vector<FileDigest> files;
  auto next = wanted.begin();
  for (std::size_t index = 0; next != wanted.end(); ++index) {
    TRY(::archive_entry* const header, next_header(from));
    if (header == nullptr) return damaged(from.reader);
    if (index != next->index) continue;
    if (next->name == kSignatureName) {
      TRY(*signature, take_signature(from, next->size_bytes));
    } else {
      TRY(files.emplace_back(), take_out(from, next->name, folder));
    }
    ++next;
  }
  return files;
}

}  // namespace

bool is_archive_name(std::string_view path) {
  return without_archive_ending(path) != path;
}

std::string_view without_archive_ending(std::string_view path) {
  for (const std::string_view ending : kEndings) {
    if (path.ends_with(ending)) return path.substr(0, path.size() - ending.size());
  }
  return path;
}

Result<std::vector<FileDigest>> unpack_archives(const std::vector<Archive>& archives,
                                                Layering layering, const std::string& folder,
                                                SignatureFile* signature) {
  // Two passes, because the adapter's directory is known only at the end of the last archive.
  TRY(Contents contents, list_all(archives, layering));
  const auto select = layering == Layering::kStacked ? select_image_adapter : select_adapter;
  TRY(std::vector<ArchiveEntry> selected, select(std::move(contents.entries)));
  const bool has_weights =
      std::ranges::find(selected, kWeightsFile, &ArchiveEntry::name) != selected.end();
  if (contents.has_pickle && !has_weights) return refuse_pickle("the archive");
  for (const ArchiveEntry& entry : selected)
    CHECK_OK(check_file_size(entry.name, entry.size_bytes));
  if (const ArchiveEntry* entry = signature_entry(contents, selected);
      entry != nullptr && signature != nullptr)
    selected.push_back(*entry);
  std::ranges::sort(selected, {}, &ArchiveEntry::index);

  std::vector<FileDigest> files;
  for (std::size_t layer = 0; layer < archives.size(); ++layer) {
    std::vector<ArchiveEntry> wanted = selected;
    std::erase_if(wanted, [layer](const ArchiveEntry& entry) { return entry.layer != layer; });
    TRY(std::vector<FileDigest> taken, extract(archives[layer], wanted, folder, signature));
    std::ranges::move(taken, std::back_inserter(files));
  }
  return files;
}

}  // namespace dynamod::adapter
