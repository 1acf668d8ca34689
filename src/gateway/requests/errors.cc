// Messages are for clients: they name models and pods, but no addresses or URIs.
#include "gateway/requests/errors.h"

#include <fmt/format.h>

#include "base/seconds.h"
#include "base/text/utf8.h"
#include "gateway/folders/lookup_errors.h"
#include "kinds/model/reasons.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/lora/load_failure.h"

namespace dynamod::gateway {

namespace {

using inference::Retry;

constexpr std::size_t kQuotedBytesMax = 256;
constexpr Duration kRetryAfter = std::chrono::seconds(1);
constexpr Duration kDeniedRetryAfter = std::chrono::seconds(5);

}  // namespace

std::string in_quotes(std::string_view text) {
  const std::string_view start = cut_utf8(text, kQuotedBytesMax);
  return fmt::format("`{}{}`", start, start.size() < text.size() ? "..." : "");
}

http::Response respond(inference::Api api, const ApiError& error) {
  http::Response response = inference::error_response(api, error);
  if (error.retry == Retry::kNever || lora::is_load_failure(error.code)) {
    response.headers.set(placement::kRefusalHeader, std::string(placement::kRefusalFailed));
  }
  return response;
}

ApiError unauthorized() {
  return {
      401, "invalid_api_key",
      "The API key is missing or wrong. Send it as `Authorization: Bearer KEY` or `x-api-key`."};
}

ApiError origin_not_allowed(std::string_view origin) {
  return {403, "origin_not_allowed",
          fmt::format("The gateway does not allow the origin {}. Add it with --cors-origin.",
                      in_quotes(origin))};
}

ApiError unknown_response(std::string_view id) {
  return {404, "response_not_found",
          fmt::format("No worker has the response {}. A stored response is lost with its worker.",
                      in_quotes(id))};
}

ApiError stranded_response(std::string_view name) {
  return {404, "response_not_found",
          fmt::format("The worker that stores the previous response does not serve {} now. Send "
                      "the whole conversation as `input`, without `previous_response_id`.",
                      in_quotes(name)),
          "previous_response_id"};
}

ApiError unknown_path(std::string_view path) {
  return {
      404, "unknown_url",
      fmt::format("The gateway does not serve {}. It serves /v1/models and inference paths such "
                  "as /v1/chat/completions.",
                  in_quotes(path))};
}

ApiError wrong_method(std::string_view path, std::string_view allowed) {
  return {405, "method_not_allowed", fmt::format("Use {} for {}.", allowed, in_quotes(path))};
}

ApiError path_names_caches(std::string_view path) {
  return {
      403, "path_not_allowed",
      fmt::format("A request to {} can name the cache entries of other tenants, so this key may "
                  "not use it. Use /v1/chat/completions or /v1/completions.",
                  in_quotes(path))};
}

ApiError path_not_isolated(std::string_view path, const engines::ServingEngine& engine,
                           engines::SaltGap gap) {
  if (gap != engines::SaltGap::kNone) {
    const bool is_beam = gap == engines::SaltGap::kBeamSearch;
    const engines::EngineVersion fixed =
        is_beam ? engines::kFirstVllmThatSaltsBeams : engines::kFirstVllmThatSaltsChunks;
    return {403, "path_not_allowed",
            fmt::format("This key may not make this request, because vLLM before {} does not keep "
                        "the caches of tenants apart with `{}`. Ask the operator to {}, or to set "
                        "`allowSharedCache: true` for this tenant in the keys file.",
                        fixed.text(), is_beam ? "use_beam_search" : "enable_chunked_processing",
                        engine.version && !engine.is_assumed ? "upgrade the engine"
                                                             : "give the agent --engine-version")};
  }
  std::string cause = engine.text() + " does not keep the caches of tenants apart there";
  std::string_view cure;
  if (engine.kind && engines::traits_of(*engine.kind).is_standalone) {
    const engines::ServingEngine newest{engine.kind,
                                        engines::traits_of(*engine.kind).versions.newest};
    const bool is_fixed = engines::salt_on(newest, path) == engines::Salt::kHonoured;
    if (is_fixed) cure = "upgrade the engine, or to ";
    if (!engines::salt_on(engine, path)) {
      cause = engine.text() + " is not known to serve it";
    } else if (is_fixed && (!engine.version || engine.is_assumed)) {
      cause = fmt::format("the version of {} is unknown, and older ones share their caches there",
                          engine.text());
      cure = "upgrade the agent or give it --engine-version, or to ";
    }
  }
  return {
      403, "path_not_allowed",
      fmt::format("This key may not use {}, because {}. Use /v1/chat/completions, or ask the "
                  "operator to {}set `allowSharedCache: true` for this tenant in the keys file.",
                  in_quotes(path), cause, cure)};
}

ApiError frontend_drops_salt(std::optional<engines::EngineVersion> version) {
  return {403, "path_not_allowed",
          fmt::format("This key may not make this request, because Dynamo before {} does not keep "
                      "the caches of tenants apart. Ask the operator to {}, or to set "
                      "`allowSharedCache: true` for this tenant in the keys file.",
                      engines::first_version_with(engines::Behavior::kPassesSalt).text(),
                      version ? "upgrade Dynamo " + version->text()
                              : "state Dynamo's version in `runtimeVersionOverride`")};
}

ApiError sglang_worker_drops_salt() {
  return {
      403, "path_not_allowed",
      fmt::format("This key may not make this request, because dynamo.sglang before {} does not "
                  "keep the caches of tenants apart. Ask the operator to upgrade all its workers, "
                  "or to set `allowSharedCache: true` for this tenant in the keys file.",
                  engines::first_version_with(engines::Behavior::kSglangTakesSalt).text())};
}

ApiError media_not_isolated() {
  return {400, "unsupported_parameter",
          "An engine shares the `uuid` of an image or a sound between tenants, so this key may not "
          "send one. Send the content without it.",
          "uuid"};
}

ApiError background_not_metered() {
  return {400, "unsupported_parameter",
          "This key has a limit on tokens or parallel requests, which a background response would "
          "escape. Send the request without `background`.",
          "background"};
}

ApiError not_ready(std::string_view why) {
  return {.status = 503,
          .code = "gateway_not_ready",
          .message = fmt::format("The gateway is {}. Try again.", why),
          .retry_after = kRetryAfter};
}

ApiError models_not_ready(Startup startup) {
  return {.status = 503,
          .code = "models_not_ready",
          .message = startup == Startup::kFailed
                         ? "An adapter could not be loaded. `dynamod status` names it."
                         : "The engine is starting, or loading its adapters. Try again.",
          .retry_after = kRetryAfter};
}

ApiError unknown_model(std::string_view name, const std::optional<std::string>& suggestion) {
  if (name.empty()) {
    return {400, "model_required",
            "The request names no model, and the gateway does not have exactly one base model. "
            "GET /v1/models lists the models.",
            "model"};
  }
  const std::string hint = suggestion ? fmt::format("Did you mean `{}`? ", *suggestion) : "";
  return {404, "model_not_found",
          fmt::format("The model {} does not exist. {}GET /v1/models lists the models.",
                      in_quotes(name), hint),
          "model"};
}

ApiError unusable_model(const Model& model) {
  if (model.gone_at) {
    return {404, "model_not_found",
            fmt::format("The model {} is not served, because its files were deleted at its source.",
                        in_quotes(model.name)),
            "model"};
  }
  if (model.is_from_folder && !model.failure.empty())
    return unusable_folder(model.name, model.failure, model.failure_message);
  const std::string see = fmt::format("See `{} {}`.",
                                      model.failure.view() == kinds::Reason::kCheckpointRefused
                                          ? "dynamod why"
                                          : "kubectl describe dynamomodel",
                                      model.object.view());
  if (model.failure.empty()) {
    return {404, "model_not_found",
            fmt::format("The model {} is declared, but the operator has not accepted it yet. {}",
                        in_quotes(model.name), see),
            "model"};
  }
  const auto reason = lora::parse_endpoint_reason(model.failure.view());
  const std::string_view cure =
      reason == lora::EndpointReason::kSourceChanged
          ? "Restore its files, or release the new ones with `dynamod set`. "
          : "";
  return {.status = 502,
          .code = model.failure.str(),
          .message = fmt::format("The adapter {} cannot be loaded: {}. {}{}", in_quotes(model.name),
                                 model.failure.view(), cure, see),
          .retry = reason && lora::may_pass(*reason) ? Retry::kByStatus : Retry::kNever};
}

ApiError scaled_to_zero(const Model& model) {
  return {503, "model_scaled_to_zero",
          fmt::format("The model {} is scaled to zero. Load it with `kubectl scale dynamomodel {} "
                      "--replicas 1`, or give it the policy OnDemand.",
                      in_quotes(model.name), model.object.view())};
}

ApiError ambiguous_model(const Model& model, std::string_view other_base) {
  return {.status = 502,
          .code = "ambiguous_model",
          .message = fmt::format(
              "Dynamo's frontend could answer {} with {} or an adapter on it. Give "
              "the DynamoModel {} another modelName, or use one frontend and one gateway "
              "(--base-model) for each base model.",
              in_quotes(model.name),
              other_base.empty() ? "another base model" : "the base model " + in_quotes(other_base),
              model.object.view()),
          .retry = Retry::kNever};
}

ApiError invalid_version(std::string_view value) {
  const bool is_text = find_invalid_utf8(value) == std::string_view::npos;
  return {400, "invalid_version",
          fmt::format("The header {} is {}. Send `stable` or `canary`, or leave it out.",
                      placement::kVersionHeader, is_text ? in_quotes(value) : "not UTF-8")};
}

ApiError no_canary(const Model& model) {
  return canary_impossible(
      model.name,
      fmt::format("none is set, or it is not ready (see `kubectl describe dynamomodel {}`)",
                  model.object.view()));
}

ApiError canary_impossible(std::string_view name, std::string_view cause) {
  return {404, "canary_not_found",
          fmt::format("The model {} has no canary: {}. Send the request without the header {}.",
                      in_quotes(name), cause, placement::kVersionHeader)};
}

ApiError hold_ended(std::string_view name, Duration limit, std::string_view cause) {
  return {
      .status = 503,
      .code = "model_not_ready",
      .message = fmt::format("No worker could serve {} within {:g} s: {}. Try again.",
                             in_quotes(name), to_seconds(limit),
                             cause.empty() ? "none is ready that holds it or can load it" : cause),
      .retry_after = kRetryAfter};
}

ApiError unknown_to_frontend(std::string_view name) {
  return {
      .status = 503,
      .code = "model_not_ready",
      .message = fmt::format(
          "The adapter {} is loaded, but Dynamo's frontend does not know it. Try again; if this "
          "lasts, check that the frontend has DYN_LORA_ENABLED=true and belongs to these workers.",
          in_quotes(name)),
      .retry_after = kRetryAfter};
}

ApiError too_many_held() {
  return {.status = 429,
          .code = "queue_full",
          .message = "Too many requests are waiting for a worker. Try again later.",
          .retry_after = kRetryAfter};
}

ApiError turn_timed_out(Duration limit) {
  return {504, "worker_timeout",
          fmt::format("The request waited behind others for {:g} s. Send fewer at a time, add "
                      "workers, or raise the gateway's --answer-limit.",
                      to_seconds(limit))};
}

ApiError cannot_resend(std::string_view cause) {
  return {
      .status = 503,
      .code = "worker_failed",
      .message = fmt::format("The request was not answered: {}. The gateway is short of memory, "
                             "and has not kept it for another worker. Send it again.",
                             cause),
      .retry_after = kRetryAfter};
}

ApiError version_replaced(std::string_view name) {
  return {503, "version_replaced",
          fmt::format("The model `{}` was updated while the request waited. Send it again.", name)};
}

ApiError upstream_failed(std::string_view cause) {
  return {502, "worker_failed",
          fmt::format("The request failed several times before its answer began: {}.", cause)};
}

ApiError gateway_denied(std::string_view cause) {
  return {.status = 503,
          .code = "worker_denied",
          .message = fmt::format("The request is not at fault: {}. See the gateway's log.", cause),
          .retry_after = kDeniedRetryAfter};
}

ApiError engines_died(std::string_view cause) {
  return {502, "worker_failed",
          fmt::format("An engine dropped this request or stalled on it twice, so it is not sent "
                      "again: {}. See the engine's log.",
                      cause)};
}

ApiError upstream_timed_out(std::string_view peer, Duration limit) {
  return {504, "worker_timeout",
          fmt::format("Nothing came from {} for {:g} s. Raise the gateway's --answer-limit; in a "
                      "stream it applies to each pause.",
                      peer, to_seconds(limit))};
}

ApiError stream_broken() {
  return {502, "worker_failed", "The worker failed during the answer, which is incomplete."};
}

ApiError stream_cut() {
  return {503, "gateway_stopped", "The gateway stopped during the answer, which is incomplete."};
}

}  // namespace dynamod::gateway
