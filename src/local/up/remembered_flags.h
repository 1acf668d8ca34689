// The flags that one `dynamod up` leaves in its data directory for the next.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/system/files.h"
#include "local/up/machine_settings.h"

namespace dynamod::cli {

struct RememberedFlags {
  std::optional<std::uint16_t> port = {};
  std::optional<std::string> image_map = {};  // an absolute path
  std::optional<int> gpus = {};
  std::optional<LogLevel> log_level = {};
  std::optional<std::string> source_policy = {};  // an absolute path
  // The port of the last run. Without --port it is tried first, so that kubeconfigs stay valid.
  std::uint16_t last_port = kUsualApiPort;

  friend bool operator==(const RememberedFlags&, const RememberedFlags&) = default;
};

// Empty if the directory has none. Error kInvalid for a damaged file or a newer format.
[[nodiscard]] Result<RememberedFlags> read_remembered_flags(const Files& files,
                                                            const std::string& data_dir);
[[nodiscard]] Result<> write_remembered_flags(Files& files, const std::string& data_dir,
                                              const RememberedFlags& flags);

// `flags` with those that were given in their place. An empty path and `--gpus -1` remove theirs.
[[nodiscard]] RememberedFlags with_given_flags(RememberedFlags flags, const UpOptions& options);

// Sets the options from `flags`. Returns those that were not given, as a command line; "" if none.
[[nodiscard]] std::string use_remembered_flags(const RememberedFlags& flags, UpOptions& options);

}  // namespace dynamod::cli
