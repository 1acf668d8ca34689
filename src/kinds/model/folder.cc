// A name is checked against an allow-list of characters, so no reader of the URI can find an
// escape, a query, a revision or a parent directory in it. Agents check links and redirects.
#include "kinds/model/folder.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "kinds/model/dynamo_model_validation.h"
#include "protocol/lora/source_prefix.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::kinds {

namespace {

bool is_name_character(char c) {
  return is_alphanumeric(c) || c == '-' || c == '_' || c == '.' || c == '/';
}

bool is_plain_path(std::string_view path) {
  const std::string enclosed = "/" + std::string(path) + "/";
  return std::ranges::all_of(path, is_name_character) && !enclosed.contains("//") &&
         !enclosed.contains("/.") && !enclosed.contains("./");
}

// The revision of an hf:// URI stays at its end.
std::string join(std::string_view uri, std::string_view path) {
  const std::size_t end =
      uri.starts_with("hf://") ? std::min(uri.find('@'), uri.size()) : uri.size();
  std::string joined(uri.substr(0, end));
  if (!joined.ends_with('/')) joined += '/';
  return joined.append(path).append(uri.substr(end));
}

// Resolves "." and ".." in an absolute path or a file:// URI. Other text is unchanged.
std::string directory_uri(std::string_view text) {
  constexpr std::string_view kScheme = "file://";
  if (text.starts_with("file:///")) text.remove_prefix(kScheme.size());
  if (!text.starts_with('/')) return std::string(text);
  std::string path = std::filesystem::path(text).lexically_normal();
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  return std::string(kScheme) + path;
}

bool is_below(const std::string& uri, const Folder& folder) {
  return lora::parse_source_uri(uri) && lora::is_under_prefix(uri, folder.uri);
}

std::unexpected<Error> invalid(std::string message) {
  return fail(Error::Kind::kInvalid, std::move(message));
}

}  // namespace

Result<Folder> parse_folder(std::string_view text) {
  const std::size_t equals = text.find('=');
  const std::string_view prefix = text.substr(0, equals);
  if (equals == std::string_view::npos || prefix.contains("://"))
    return invalid("write NAME_PREFIX=URI, such as acme/=s3://loras/acme/");
  const auto is_allowed = [](char c) { return is_name_character(c) || c == ':'; };
  if (prefix.size() >= kModelNameMax || !std::ranges::all_of(prefix, is_allowed))
    return invalid("the name prefix must be short, with only letters, digits and \"-_./:\"");
  // Otherwise "acme" would also cover "acme2/x".
  if (!prefix.empty() && is_alphanumeric(prefix.back()))
    return invalid("end the name prefix with a separator, as in " + std::string(prefix) + "/=");
  Folder folder{std::string(prefix), directory_uri(text.substr(equals + 1))};
  if (const Result<> valid = lora::check_source_prefix(folder.uri); !valid)
    return invalid("the URI " + valid.error().message);
  // With only a scheme, the client would choose the server.
  if (folder.uri.ends_with("://") || folder.uri == "file:///" ||
      !is_below(join(folder.uri, "a/b"), folder)) {
    return invalid("the URI must name a bucket, a server or a directory, without a tag");
  }
  return folder;
}

Result<> add_folder(std::vector<Folder>& folders, std::string_view text) {
  if (folders.size() == kFoldersMax)
    return invalid(fmt::format("give at most {} values", kFoldersMax));
  TRY(Folder folder, parse_folder(text));
  if (std::ranges::count(folders, folder.name_prefix, &Folder::name_prefix) > 0)
    return invalid("give each name prefix only once");
  folders.push_back(std::move(folder));
  return {};
}

const Folder* find_folder(std::span<const Folder> folders, std::string_view name) {
  const Folder* longest = nullptr;
  for (const Folder& folder : folders) {
    if (name.starts_with(folder.name_prefix) &&
        (longest == nullptr || folder.name_prefix.size() > longest->name_prefix.size())) {
      longest = &folder;
    }
  }
  return longest;
}

std::optional<std::string> adapter_uri(const Folder& folder, std::string_view name) {
  if (name.size() > kModelNameMax || !name.starts_with(folder.name_prefix)) return std::nullopt;
  name.remove_prefix(folder.name_prefix.size());
  if (!is_plain_path(name)) return std::nullopt;
  std::string uri = join(folder.uri, name);
  if (!is_below(uri, folder)) return std::nullopt;
  return uri;
}

}  // namespace dynamod::kinds
