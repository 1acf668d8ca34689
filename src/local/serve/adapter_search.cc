// A depth-first search in the order of the names.
#include "local/serve/adapter_search.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <deque>
#include <filesystem>
#include <map>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>

#include "adapter/download/archive.h"
#include "adapter/local_files.h"
#include "adapter/verify/inspect.h"
#include "base/system/unique_fd.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::serve {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view kFileScheme = "file://";

bool exists_at(const std::string& path) {
  std::error_code error;
  return fs::exists(path, error);
}

// The kernel refuses a read lease while a writer has the file open.
bool has_writer(const std::string& file) {
  const UniqueFd fd(::open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  struct statfs disk{};
  if (!fd.valid() || ::fstatfs(fd.get(), &disk) != 0) return false;
  constexpr std::array<std::uint32_t, 3> kRefuseAllLeases{NFS_SUPER_MAGIC, 0xFF534D42, 0xFE534D42};
  if (std::ranges::count(kRefuseAllLeases, static_cast<std::uint32_t>(disk.f_type)) > 0)
    return false;
  // A writer that comes before the file is closed causes a signal, and SIGIO would end the process.
  if (::fcntl(fd.get(), F_SETSIG, SIGURG) != 0) return false;
  if (::fcntl(fd.get(), F_SETLEASE, F_RDLCK) != 0) return errno == EAGAIN;
  (void)::fcntl(fd.get(), F_SETLEASE, F_UNLCK);
  return false;
}

class Searcher {
 public:
  explicit Searcher(SearchMode mode) : mode_(mode) {}

  void search(const AdapterArgument& argument) {
    const std::string name =
        argument.name.empty() ? default_adapter_name(argument.uri) : argument.name;
    if (argument.path.empty()) return add({name, argument.uri});
    const std::size_t before = candidates_;
    std::error_code error;
    if (fs::is_directory(argument.path, error))
      visit(argument.path, name, argument.name.empty() ? "" : name + "/", 0);
    if (candidates_ == before && !fs::is_regular_file(argument.path, error))
      found_.without_adapters.push_back(argument.uri);
    const bool may_fill = mode_ == SearchMode::kWatch && !fs::is_regular_file(argument.path, error);
    if (candidates_ > before || may_fill) return;
    if (exists_at(argument.path)) return add_local(name, argument.path);
    found_.problems.push_back(
        fmt::format("{}: {} does not exist. Correct the path, or write hf://ORG/NAME for the hub.",
                    name, argument.path));
  }

  AdapterSearch result() && { return std::move(found_); }

 private:
  void visit(const std::string& path, const std::string& name, const std::string& prefix,
             int depth) {
    const bool is_adapter = exists_at(fmt::format("{}/{}", path, adapter::kAdapterConfigFile));
    if (is_adapter) add_local(name, path);
    if ((is_adapter && mode_ == SearchMode::kOnce) || depth == kSearchDepth) return;
    for (const std::string& child : subdirectories(path))
      visit(path + "/" + child, prefix + child, prefix + child + "/", depth + 1);
  }

  std::vector<std::string> subdirectories(const std::string& path) {
    std::vector<std::string> names;
    std::error_code error;
    for (fs::directory_iterator entry(path, error), end; !error && entry != end;
         entry.increment(error)) {
      if (++entries_ > kSearchEntriesMax) {
        stop(fmt::format("{}: the search ends after {} entries. Name a smaller directory.", path,
                         kSearchEntriesMax));
        break;
      }
      std::string name = entry->path().filename();
      std::error_code ignored;
      // Transformers' Trainer renames tmp-checkpoint-N when it is complete.
      if (!name.starts_with('.') && !name.starts_with("tmp-checkpoint-") &&
          entry->is_directory(ignored))
        names.push_back(std::move(name));
    }
    if (error && error != std::errc::no_such_file_or_directory)
      found_.problems.push_back(fmt::format("{} cannot be searched: {}", path, error.message()));
    std::ranges::sort(names);
    return names;
  }

  void add_local(const std::string& name, const std::string& path) {
    add({name, std::string(kFileScheme) + path, path, adapter::local_stamp(path)});
  }

  void add(FoundAdapter adapter) {
    ++candidates_;
    if (found_.adapters.size() == kAdaptersMax)
      return stop(fmt::format("Only the first {} adapters are served.", kAdaptersMax));
    const auto [owner, is_new] = uris_.try_emplace(adapter.name, adapter.uri);
    if (is_new) return found_.adapters.push_back(std::move(adapter));
    if (owner->second == adapter.uri) return;
    found_.problems.push_back(
        fmt::format("{}: {} has the same name as {}. Write NAME= before one of the arguments.",
                    adapter.name, lora::redact_uri(adapter.uri), lora::redact_uri(owner->second)));
  }

  void stop(std::string problem) {
    if (std::exchange(found_.is_complete, false)) found_.problems.push_back(std::move(problem));
  }

  SearchMode mode_;
  AdapterSearch found_;
  std::map<std::string, std::string> uris_;  // The key is the adapter's name.
  std::size_t candidates_ = 0;
  std::size_t entries_ = 0;
};

}  // namespace

