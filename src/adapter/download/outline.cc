#include "adapter/download/outline.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "adapter/download/small_file.h"
#include "adapter/verify/inspect.h"

namespace dynamod::adapter {

namespace {

// The header of an adapter for all linear layers of an 8B model takes about 60 kB.
constexpr std::uint64_t kFirstReadBytes = std::uint64_t{64} << 10;

Async<std::string> read_json_file(RemoteFile remote) {
  const std::uint64_t size = remote.file.size;
  if (size > kConfigSizeMax) {
    co_return fail(Error::Kind::kInvalid, fmt::format("{} has {} bytes, and dynamod's limit is {}",
                                                      remote.file.name, size, kConfigSizeMax));
  }
  co_return co_await download_prefix(std::move(remote), "", size);
}

// Returns nothing for a large header. That bounds the memory, since many outlines may be read at
// once.
Async<std::optional<std::string>> read_weights_start(RemoteFile remote) {
  const std::uint64_t size = remote.file.size;
  CO_TRY(std::string start, co_await download_prefix(remote, "", std::min(size, kFirstReadBytes)));
  const Result<std::uint64_t> header_size =
      safetensors_header_size(std::string_view(start).substr(0, kSafetensorsPrefix), size);
  if (!header_size) co_return std::optional(std::move(start));  // the inspector reports it
  if (*header_size > kLargeHeaderBytes) co_return std::nullopt;
  const std::uint64_t end = kSafetensorsPrefix + *header_size;
  CO_TRY(start, co_await download_prefix(std::move(remote), std::move(start), end));
  co_return std::optional(std::move(start));
}

}  // namespace

Async<std::optional<AdapterOutline>> download_outline(RemoteFile remote, Snapshot snapshot) {
  const auto needs_whole_download = [](const SourceFile& file) {
    return file.name == kWeightsFile && file.ranges == SourceFile::Ranges::kNo &&
           file.size > kFirstReadBytes;
  };
  if (snapshot.form != Snapshot::Form::kFiles ||
      std::ranges::any_of(snapshot.files, needs_whole_download)) {
    co_return std::nullopt;
  }
  AdapterOutline outline;
  for (const SourceFile& file : snapshot.files) {
    remote.file = file;
    if (file.name == kAdapterConfigFile) {
      CO_TRY(outline.config, co_await read_json_file(remote));
    } else if (file.name == kWeightsFile) {
      outline.weights_size = file.size;
      CO_TRY(std::optional<std::string> start, co_await read_weights_start(remote));
      if (!start) co_return std::nullopt;
      outline.weights_start = *std::move(start);
    } else if (file.name == kAddedTokensFile && file.size <= kConfigSizeMax) {
      CO_TRY(outline.added_tokens, co_await read_json_file(remote));
    } else if (file.name == kNewEmbeddingsFile) {
      outline.has_new_embeddings = true;
    }
  }
  co_return std::optional(std::move(outline));
}

}  // namespace dynamod::adapter
