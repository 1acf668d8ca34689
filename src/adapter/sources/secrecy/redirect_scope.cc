// Reads the repository's name from the paths of the hub's API and the OCI distribution API.
#include "adapter/sources/secrecy/redirect_scope.h"

#include <algorithm>
#include <ranges>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/ascii.h"
#include "base/text/url.h"
#include "protocol/lora/source_prefix.h"

namespace dynamod::adapter {

namespace {

std::vector<std::string> target_segments(std::string_view target) {
  const std::string encoded(target.substr(0, target.find('?')));
  const std::string path = percent_decode(encoded).value_or(encoded);
  std::vector<std::string> segments;
  for (const auto part : std::views::split(path, '/')) {
    const std::string_view segment(part.begin(), part.end());
    if (!segment.empty() && segment != ".") segments.emplace_back(segment);
  }
  return segments;
}

// A mirror may serve the hub below a path of its own.
std::string hub_repository_in(std::span<const std::string> path) {
  for (; path.size() >= 4; path = path.subspan(1)) {
    if ((path[0] == "api" || path[0] == "resolve-cache") && path[1] == "models")
      return path[2] + "/" + path[3];
    if (path[2] == "resolve" || path[2] == "raw") return path[0] + "/" + path[1];
  }
  return "";
}

std::string registry_repository_in(std::span<const std::string> path) {
  if (path.size() < 4 || path[0] != "v2") return "";
  const std::string& kind = path[path.size() - 2];
  if (kind != "manifests" && kind != "blobs") return "";
  return fmt::format("{}", fmt::join(path.subspan(1, path.size() - 3), "/"));
}

}  // namespace

bool redirect_stays_in_scope(std::string_view root, std::string_view from, std::string_view to,
                             std::span<const std::string> prefixes) {
  if (prefixes.empty()) return true;
  const std::vector<std::string> path = target_segments(to);
  if (std::ranges::count(path, "..") > 0) return false;
  const auto repository_in = root == "hf://" ? hub_repository_in : registry_repository_in;
  const std::string repository = repository_in(path);
  // The hub redirects to the owner's capitalisation of a name.
  return repository.empty() || lower(repository) == lower(repository_in(target_segments(from))) ||
         lora::is_under_any_prefix(std::string(root) + repository, prefixes);
}

}  // namespace dynamod::adapter
