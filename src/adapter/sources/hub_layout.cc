#include "adapter/sources/hub_layout.h"

#include <boost/algorithm/string/replace.hpp>
#include <fmt/format.h>

#include "base/text/ascii.h"

namespace dynamod::adapter {
namespace {

constexpr std::string_view kRepositoryMark = "models--";
constexpr std::string_view kSnapshotsMark = "/snapshots/";
constexpr std::size_t kRefBytesMax = 4096;

}  // namespace

HubLayout::HubLayout(std::string_view cache, std::string_view repository)
    : directory_(fmt::format("{}/{}{}", cache, kRepositoryMark,
                             boost::replace_all_copy(std::string(repository), "/", "--"))) {}

std::string HubLayout::ref(std::string_view revision) const {
  return fmt::format("{}/refs/{}", directory_, revision);
}

std::string HubLayout::snapshot(std::string_view commit) const {
  return fmt::format("{}{}{}", directory_, kSnapshotsMark, commit);
}

std::string HubLayout::find_commit(const Files& files, std::string_view revision) const {
  const Result<std::string> commit = files.read(ref(revision), kRefBytesMax);
  return std::string(commit ? trimmed(*commit) : revision);
}

std::string HubLayout::find_snapshot(const Files& files, std::string_view revision) const {
  return snapshot(find_commit(files, revision));
}

std::optional<HubRevision> parse_hub_path(std::string_view path) {
  const std::size_t start = path.rfind(kRepositoryMark);
  if (start == std::string_view::npos) return std::nullopt;
  path.remove_prefix(start + kRepositoryMark.size());
  if (path.ends_with('/')) path.remove_suffix(1);
  const std::string name(path.substr(0, path.find('/')));
  path.remove_prefix(name.size());
  const bool is_snapshot =
      path.starts_with(kSnapshotsMark) && !path.substr(kSnapshotsMark.size()).contains('/');
  return HubRevision{boost::replace_first_copy(name, "--", "/"),
                     std::string(is_snapshot ? path.substr(kSnapshotsMark.size()) : "")};
}

}  // namespace dynamod::adapter
