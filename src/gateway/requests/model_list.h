// GET /v1/models and /v1/models/{id}, in OpenAI's shape with vLLM's `parent` and `max_model_len`.
#pragma once

#include "gateway/router.h"
#include "gateway/tenants/client_keys.h"
#include "http/message.h"

namespace dynamod::gateway {

// Base models, then adapters by name. The body reads the catalogue in pages, so it is never in
// memory at once. `router` outlives the response. A tenant, if there is one, sees only the models
// that it may use, also as `parent`.
[[nodiscard]] http::Response list_models(const Router& router, TenantPtr tenant);

[[nodiscard]] http::Response describe_model(const Target& target, const Tenant* tenant);

}  // namespace dynamod::gateway
