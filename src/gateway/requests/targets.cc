#include "gateway/requests/targets.h"

#include <utility>
#include <vector>

#include "gateway/folders/folder_target.h"
#include "gateway/frontend/frontend_fleet.h"
#include "gateway/tenants/isolation.h"
#include "protocol/inference/request_body.h"

namespace dynamod::gateway {

namespace {

// After the first worker has come, the operator needs a moment to accept the adapters.
bool is_starting(BaseWorkers& base, SteadyTime now) {
  constexpr Duration kAcceptanceTime = std::chrono::seconds(30);
  return base.usable() == 0 || base.demand().lacked_workers_at.load() > now - kAcceptanceTime;
}

}  // namespace

bool may_use(const Tenant* tenant, const Target& target) {
  if (tenant == nullptr || !tenant->is_named) return true;
  const ModelPtr& model = target.model;
  if (!model) return tenant->access.allows_base(target.base->name());
  if (tenant->publish && model->publisher == tenant->identity) return true;
  // The patterns of a new tenant usually cover what a deleted one of its name has published.
  if (model->publisher != tenant->identity && name_in_identity(model->publisher) == tenant->name)
    return false;
  return tenant->access.allows_reach(model->name, model->labels, model->reach);
}

std::expected<Target, ApiError> find_allowed(const Router& router, const Tenant* tenant,
                                             std::string_view name) {
  std::optional<Target> target = router.find(name);
  if (target && may_use(tenant, *target)) return *std::move(target);
  std::vector<std::string> similar = router.similar_names(name);
  if (tenant != nullptr && tenant->is_named) {
    std::erase_if(similar, [&](const std::string& other) {
      const std::optional<Target> found = router.find(other);
      return !found || !may_use(tenant, *found);
    });
  }
  return std::unexpected(unknown_model(name, near_match(name, similar)));
}

std::expected<Target, ApiError> find_served(const Router& router, const Tenant* tenant,
                                            std::string_view name) {
  TRY(Target target, find_allowed(router, tenant, name));
  if (!target.is_accepted()) return std::unexpected(unusable_model(*target.model));
  return target;
}

std::expected<void, ApiError> check_usable(const Target& target, const GatewayOptions& options,
                                           SteadyTime now) {
  if (target.is_accepted() || needs_lookup(options, target)) return {};
  const bool is_awaited = options.awaits_models || target.model->is_from_folder ||
                          kinds::find_folder(options.folders, target.name()) != nullptr;
  if (target.model->failure.empty() && (is_awaited || is_starting(*target.base, now))) return {};
  return std::unexpected(unusable_model(*target.model));
}

std::expected<VersionChoice, ApiError> version_for(const Exchange& exchange,
                                                   const inference::Session& session,
                                                   Upstream upstream, Rng& rng) {
  const Target& target = exchange.target;
  const http::Headers& headers = exchange.request.headers;
  const auto header = headers.find(placement::kVersionHeader);
  if (!header && (!target.model || !target.model->canary)) return VersionChoice::kStable;
  // Stopped workers cannot tell, but the operator has accepted a canary only if they had versions.
  const bool is_stopped = target.base->demand().awaits_waking() && target.base->usable() == 0;
  const bool has_versions =
      target.model && (upstream == Upstream::kAgents || is_stopped ||
                       frontend_fleet(*target.base, nullptr).has_versioned_names);
  const Canary* canary = has_versions ? target.model->canary.get() : nullptr;
  if (header) {
    const std::optional<VersionChoice> forced = parse_forced_version(*header);
    if (!forced) return std::unexpected(invalid_version(*header));
    if (*forced == VersionChoice::kStable || canary != nullptr) return *forced;
    if (has_versions) return std::unexpected(no_canary(*target.model));
    return std::unexpected(canary_impossible(
        target.name(), target.model ? "Dynamo's frontend serves one version of each name, unless "
                                      "the graph has dynamod.dev/versioned-names"
                                    : "it is a base model"));
  }
  if (canary == nullptr) return VersionChoice::kStable;
  const std::string user = inference::decode_user(*exchange.route, session.user);
  return choose_version(target.model->version.uid, canary->weight, user.empty() ? session.id : user,
                        rng.next());
}

std::expected<Target, ApiError> find_again(const Router& router, const Tenant* tenant,
                                           const Target& target) {
  std::optional<Target> current = router.find(target.name());
  if (!target.model) {
    // A base model is unknown while it has no workers, and the next one may be on its way.
    if (!current || current->model || !may_use(tenant, *current)) return target;
    return *std::move(current);
  }
  if (!current || !current->model || !may_use(tenant, *current))
    return std::unexpected(unknown_model(target.name(), std::nullopt));
  if (!current->is_accepted() && target.is_accepted() && !target.model->is_from_folder)
    return std::unexpected(unusable_model(*current->model));
  const Canary* canary = current->model->canary.get();
  if (target.choice == VersionChoice::kForcedCanary) {
    if (canary == nullptr) return std::unexpected(no_canary(*current->model));
    current->select(VersionChoice::kForcedCanary);
  } else if (target.is_canary() && canary != nullptr && canary->weight > 0) {
    current->select(VersionChoice::kCanary);
  }
  return *std::move(current);
}

}  // namespace dynamod::gateway
