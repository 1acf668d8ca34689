// libarchive reads the formats; links, devices and all other names are passed over.
#include "adapter/download/archive.h"

#include <algorithm>
#include <array>
#include <memory>

#include <archive.h>
#include <archive_entry.h>
#include <fmt/format.h>

#include "adapter/cache/disk.h"
#include "adapter/sources/source.h"
#include "adapter/verify/inspect.h"

namespace dynamod::adapter {

namespace {

constexpr std::array<std::string_view, 7> kEndings = {".tar",     ".tar.gz", ".tgz", ".tar.zst",
                                                      ".tar.bz2", ".tar.xz", ".zip"};
constexpr std::size_t kReadStep = std::size_t{1} << 20;
constexpr int kEntriesMax = 100'000;

struct Close {
  void operator()(::archive* open) const { archive_read_free(open); }
};

using Reader = std::unique_ptr<::archive, Close>;

std::unexpected<Error> invalid(std::string message) {
  return fail(Error::Kind::kInvalid, std::move(message));
}

std::unexpected<Error> damaged(const Reader& reader) {
  const char* why = archive_error_string(reader.get());
  return invalid(fmt::format("the archive cannot be read: {}", why == nullptr ? "damaged" : why));
}

struct Unpacking {
  Reader reader;
  std::uint64_t bytes_max;
  std::uint64_t bytes = 0;  // also of what was passed over, which takes as long
  std::string piece = std::string(kReadStep, '\0');
};

// Of the entry that the archive is at; "" at its end.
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

}  // namespace

bool is_archive_name(std::string_view path) {
  return std::ranges::any_of(kEndings, [path](auto ending) { return path.ends_with(ending); });
}

Result<std::vector<FileDigest>> unpack_adapter(const std::string& archive,
                                               const std::string& folder, std::uint64_t bytes_max) {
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
  std::vector<FileDigest> files;
  bool has_pickle = false;
  ::archive_entry* entry = nullptr;
  for (int count = 0; count < kEntriesMax; ++count) {
    const int got = archive_read_next_header(reader.get(), &entry);
    if (got == ARCHIVE_EOF) {
      const bool has_weights =
          std::ranges::find(files, kWeightsFile, &FileDigest::name) != files.end();
      if (has_pickle && !has_weights) return refuse_pickle("the archive");
      return files;
    }
    if (got != ARCHIVE_OK && got != ARCHIVE_WARN) return damaged(reader);
    const char* path = archive_entry_pathname(entry);
    const std::string_view whole = path == nullptr ? "" : path;
    const std::string name(whole.substr(whole.rfind('/') + 1));
    const bool is_plain =
        archive_entry_filetype(entry) == AE_IFREG && archive_entry_hardlink(entry) == nullptr;
    has_pickle = has_pickle || is_pickle_file(name);
    if (!is_plain || !is_adapter_file(name)) {
      CHECK_OK(pass_over(from));
      continue;
    }
    if (std::ranges::find(files, name, &FileDigest::name) != files.end()) {
      return invalid(
          fmt::format("the archive holds more than one {}: pack one adapter alone", name));
    }
    TRY(files.emplace_back(), take_out(from, name, folder));
  }
  return invalid(fmt::format("the archive holds more than {} files", kEntriesMax));
}

}  // namespace dynamod::adapter
