// Every read goes through the Offload; a file that changes between two reads is an error.
#include "adapter/sources/file_source.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>
#include <sys/stat.h>

#include "adapter/cache/disk.h"
#include "adapter/download/archive.h"
#include "adapter/download/archive_signs.h"
#include "adapter/sources/confined_tree.h"
#include "adapter/verify/inspect.h"
#include "adapter/verify/template_files.h"
#include "base/text/hash.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kReadStep = std::size_t{1} << 20;

// Size, time of change and inode: a file that was replaced or written to has another one.
Result<SourceFile> describe(const ConfinedTree& tree, const std::string& path,
                            const std::string& name) {
  TRY(const struct stat status, tree.status(path));
  if (!S_ISREG(status.st_mode)) {
    return fail(Error::Kind::kInvalid, fmt::format("{} is no plain file", path));
  }
  return SourceFile{.name = name,
                    .size = static_cast<std::uint64_t>(status.st_size),
                    .version = fmt::format("{}.{:09}-{}", status.st_mtim.tv_sec,
                                           status.st_mtim.tv_nsec, status.st_ino),
                    .sha256 = {},
                    .locator = path,
                    .changed_at = fmt::format("{}.{:09}", status.st_ctim.tv_sec, status.st_ctim.tv_nsec),
                    .written_at = WallTime(std::chrono::seconds(status.st_ctim.tv_sec) +
                                           std::chrono::milliseconds(status.st_ctim.tv_nsec / 1'000'000))};
}

// Training changes every tensor, so four parts tell versions apart. They cover a small file whole.
Result<std::string> sample_of(const ConfinedTree& tree, const SourceFile& file) {
  constexpr std::uint64_t kSampleParts = 4;
  constexpr std::uint64_t kSamplePartBytes = 16 << 10;
  TRY(const DiskFile opened, tree.open(file.locator));
  const std::uint64_t parts = file.size > kSampleParts * kSamplePartBytes ? kSampleParts : 1;
  const std::uint64_t part_bytes = parts == 1 ? file.size : kSamplePartBytes;
  std::string bytes;
  for (std::uint64_t part = 1; part <= parts; ++part) {
    TRY(const std::string read, opened.read((file.size * part / parts) - part_bytes, part_bytes));
    bytes += read;
  }
  return sha256_hex(bytes);
}

// A file that cannot be read is still listed, so that it fails one update and not the whole source.
Result<SourceFile> describe_with_sample(const ConfinedTree& tree, const std::string& path,
                                        const std::string& name) {
  TRY(SourceFile file, describe(tree, path, name));
  file.sample = sample_of(tree, file).value_or("");
  return file;
}

bool has_archive_content(const ConfinedTree& tree, const std::string& path) {
  const Result<DiskFile> file = tree.open(path);
  return file && starts_like_archive(file->read(0, kArchiveStartBytes).value_or(""));
}

Result<Snapshot> look_at(const ConfinedTree& tree, const std::string& folder) {
  const Result<struct stat> found = tree.status(folder);
  if (!found) {
    if (found.error().kind != Error::Kind::kNotFound) return std::unexpected(found.error());
    return fail(Error::Kind::kNotFound, fmt::format("Local LoRA not found: file://{}", folder));
  }
  if (S_ISREG(found->st_mode) && is_archive_name(folder)) {
    TRY(SourceFile archive,
        describe_with_sample(tree, folder, folder.substr(folder.rfind('/') + 1)));
    return Snapshot{.form = Snapshot::Form::kArchive, .files = {std::move(archive)}};
  }
  if (S_ISREG(found->st_mode) && has_archive_content(tree, folder)) {
    TRY(SourceFile archive, describe_with_sample(tree, folder, std::string(kUnnamedArchive)));
    return Snapshot{.form = Snapshot::Form::kArchive, .files = {std::move(archive)}};
  }
  if (!S_ISDIR(found->st_mode)) {
    return fail(
        Error::Kind::kInvalid,
        fmt::format("LoRA path is not a directory: {}: name the adapter's directory", folder));
  }
  TRY(const auto names, tree.list(folder));
  Snapshot snapshot;
  for (const std::string& name : names) {
    if (name == kSignatureName) {  // one that cannot be read counts as missing
      if (auto file = describe(tree, folder + "/" + name, name)) snapshot.signature = *std::move(file);
    }
    if (name == kTemplateFile) {
      if (auto file = describe(tree, folder + "/" + name, name)) snapshot.chat_template = *std::move(file);
    }
    if (!is_adapter_file(name)) continue;
    TRY(snapshot.files.emplace_back(), describe_with_sample(tree, folder + "/" + name, name));
  }
  // The errors name no other file: a model's author reads them, and may not read this directory.
  if (!has_file(snapshot.files, kAdapterConfigFile)) {
    return fail(Error::Kind::kInvalid,
                fmt::format("No adapter found for file://{}: {} is missing: name the directory that "
                            "save_pretrained() wrote",
                            folder, kAdapterConfigFile));
  }
  if (has_file(snapshot.files, kWeightsFile)) return snapshot;
  if (std::ranges::any_of(names, is_pickle_file)) return refuse_pickle("file://" + folder);
  if (std::ranges::count(names, kMlxWeightsFile) > 0) return refuse_mlx("file://" + folder);
  return fail(Error::Kind::kInvalid,
              fmt::format("file://{} has no {}: save the adapter again", folder, kWeightsFile));
}

