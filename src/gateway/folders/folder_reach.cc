#include "gateway/folders/folder_reach.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <set>

#include <fmt/format.h>

#include "kinds/model/folder_model.h"
#include "protocol/lora/inner_prefix.h"

namespace dynamod::gateway {

namespace {

constexpr std::string_view kHubScheme = "hf://";

// Returns "@" and the revision of an hf:// URI, or "".
std::string_view revision_suffix(std::string_view uri) {
  return uri.starts_with(kHubScheme) && uri.contains('@') ? uri.substr(uri.find('@')) : "";
}

std::string_view directory_part(std::string_view uri) {
  uri.remove_suffix(revision_suffix(uri).size());
  if (uri.ends_with('/')) uri.remove_suffix(1);
  return uri;
}

// Buckets and registries have no links. The hub has them only from one repository to another.
bool may_have_links(std::string_view folder_uri) {
  if (folder_uri.starts_with(kHubScheme))
    return directory_part(folder_uri).find('/', kHubScheme.size()) == std::string_view::npos;
  return folder_uri.starts_with("file://") || folder_uri.starts_with("http");
}

std::size_t reach_under(std::string_view name, std::string_view uri, std::string_view prefix) {
  if (!may_have_links(lora::prefix_root(prefix))) return name.size();
  const std::string plain = lora::plain_prefix(prefix);
  const std::string_view top = directory_part(plain);
  std::string_view rest = directory_part(uri);
  if (!rest.starts_with(top)) return 0;
  rest.remove_prefix(top.size());
  if (rest.empty()) return name.size();
  return rest.starts_with('/') && name.ends_with(rest.substr(1)) ? name.size() + 1 - rest.size()
                                                                 : 0;
}

// Returns nothing if the tenant may not use the name at all.
std::optional<std::size_t> widest_reach(const Tenant& tenant, std::string_view name,
                                        std::size_t reach) {
  static const std::string kLabels = labels_text({{std::string(kinds::kFromFolderLabel), "true"}});
  while (!tenant.access.allows_reach(name, kLabels, reach)) {
    if (reach == name.size()) return std::nullopt;
    reach = std::min(name.find('/', reach), name.size() - 1) + 1;
  }
  return reach;
}

}  // namespace

std::size_t reach_of(std::string_view name, std::string_view uri,
                     std::span<const std::string> within) {
  if (within.size() == 1) return reach_under(name, uri, within.front());
  return uri.starts_with(kHubScheme) || may_have_links(uri) ? 0 : name.size();
}

std::string prefix_with_reach(const kinds::Folder& folder, std::string_view name,
                              std::size_t reach) {
  if (!may_have_links(folder.uri)) return folder.uri;
  // This is lora::outer_prefix() of the narrower ones, so that agents keep the model's copies.
  if (reach <= folder.name_prefix.size())
    return fmt::format("{}{}", directory_part(folder.uri), revision_suffix(folder.uri));
  std::string_view inner = name.substr(0, reach).substr(folder.name_prefix.size());
  if (inner.ends_with('/')) inner.remove_suffix(1);
  return fmt::format("{}{}{}{}", directory_part(folder.uri), lora::kInnerMark, inner,
                     revision_suffix(folder.uri));
}

std::vector<std::size_t> reaches_to_try(const kinds::Folder& folder, std::string_view name,
                                        const Tenant* asking, std::span<const TenantPtr> tenants) {
  const std::size_t whole = folder.name_prefix.size();
  if (!may_have_links(folder.uri)) return {whole};
  const std::size_t own =
      asking == nullptr ? whole : widest_reach(*asking, name, whole).value_or(name.size());
  std::set<std::size_t, std::greater<>> reaches{own};
  for (const TenantPtr& tenant : tenants)
    reaches.insert(widest_reach(*tenant, name, own).value_or(own));
  return {reaches.begin(), reaches.end()};
}

}  // namespace dynamod::gateway
