// Polls, because the kubelet swaps a symbolic link. The keys file is the largest.
#include "gateway/reloaded_files.h"

#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "gateway/tenants/keys_file.h"

namespace dynamod::gateway {

ReloadedFiles::ReloadedFiles(Context context, const Files& files, Offload& pool,
                             std::vector<std::string> paths, Apply apply,
                             std::function<void()> on_unreadable)
    : context_(std::move(context)),
      files_(files),
      pool_(pool),
      paths_(std::move(paths)),
      apply_(std::move(apply)),
      on_unreadable_(std::move(on_unreadable)) {}

Result<> ReloadedFiles::load() {
  std::vector<std::string> contents;
  for (const std::string& path : paths_) {
    Result<std::string> read = files_.read(path, kKeysFileBytesMax);
    if (!read && on_unreadable_) {
      contents_.clear();
      on_unreadable_();
    }
    TRY(std::string text, std::move(read));
    contents.push_back(std::move(text));
  }
  if (contents == contents_) return outcome_;
  const bool is_first = std::exchange(is_first_, false);
  contents_ = std::move(contents);
  const std::string names = fmt::format("{}", fmt::join(paths_, ", "));
  outcome_ = apply_(contents_);
  if (!outcome_) outcome_ = std::unexpected(std::move(outcome_).error().within(names));
  if (outcome_ && !is_first) context_.log.info("Reloaded", {{"files", names}});
  return outcome_;
}

Async<> ReloadedFiles::run() {
  GaugeMetric is_valid = context_.metrics.gauge("dynamod_gateway_file_valid",
                                                "0 while a file is invalid or unreadable.",
                                                {{"file", paths_.front()}});
  Result<> previous;
  for (;;) {
    is_valid.set(previous ? 1 : 0);
    co_await context_.clock.sleep_for(kInterval);
    const auto job = [this] { return load(); };
    Result<> loaded = co_await offload(pool_, job);
    if (!loaded && (previous || previous.error() != loaded.error())) {
      context_.log.error("Cannot reload", {{"error", loaded.error().message}});
    }
    previous = std::move(loaded);
  }
}

}  // namespace dynamod::gateway
