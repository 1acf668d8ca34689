// A table maps reasons to HTTP statuses. A reason that is not in it is the fleet's fault, and gets
// 503.
#include "gateway/publishing/failures.h"

#include <algorithm>
#include <array>
#include <chrono>

#include <fmt/format.h>

#include "gateway/requests/errors.h"
#include "kinds/model/assessment.h"
#include "kinds/model/reasons.h"

namespace dynamod::gateway {

namespace {

constexpr auto kFailureStatuses = std::to_array<std::pair<kinds::Reason, int>>({
    {kinds::Reason::kSourceNotFound, 400},
    {kinds::Reason::kInvalidAdapter, 400},
    {kinds::Reason::kRankTooHigh, 400},
    {kinds::Reason::kNoEffect, 400},
    {kinds::Reason::kSignatureInvalid, 400},
    {kinds::Reason::kInvalidSpec, 400},
    {kinds::Reason::kSourceDenied, 403},
    {kinds::Reason::kSourceChanged, 409},
    {kinds::Reason::kDigestMismatch, 409},
    {kinds::Reason::kSuspended, 409},
    {kinds::Reason::kSourceUnavailable, 502},
    // The files have passed their checks, so the engines may be what is wrong.
    {kinds::Reason::kLoadFailed, 502},
    {kinds::Reason::kUpdateFailed, 502},
});

int status_for(const LoadFailure& failure) {
  for (const auto& [reason, status] : kFailureStatuses) {
    if (failure.reason == reason) return status;
  }
  return 503;
}

}  // namespace

bool blames_caller(const LoadFailure& failure) {
  return status_for(failure) < 500;
}

std::optional<LoadFailure> failure_of(const kinds::DynamoModel& model) {
  if (model.spec.suspend)
    return LoadFailure{word_of(kinds::Reason::kSuspended), "remove its spec.suspend"};
  if (model.status.observed_generation < model.metadata.generation) return std::nullopt;
  const kinds::Assessment found = kinds::assess(model);
  // These are about the version that has served so far.
  static const std::array kOfRequests{to_string(kinds::Reason::kSomeLoadsFailing),
                                      to_string(kinds::Reason::kLoadsFailing),
                                      to_string(kinds::Reason::kRequestsFailing)};
  if (!kinds::find_reason(found.reason).is_failure() ||
      std::ranges::count(kOfRequests, found.reason) > 0 ||
      found.condition == kinds::kCanaryReadyCondition)
    return std::nullopt;
  return LoadFailure{std::string(found.reason), std::string(found.message), std::string(found.pod)};
}

bool is_worth_repeating(const Error& error) {
  using enum Error::Kind;
  return error.kind != kInvalid && error.kind != kBadRequest && error.kind != kForbidden;
}

ApiError not_published(const TrainerCall& call, const LoadFailure& failure) {
  if (failure.reason == kinds::Reason::kNameConflict) return name_taken(call.name);
  const int status = status_for(failure);
  std::string cause = failure.message;
  if (status == 403) {
    // The lists of allowed prefixes may name other tenants.
    cause = "the workers may not read it, or a link or a redirect leaves the allowed prefixes" +
            (call.tenant ? "" : ": " + cause);
  }
  return {status, failure.reason,
          fmt::format("{} was not published: {}: {}", in_quotes(call.name), failure.reason, cause)};
}

ApiError name_taken(std::string_view name) {
  const std::string_view advice =
      name.starts_with("trl-policy")
          ? "TRL's names are fixed, so only one publisher can use TRL at a time. Wait until the "
            "other "
            "has unloaded its models, or use a gateway in another namespace."
          : "Choose another.";
  return {409, "name_taken", fmt::format("The name {} is taken. {}", in_quotes(name), advice),
          "lora_name"};
}

ApiError api_server_failed(const TrainerCall& call, const Error& error) {
  if (is_worth_repeating(error))
    return call_unavailable("Kubernetes' API has failed: " + error.message);
  const std::string_view cause =
      call.tenant ? "ask the operator, whose log has the cause" : std::string_view(error.message);
  return {403, "refused_by_cluster",
          fmt::format("The cluster has refused the change of {}: {}", in_quotes(call.name), cause)};
}

ApiError call_unavailable(std::string_view cause) {
  return {.status = 503,
          .code = "publishing_unavailable",
          .message = fmt::format("{}.", cause),
          .retry_after = std::chrono::seconds(1)};
}

}  // namespace dynamod::gateway
