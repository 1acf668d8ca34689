// Files of a mounted Secret, which the kubelet replaces when the Secret changes.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/context.h"
#include "base/system/files.h"
#include "base/system/offload.h"

namespace dynamod::gateway {

class ReloadedFiles {
 public:
  static constexpr Duration kInterval = std::chrono::seconds(2);

  // Takes the contents in the order of the paths. On an error it must stay usable.
  // After the first time, it runs on another thread.
  using Apply = std::function<Result<>(const std::vector<std::string>& contents)>;

  // `files` and `pool` outlive it. `on_unreadable` is called like `apply`, in its place.
  ReloadedFiles(Context context, const Files& files, Offload& pool, std::vector<std::string> paths,
                Apply apply, std::function<void()> on_unreadable = {});

  // Reads the files, and applies them if they have changed. The error names the files.
  [[nodiscard]] Result<> load();
  // Calls load() in the pool every kInterval, logs each change and each new error, and sets a
  // gauge.
  Async<> run();

 private:
  Context context_;
  const Files& files_;
  Offload& pool_;
  std::vector<std::string> paths_;
  Apply apply_;
  std::function<void()> on_unreadable_;
  bool is_first_ = true;
  std::vector<std::string> contents_;  // Holds what was last read.
  Result<> outcome_;                   // Holds the result of applying contents_.
};

}  // namespace dynamod::gateway