// A link may lead to a directory above it, so the depth and the number of entries are limited.
Result<Snapshot> walk_tree(const ConfinedTree& tree, const std::string& top) {
  constexpr std::ptrdiff_t kTreeDepthMax = 3;
  TRY(const struct stat found, tree.status(top));
  if (!S_ISDIR(found.st_mode)) return refuse_packed_model("file://" + top);
  Snapshot snapshot;
  std::size_t entries = 0;
  for (std::vector<std::string> directories{""}; !directories.empty();) {
    const std::string directory = std::move(directories.back());
    directories.pop_back();
    const auto names = tree.list(top + "/" + directory);
    if (!names && directory.empty()) return std::unexpected(names.error());
    for (const std::string& name : names.value_or(std::vector<std::string>())) {
      if (++entries > kTreeFilesMax) return refuse_large_tree("file://" + top);
      const std::string path = fmt::format("{}/{}{}", top, directory, name);
      const Result<struct stat> status = tree.status(path);
      // As a link that leads out of the allow-list, it may be no file of the model.
      if (!status && (!directory.empty() || status.error().kind == Error::Kind::kNotFound)) continue;
      if (!status) return std::unexpected(status.error());
      if (S_ISDIR(status->st_mode) && std::ranges::count(directory, '/') < kTreeDepthMax)
        directories.push_back(directory + name + "/");
      if (!S_ISREG(status->st_mode)) continue;
      TRY(snapshot.files.emplace_back(), describe(tree, path, directory + name));
    }
  }
  return snapshot;
}

class FileBody final : public http::Body {
 public:
  FileBody(Offload& offload, DiskFile file, ByteRange range)
      : offload_(offload), file_(std::make_shared<DiskFile>(std::move(file))), range_(range) {}

  Async<std::optional<std::string>> next() override {
    if (range_.begin >= range_.end) co_return std::nullopt;
    const auto step =
        static_cast<std::size_t>(std::min<std::uint64_t>(kReadStep, range_.end - range_.begin));
    auto job = [file = file_, offset = range_.begin, step] {
      return blame_source(file->read(offset, step));
    };
    CO_TRY(std::string piece, co_await offload(offload_, std::move(job)));
    if (piece.empty()) {
      co_return fail(Error::Kind::kConflict,
                     fmt::format("{} became shorter while it was read", file_->path()));
    }
    range_.begin += piece.size();
    co_return std::optional(std::move(piece));
  }

  [[nodiscard]] std::optional<std::uint64_t> size() const override {
    return range_.end - range_.begin;
  }

 private:
  Offload& offload_;
  std::shared_ptr<DiskFile> file_;
  ByteRange range_;
};

}  // namespace

Async<Snapshot> FileSource::look(lora::SourceUri uri) {
  auto job = [guard = guard_, folder = std::move(uri.path)] {
    return blame_source(look_at(ConfinedTree(guard), folder));
  };
  co_return co_await offload(offload_, std::move(job));
}

Async<Snapshot> FileSource::look_in_folder(lora::SourceUri uri, std::string root) {
  auto job = [guard = guard_, path = std::move(uri.path), root] -> Result<Snapshot> {
    const ConfinedTree tree(guard);
    Result<Snapshot> found = blame_source(look_at(tree, path));
    const auto lacks = [&tree](const std::string& file) {
      const Result<struct stat> status = tree.status(file);
      return !status && status.error().kind == Error::Kind::kNotFound;
    };
    if (found) return found;
    if (const auto top = lora::parse_source_uri(root); top && lacks(top->path))
      return fail(Error::Kind::kUnavailable, root + " does not exist: mount its volume");
    if (found.error().kind == Error::Kind::kInvalid &&
        lacks(fmt::format("{}/{}", path, kAdapterConfigFile)) &&
        lacks(fmt::format("{}/{}", path, kWeightsFile))) {
      return fail(Error::Kind::kNotFound, fmt::format("file://{}: no adapter is there", path));
    }
    return found;
  };
  co_return co_await offload(offload_, std::move(job));
}

Async<Snapshot> FileSource::list_tree(lora::SourceUri uri, std::vector<std::string> /*guesses*/) {
  auto job = [guard = guard_, top = std::move(uri.path)] {
    return blame_source(walk_tree(ConfinedTree(guard), top));
  };
  co_return co_await offload(offload_, std::move(job));
}

Async<OpenRange> FileSource::open(lora::SourceUri /*uri*/, SourceFile file, ByteRange range) {
  auto job = [guard = guard_, file = std::move(file)] -> Result<DiskFile> {
    const ConfinedTree tree(guard);
    TRY(DiskFile opened, tree.open(file.locator));
    TRY(const SourceFile now, describe(tree, file.locator, file.name));
    if (now.version == file.version && now.size == file.size) return opened;
    return fail(Error::Kind::kConflict,
                fmt::format("{} changed while it was fetched", file.locator));
  };
  CO_TRY(DiskFile opened, blame_source(co_await offload(offload_, std::move(job))));
  co_return OpenRange{std::make_unique<FileBody>(offload_, std::move(opened), range)};
}

}  // namespace dynamod::adapter
