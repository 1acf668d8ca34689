#include "gateway/requests/required_digest.h"

#include <algorithm>

#include <fmt/format.h>

#include "gateway/folders/folder_target.h"
#include "gateway/frontend/frontend_fleet.h"
#include "gateway/requests/targets.h"
#include "protocol/lora/source_terms.h"

namespace dynamod::gateway {

namespace {

std::optional<VersionChoice> find_version(const Target& stable, const std::string& digest) {
  if (!stable.model) return std::nullopt;
  const std::string own = stable.digest();
  if (own == digest) return VersionChoice::kStable;
  if (stable.model->canary) {
    Target canary = stable;
    canary.select(VersionChoice::kForcedCanary);
    if (canary.digest() == digest) return VersionChoice::kForcedCanary;
  }
  return own.empty() ? std::optional(VersionChoice::kStable) : std::nullopt;
}

bool could_be_published_for(const Tenant* tenant, std::string_view name) {
  return tenant == nullptr || tenant->access.allows_base(name) ||
         (tenant->publish && tenant->publish->models.allows_base(name));
}

ApiError other_digest(const Exchange& exchange, std::string_view served) {
  return {409, "digest_mismatch",
          fmt::format("{} does not have the required digest {}{}{}. /v1/models lists the digests.",
                      in_quotes(exchange.target.name()), exchange.required_digest,
                      served.empty() ? "" : ", but ", served)};
}

}  // namespace

std::expected<std::string, ApiError> required_digest(const http::Headers& headers) {
  const std::optional<std::string_view> value = headers.find(placement::kRequireDigestHeader);
  if (!value || lora::is_content_digest(*value)) return std::string(value.value_or(""));
  return std::unexpected(ApiError{
      400, "invalid_digest",
      fmt::format(
          "{} must be `sha256:` and 64 hexadecimal digits, as in the header {} of an answer.",
          placement::kRequireDigestHeader, placement::kDigestHeader)});
}

bool may_lag(const SharedState& shared, const Exchange& exchange, std::string_view name) {
  const std::string& required = exchange.required_digest;
  if (name.empty() || (shared.publisher == nullptr && required.empty())) return false;
  const Tenant* tenant = exchange.tenant.get();
  const std::optional<Target> target = shared.router.find(name);
  // The attempt loop waits for a name under a folder.
  const bool is_unknown = !target || !may_use(tenant, *target);
  if (is_unknown && required.empty() && find_adapter(shared, name)) return false;
  if (is_unknown) return !required.empty() || could_be_published_for(tenant, name);
  if (!target->is_accepted()) return !required.empty() || !target->model->publisher.empty();
  return !required.empty() && target->model && !find_version(*target, required);
}

Task<> catch_up(const Context* context, SharedState* shared, const Exchange* exchange,
                std::string name) {
  // A change on another thread can come between the check and the wait.
  constexpr Duration kRecheck = std::chrono::milliseconds(100);
  const SteadyTime end = context->clock.now() + kReplicaLagMax;
  while (context->clock.now() < end && may_lag(*shared, *exchange, name))
    co_await shared->router.held().wait(*context, name,
                                        std::min(kRecheck, end - context->clock.now()));
}

std::expected<VersionChoice, ApiError> version_with_digest(const Exchange& exchange,
                                                           Upstream upstream) {
  if (upstream == Upstream::kFrontend &&
      !frontend_fleet(*exchange.target.base, nullptr).has_versioned_names &&
      exchange.target.base->usable() > 0) {
    return std::unexpected(
        ApiError{400, "invalid_digest",
                 "Dynamo's frontend cannot tell versions apart, unless the graph has "
                 "dynamod.dev/versioned-names. Add that, or leave out the required digest."});
  }
  if (const auto choice = find_version(exchange.target, exchange.required_digest)) return *choice;
  return std::unexpected(other_digest(exchange, exchange.target.digest()));
}

std::optional<ApiError> check_answered_digest(const Exchange& exchange, const Answer& answer) {
  if (exchange.required_digest.empty() || answer.response.status >= 400) return std::nullopt;
  const std::string answered = answer.response.headers.get(placement::kDigestHeader);
  if (answered == exchange.required_digest) return std::nullopt;
  return other_digest(exchange, answered);
}

}  // namespace dynamod::gateway
