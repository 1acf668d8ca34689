#include "gateway/frontend/frontend_body.h"

#include "protocol/engines/dynamo_runtime.h"

namespace dynamod::gateway {
namespace {

// Dynamo's frontend takes the salt of a prompt in `nvext`, and one that is too old drops it there.
// That one refuses a salt at the top of a chat or a completion, so those need no known version.
std::expected<void, ApiError> salt_for_frontend(const Exchange& exchange,
                                                std::optional<engines::EngineVersion> version,
                                                inference::BodyEdit& edit) {
  edit.frontend_salt = edit.cache_salt;
  if (!exchange.needs_salt()) {
    edit.cache_salt.clear();
    return {};
  }
  const bool is_safe = version ? *version >= first_version_with(engines::Behavior::kPassesSalt)
                               : exchange.route->operation != inference::Operation::kResponses;
  if (is_safe) return {};
  return std::unexpected(frontend_drops_salt(version));
}

}  // namespace

std::expected<void, ApiError> edit_for_frontend(Exchange& exchange,
                                                const inference::RequestFacts& facts,
                                                std::optional<engines::EngineVersion> version,
                                                inference::BodyEdit& edit) {
  using enum inference::Operation;
  if (!facts.model && exchange.route->format == inference::BodyFormat::kJson)
    edit.model = exchange.target.name();
  const inference::Operation operation = exchange.route->operation;
  if (operation != kChat && operation != kCompletions && operation != kResponses) return {};
  edit.asks_for_workers = exchange.asks_for_workers =
      exchange.target.model &&
      engines::dynamo_lacks(version, engines::Behavior::kRefusesUnknownNames) &&
      !engines::dynamo_lacks(version, engines::Behavior::kRoutesToHolders);
  if (!exchange.is_isolated()) return {};
  return salt_for_frontend(exchange, version, edit);
}

std::optional<inference::BodyField> find_model_field(const Exchange& exchange,
                                                     const inference::RequestFacts& facts,
                                                     const inference::BodyEdit& edit) {
  if (edit.model.empty()) return facts.model;
  const std::size_t size = inference::encode_model(*exchange.route, edit.model).size();
  return inference::BodyField{edit.model, exchange.body.size() - 1 - size, size};
}

}  // namespace dynamod::gateway
