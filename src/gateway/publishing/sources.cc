// Paths are only compared here. The agents, which can see the files, judge their links.
#include "gateway/publishing/sources.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "protocol/lora/source_prefix.h"

namespace dynamod::gateway {

namespace {

constexpr std::string_view kFileUri = "file://";

// Returns the path without a trailing slash, so the root is "", or nothing if `text` is not an
// absolute path.
std::optional<std::string> normal_path(std::string_view text) {
  if (text.starts_with("file:///")) text.remove_prefix(kFileUri.size());
  if (!text.starts_with('/')) return std::nullopt;
  std::string path = std::filesystem::path(text).lexically_normal();
  while (path.ends_with('/')) path.pop_back();
  return path;
}

std::string file_uri(const std::string& path) {
  return std::string(kFileUri) + (path.empty() ? "/" : path);
}

}  // namespace

std::string PublishSource::text() const {
  return path.empty() || prefix == file_uri(path) ? prefix : path + "=" + prefix;
}

Result<PublishSource> parse_publish_source(std::string_view text) {
  // Directories may have "=" in their names, so only one before a scheme separates two parts.
  const std::size_t scheme = text.starts_with('/') ? text.find("://") : std::string_view::npos;
  const std::size_t equals = scheme == std::string_view::npos ? scheme : text.rfind('=', scheme);
  const std::optional<std::string> path = normal_path(text.substr(0, equals));
  PublishSource source{path.value_or(""), path ? file_uri(*path) : std::string(text)};
  if (equals != std::string_view::npos) {
    if (source.path.empty()) return fail(Error::Kind::kInvalid, "name a directory before \"=\"");
    source.prefix = text.substr(equals + 1);
  }
  if (const Result<> valid = lora::check_source_prefix(source.prefix); !valid) {
    return fail(Error::Kind::kInvalid,
                "write a directory, a URI prefix or DIRECTORY=PREFIX; it " + valid.error().message);
  }
  return source;
}

std::string source_uri(std::span<const PublishSource> sources, std::string_view text) {
  const std::optional<std::string> path = normal_path(text);
  if (!path) return std::string(text);
  const PublishSource* deepest = nullptr;
  for (const PublishSource& source : sources) {
    const bool covers = !source.path.empty() && (*path + "/").starts_with(source.path + "/");
    if (covers && (deepest == nullptr || source.path.size() > deepest->path.size()))
      deepest = &source;
  }
  if (deepest == nullptr) return file_uri(*path);
  const std::string_view rest = std::string_view(*path).substr(deepest->path.size());
  const bool has_slash = deepest->prefix.ends_with('/') && !rest.empty();
  return deepest->prefix + std::string(rest.substr(has_slash ? 1 : 0));
}

std::vector<std::string> allowed_prefixes(std::span<const PublishSource> sources,
                                          const PublishRights* rights) {
  std::vector<std::string> prefixes;
  const auto add = [&prefixes](const std::string& prefix) {
    if (std::ranges::count(prefixes, prefix) == 0) prefixes.push_back(prefix);
  };
  for (const PublishSource& source : sources) {
    if (rights == nullptr) {
      add(source.prefix);
      continue;
    }
    for (const std::string& from : rights->from) {
      const std::string own = source_uri(sources, from);
      if (lora::is_under_prefix(source.prefix, own)) {
        add(source.prefix);
      } else if (lora::is_under_prefix(own, source.prefix)) {
        add(own);
      }
    }
  }
  return prefixes;
}

}  // namespace dynamod::gateway
