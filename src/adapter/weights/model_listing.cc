// Only the index is downloaded, because every worker lists the source for itself.
#include "adapter/weights/model_listing.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "adapter/download/small_file.h"
#include "adapter/weights/file_choice.h"
#include "base/tasks/task_scope.h"
#include "base/text/size.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kSizesAtOnce = 16;

std::unexpected<Error> model_fault(std::string_view subject, const Error& error) {
  return fail(error.kind, fmt::format("{} {}", subject, error.message));
}

Async<> find_size(RemoteFile remote, SourceFile* file) {
  if (file->size > 0) co_return Result<>();
  CO_TRY(*file, co_await remote.source.detail(remote.uri, *file));
  co_return Result<>();
}

Async<std::set<std::string>> read_shards(RemoteFile remote, SourceFile index, Offload* pool) {
  CO_TRY(remote.file, co_await remote.source.detail(remote.uri, std::move(index)));
  const std::string name = remote.file.name;
  if (remote.file.size > kIndexBytesMax) {
    co_return fail(Error::Kind::kInvalid,
                   fmt::format("{} has {}, and the limit is {}", name, size_text(remote.file.size),
                               size_text(kIndexBytesMax)));
  }
  CO_TRY(SmallFile small, co_await download_small(std::move(remote)));
  auto parse = [text = std::move(small.bytes)] { return parse_index(text); };
  auto shards = co_await offload(*pool, std::move(parse));
  if (!shards) co_return model_fault(name, shards.error());
  co_return shards;
}

}  // namespace

Async<Snapshot> list_model(RemoteFile remote, std::vector<std::string> include, Offload* offload) {
  Source& source = remote.source;
  CO_TRY(Snapshot snapshot, co_await source.list_tree(remote.uri, guess_files(include)));
  std::vector<SourceFile>& files = snapshot.files;
  if (const auto found = std::ranges::find(files, kSignatureName, &SourceFile::name);
      found != files.end())
    snapshot.signature = *found;
  std::set<std::string> shards;
  if (std::optional<SourceFile> index = find_index(files)) {
    std::vector<std::string> guesses{index->name};
    CO_TRY(shards, co_await read_shards(remote, *std::move(index), offload));
    if (!source.can_list()) {
      guesses.insert(guesses.end(), shards.begin(), shards.end());
      CO_TRY(Snapshot more, co_await source.list_tree(remote.uri, std::move(guesses)));
      std::ranges::move(more.files, std::back_inserter(files));
    }
  }
  auto chosen = choose_files(std::move(files), shards, include);
  if (!chosen) co_return model_fault("the source", chosen.error());
  files = *std::move(chosen);
  auto measure = [&](std::size_t i) { return find_size(remote, &files[i]); };
  CO_CHECK(co_await for_each_index(files.size(), kSizesAtOnce, std::move(measure)));
  if (const Result<> fits = check_model_files(files); !fits)
    co_return model_fault("the source", fits.error());
  for (SourceFile& file : files) {
    // Its parts could be those of two versions.
    if (file.version.empty() && file.sha256.empty()) file.ranges = SourceFile::Ranges::kNo;
  }
  co_return snapshot;
}

}  // namespace dynamod::adapter
