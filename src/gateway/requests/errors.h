// The errors that a gateway makes itself. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/catalogue/model.h"
#include "protocol/engines/salt_gaps.h"
#include "protocol/inference/api_error.h"

namespace dynamod::gateway {

using inference::ApiError;

// Builds a response like inference::error_response(). A failed load has the header of an agent's
// refusal, so that both are counted alike.
[[nodiscard]] http::Response respond(inference::Api api, const ApiError& error);

// Puts a client's text in backticks for a message, and cuts it after 256 bytes.
[[nodiscard]] std::string in_quotes(std::string_view text);

[[nodiscard]] ApiError unauthorized();
[[nodiscard]] ApiError origin_not_allowed(std::string_view origin);
[[nodiscard]] ApiError unknown_response(std::string_view id);
// The worker that stores the previous response cannot serve the model `name`.
[[nodiscard]] ApiError stranded_response(std::string_view name);
[[nodiscard]] ApiError unknown_path(std::string_view path);
[[nodiscard]] ApiError wrong_method(std::string_view path, std::string_view allowed);
[[nodiscard]] ApiError path_names_caches(std::string_view path);
[[nodiscard]] ApiError path_not_isolated(std::string_view path,
                                         const engines::ServingEngine& engine,
                                         engines::SaltGap gap = engines::SaltGap::kNone);
[[nodiscard]] ApiError sglang_worker_drops_salt();
[[nodiscard]] ApiError frontend_drops_salt(std::optional<engines::EngineVersion> version);
[[nodiscard]] ApiError media_not_isolated();
[[nodiscard]] ApiError background_not_metered();
[[nodiscard]] ApiError not_ready(std::string_view why);
// It names no model, because /health needs no key.
[[nodiscard]] ApiError models_not_ready(Startup startup);

// `name` is "" if the request names no model.
[[nodiscard]] ApiError unknown_model(std::string_view name,
                                     const std::optional<std::string>& suggestion);
// Returns a 502 with the model's failure or, if it has none, a 404 that says it is not accepted
// yet.
[[nodiscard]] ApiError unusable_model(const Model& model);
[[nodiscard]] ApiError scaled_to_zero(const Model& model);
// In front of Dynamo, for an adapter whose name also leads to `other_base`, which is "" if the
// client must not learn of it.
[[nodiscard]] ApiError ambiguous_model(const Model& model, std::string_view other_base);

[[nodiscard]] ApiError invalid_version(std::string_view value);
// These return a 404 for a request whose version header demands a canary that cannot serve it.
[[nodiscard]] ApiError no_canary(const Model& model);
[[nodiscard]] ApiError canary_impossible(std::string_view name, std::string_view cause);

// Returns a 503 for a request that no worker could serve within `limit`. `cause` is that of the
// last attempt, or "".
[[nodiscard]] ApiError hold_ended(std::string_view name, Duration limit, std::string_view cause);
[[nodiscard]] ApiError unknown_to_frontend(std::string_view name);
[[nodiscard]] ApiError too_many_held();
[[nodiscard]] ApiError turn_timed_out(Duration limit);
// Returns a 503 for a request that cannot be retried, because its body was freed to save memory.
[[nodiscard]] ApiError cannot_resend(std::string_view cause);
// Returns a 503 for a stream whose early head named another version than the one that answered.
[[nodiscard]] ApiError version_replaced(std::string_view name);
[[nodiscard]] ApiError upstream_failed(std::string_view cause);
[[nodiscard]] ApiError gateway_denied(std::string_view cause);
[[nodiscard]] ApiError engines_died(std::string_view cause);
[[nodiscard]] ApiError upstream_timed_out(std::string_view peer, Duration limit);
[[nodiscard]] ApiError stream_broken();
[[nodiscard]] ApiError stream_cut();

}  // namespace dynamod::gateway