AdapterArgument parse_adapter_argument(const std::string& text, const std::string& home) {
  const std::size_t equals = text.find('=');
  const bool has_name = equals != std::string::npos && equals < text.find("://") &&
                        !text.starts_with('.') && !text.starts_with('/') && !exists_at(text);
  AdapterArgument argument{.name = has_name ? text.substr(0, equals) : "",
                           .uri = has_name ? text.substr(equals + 1) : text};
  std::string path = argument.uri;
  if (path.starts_with("file:///")) path.erase(0, kFileScheme.size());
  if (path.contains("://") || path.empty()) return argument;
  if (path.starts_with("~/")) path.replace(0, 1, home);
  std::error_code error;
  // A link keeps its name, and is followed at each read: `latest` may point elsewhere later.
  const fs::path absolute = fs::absolute(path, error);
  argument.path =
      path.contains("..") ? fs::weakly_canonical(absolute, error) : absolute.lexically_normal();
  while (argument.path.size() > 1 && argument.path.ends_with('/')) argument.path.pop_back();
  argument.uri = std::string(kFileScheme) + argument.path;
  return argument;
}

std::string default_adapter_name(const std::string& uri) {
  std::string name = uri;
  if (!uri.starts_with(kFileScheme)) name.erase(std::min(name.size(), name.find_first_of("?#")));
  if (uri.starts_with("hf://") || uri.starts_with("oci://"))
    name.erase(std::min(name.size(), name.find('@')));
  while (name.ends_with('/')) name.pop_back();
  name.erase(0, name.find_last_of(uri.starts_with(kFileScheme) ? "/" : "/@") + 1);
  if (uri.starts_with("oci://")) name.erase(std::min(name.size(), name.find(':')));
  return std::string(adapter::without_archive_ending(name));
}

AdapterSearch find_adapters(const std::vector<AdapterArgument>& arguments, SearchMode mode) {
  Searcher searcher(mode);
  for (const AdapterArgument& argument : arguments) searcher.search(argument);
  return std::move(searcher).result();
}

// The search is breadth-first, so that a run's logs or data cannot use up the entries.
std::vector<std::string> sample_adapters(const std::string& path, std::size_t count) {
  constexpr std::size_t kSampledEntriesMax = 4096;
  std::vector<std::string> uris;
  std::deque<std::string> unlisted;
  const auto visit = [&](const std::string& directory) {
    if (exists_at(fmt::format("{}/{}", directory, adapter::kAdapterConfigFile))) {
      uris.push_back(std::string(kFileScheme) + directory);
    } else {
      unlisted.push_back(directory);
    }
  };
  visit(path);
  for (std::size_t entries = 0; !unlisted.empty(); unlisted.pop_front()) {
    std::error_code error;
    for (fs::directory_iterator entry(unlisted.front(), error), end; !error && entry != end;
         entry.increment(error)) {
      if (uris.size() == count || ++entries > kSampledEntriesMax) return uris;
      std::error_code ignored;
      if (!entry->path().filename().native().starts_with('.') && entry->is_directory(ignored))
        visit(entry->path());
    }
  }
  return uris;
}

bool awaits_files(std::string_view uri, const std::vector<AdapterArgument>& arguments) {
  if (!uri.starts_with(kFileScheme)) return false;
  const std::string path(uri.substr(kFileScheme.size()));
  std::error_code error;
  if (fs::is_regular_file(path, error) ||
      exists_at(fmt::format("{}/{}", path, adapter::kAdapterConfigFile)))
    return false;
  const bool is_directory = fs::is_directory(path, error);
  return std::ranges::any_of(arguments, [&](const AdapterArgument& argument) {
    return is_directory ? is_at_or_below(uri, argument.uri) : uri == argument.uri;
  });
}

bool is_at_or_below(std::string_view uri, std::string_view directory_uri) {
  return uri.starts_with(directory_uri) &&
         (uri.size() == directory_uri.size() || uri[directory_uri.size()] == '/');
}

bool is_being_written(const std::string& path) {
  return std::ranges::any_of(adapter::local_files(path), has_writer);
}

SaveState read_save_state(const std::string& path) {
  SaveState state{.stamp = adapter::local_stamp(path), .is_open = is_being_written(path)};
  for (const std::string& file : adapter::local_files(path)) {
    struct stat status{};
    if (::stat(file.c_str(), &status) != 0) {
      state.is_open |= file == path || file.ends_with(adapter::kAdapterConfigFile) ||
                       file.ends_with(adapter::kWeightsFile);
      continue;
    }
    state.changed_at.push_back(std::chrono::seconds(status.st_ctim.tv_sec) +
                               std::chrono::nanoseconds(status.st_ctim.tv_nsec));
  }
  return state;
}

Result<> copy_adapter(const std::string& path, const std::string& target) {
  std::error_code error;
  fs::remove_all(target, error);
  if (!error && fs::is_directory(path, error)) fs::create_directory(target, error);
  for (const std::string& file : adapter::local_files(path)) {
    if (!error && exists_at(file)) fs::copy_file(file, target + file.substr(path.size()), error);
  }
  if (!error) return {};
  return fail(Error::Kind::kUnavailable, fmt::format("copy to {}: {}", target, error.message()));
}

}  // namespace dynamod::serve
