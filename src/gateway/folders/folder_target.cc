#include "gateway/folders/folder_target.h"

#include <memory>
#include <utility>

#include "gateway/folders/lookup_errors.h"
#include "gateway/publishing/call.h"
#include "gateway/requests/targets.h"
#include "gateway/tenants/model_access.h"
#include "kinds/model/folder_model.h"

namespace dynamod::gateway {

std::string FolderAdapter::object() const {
  return published_object(name, "\n" + base->name() + "\n" + uri);
}

BasePtr base_of_folder(const kinds::Folder& folder, std::span<const BasePtr> bases) {
  if (bases.size() == 1) return bases.front();
  BasePtr longest;
  for (const BasePtr& base : bases) {
    if (folder.name_prefix.starts_with(base->name()) &&
        (!longest || base->name().size() > longest->name().size())) {
      longest = base;
    }
  }
  return longest;
}

// Base models without workers count too. Otherwise a folder would move to another base model while
// its own is idle.
std::optional<FolderAdapter> find_adapter(const SharedState& shared, std::string_view name) {
  const kinds::Folder* folder = kinds::find_folder(shared.options.folders, name);
  std::optional<std::string> uri =
      folder != nullptr ? kinds::adapter_uri(*folder, name) : std::nullopt;
  if (!uri) return std::nullopt;
  return FolderAdapter{std::string(name), *std::move(uri), folder->uri,
                       base_of_folder(*folder, shared.router.bases())};
}

bool needs_lookup(const GatewayOptions& options, const Target& target) {
  if (target.is_accepted() || !target.model->is_from_folder) return false;
  const bool has_failed = !target.model->source_failure.empty() || target.model->gone_at;
  return target.is_placeholder() ||
         (has_failed && kinds::find_folder(options.folders, target.name()) != nullptr);
}

bool reaches_too_far(const Tenant* tenant, const Target& target) {
  return target.model && !may_use(tenant, target) &&
         tenant->access.allows_adapter(target.model->name, target.model->labels);
}

std::expected<Target, ApiError> find_or_placeholder(const SharedState& shared, const Tenant* tenant,
                                                    std::string_view name) {
  std::expected<Target, ApiError> known = find_allowed(shared.router, tenant, name);
  const std::optional<FolderAdapter> adapter = known ? std::nullopt : find_adapter(shared, name);
  if (!adapter) return known;
  // The model is forbidden, or has just been created.
  if (const auto found = shared.router.find(name); found && !reaches_too_far(tenant, *found))
    return find_allowed(shared.router, tenant, name);
  const auto model = std::make_shared<Model>();
  model->name = name;
  model->labels = labels_text({{std::string(kinds::kFromFolderLabel), "true"}});
  model->is_from_folder = true;
  Target target{model, adapter->base};
  if (!may_use(tenant, target)) return known;
  if (!target.base && shared.router.bases().empty()) return std::unexpected(folder_lacks_base());
  if (!target.base) {
    return std::unexpected(folder_misconfigured(
        name,
        "the gateway has several base models. Give it one --base-model, or start the name prefix "
        "of --adapters-from with the name of a base model"));
  }
  model->base = target.base->name();
  model->object = adapter->object();
  return target;
}

}  // namespace dynamod::gateway
