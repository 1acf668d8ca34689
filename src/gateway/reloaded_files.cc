// Polls, because the kubelet swaps a symbolic link and the files are small.
#include "gateway/reloaded_files.h"

#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace dynamod::gateway {

ReloadedFiles::ReloadedFiles(Context context, const Files& files, std::vector<std::string> paths,
                             Apply apply)
    : context_(std::move(context)),
      files_(files),
      paths_(std::move(paths)),
      apply_(std::move(apply)) {}

Result<> ReloadedFiles::load() {
  std::vector<std::string> contents;
  for (const std::string& path : paths_) {
    TRY(std::string text, files_.read(path));
    contents.push_back(std::move(text));
  }
  if (contents == applied_) return {};
  const std::string names = fmt::format("{}", fmt::join(paths_, ", "));
  if (Result<> applied = apply_(contents); !applied) {
    return std::unexpected(std::move(applied).error().within(names));
  }
  if (!applied_.empty()) context_.log.info("Reloaded", {{"files", names}});
  applied_ = std::move(contents);
  return {};
}

Async<> ReloadedFiles::run() {
  Result<> previous;
  for (;;) {
    co_await context_.clock.sleep_for(kInterval);
    Result<> loaded = load();
    if (!loaded && (previous || previous.error() != loaded.error())) {
      context_.log.error("Cannot reload; the previous contents stay in use",
                         {{"error", loaded.error().message}});
    }
    previous = std::move(loaded);
  }
}

}  // namespace dynamod::gateway
