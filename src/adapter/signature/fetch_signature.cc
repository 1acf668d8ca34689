#include "adapter/signature/fetch_signature.h"

#include <chrono>
#include <optional>
#include <utility>

#include "adapter/download/small_file.h"
#include "base/with_timeout.h"

namespace dynamod::adapter {

namespace {

constexpr unsigned kSignatureTries = 4;
constexpr Duration kSignaturePause = std::chrono::seconds(1);
constexpr Duration kSignatureLookupLimit = std::chrono::seconds(30);

Async<std::optional<SourceFile>> locate_signature(RemoteFile remote, Snapshot snapshot) {
  for (unsigned tries = 1;; ++tries) {
    auto lookup = remote.source.find_signature(remote.uri, snapshot.signature);
    auto found =
        co_await with_timeout(remote.clock, kSignatureLookupLimit, "the source", std::move(lookup));
    if (found || !is_worth_a_try(found.error()) || tries == kSignatureTries) co_return found;
    const Duration pause = found.error().retry_after.value_or(kSignaturePause * tries);
    if (pause > kRetryAfterMax) co_return found;
    co_await remote.clock.sleep_for(pause);
  }
}

}  // namespace

Async<SignatureFile> fetch_signature(RemoteFile remote, Snapshot snapshot) {
  CO_TRY(std::optional<SourceFile> file, co_await locate_signature(remote, std::move(snapshot)));
  if (!file) co_return SignatureFile();
  SignatureFile signature{.size_bytes = file->size};
  if (file->size > kSignatureBytesMax) co_return signature;
  remote.file = *std::move(file);
  remote.progress = std::make_shared<Progress>();  // the caller's counts the adapter's files
  CO_TRY(SmallFile small, co_await download_small(std::move(remote)));
  signature.bytes = std::move(small.bytes);
  co_return signature;
}

}  // namespace dynamod::adapter
