// The adapters that the arguments of `dynamod serve` name. Blocking: it reads directories.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/system/clock.h"

namespace dynamod::serve {

inline constexpr std::size_t kAdaptersMax = 10'000;
inline constexpr std::size_t kSearchEntriesMax = 200'000;  // It limits all directories together.
inline constexpr int kSearchDepth = 3;  // This reaches runs/support/2026/checkpoint-500.

// "[NAME=]LOCATION"
struct AdapterArgument {
  std::string name = {};  // "" to derive it
  std::string uri = {};
  std::string path = {};  // absolute; "" for a remote source

  friend bool operator==(const AdapterArgument&, const AdapterArgument&) = default;
};

// Whatever has no scheme is a path. `home` replaces a leading "~", which shells keep after "=".
[[nodiscard]] AdapterArgument parse_adapter_argument(const std::string& text,
                                                     const std::string& home);

// The last part of a URI or path, without a revision, a tag, a query or an archive's extension.
[[nodiscard]] std::string default_adapter_name(const std::string& uri);

struct FoundAdapter {
  std::string name = {};
  std::string uri = {};
  std::string path = {};   // See AdapterArgument::path.
  std::string stamp = {};  // See adapter::local_stamp().

  friend bool operator==(const FoundAdapter&, const FoundAdapter&) = default;
};

struct AdapterSearch {
  std::vector<FoundAdapter> adapters = {};         // Their names are distinct.
  std::vector<std::string> problems = {};          // each says what was left out, and the fix
  std::vector<std::string> without_adapters = {};  // the URIs of such local arguments
  bool is_complete = true;                         // false if a limit was reached
};

enum class SearchMode : std::uint8_t {
  kOnce,   // a path without adapters is returned as one, so that its check explains what it lacks
  kWatch,  // it may get some later; the checkpoints inside an adapter's directory count too
};

// An adapter inside a directory is named by its relative path, after "NAME/" if there is a name.
[[nodiscard]] AdapterSearch find_adapters(const std::vector<AdapterArgument>& arguments,
                                          SearchMode mode);

// Returns the URIs of up to `count` adapters at or below a directory. It reads only a few thousand
// entries, however many there are.
[[nodiscard]] std::vector<std::string> sample_adapters(const std::string& path, std::size_t count);

// Returns whether the arguments still name a place that holds no adapter now, as while a trainer
// fills it again. A directory that was removed from below an argument is no longer named.
[[nodiscard]] bool awaits_files(std::string_view uri,
                                const std::vector<AdapterArgument>& arguments);

[[nodiscard]] bool is_at_or_below(std::string_view uri, std::string_view directory_uri);

// Whether a process has one of its files open for writing. A writer may give a file its final size
// first, so its length proves nothing. False where the kernel cannot tell: for another user's
// files, and on network file systems.
[[nodiscard]] bool is_being_written(const std::string& path);

struct SaveState {
  std::string stamp = {};
  bool is_open = false;  // is_being_written(), or it lacks its config or its weights
  std::vector<Duration> changed_at = {};  // Each file has an entry, by its file system's clock.
};

[[nodiscard]] SaveState read_save_state(const std::string& path);

// Replaces `target` with a copy of the adapter's files, or of its archive.
[[nodiscard]] Result<> copy_adapter(const std::string& path, const std::string& target);

}  // namespace dynamod::serve
