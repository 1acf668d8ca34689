#include "gateway/requests/stored_responses.h"

#include <utility>

#include "gateway/tenants/isolation.h"
#include "protocol/inference/response_id.h"

namespace dynamod::gateway {

namespace {

// Checks a named tenant's seal, and returns the ID as the agent knows it.
std::expected<std::string_view, ApiError> unseal(const Router& router, const Exchange& exchange,
                                                 std::string_view id) {
  if (!exchange.is_isolated()) return id;
  const WorkerPtr worker = router.find_response_tag(inference::response_tag_of(without_seal(id)));
  if (worker && has_valid_seal(id, {exchange.tenant->identity, worker->pod.uid}))
    return without_seal(id);
  return std::unexpected(unknown_response(id));
}

}  // namespace

std::expected<void, ApiError> find_stored_response(const Router& router, Exchange& exchange) {
  const std::string given(inference::response_id_in(exchange.request.path()));
  TRY(const std::string_view id, unseal(router, exchange, given));
  const std::string_view tag = inference::response_tag_of(id);
  if (tag.empty()) {
    exchange.target = router.find("").value_or(Target());
  } else if (const WorkerPtr worker = router.find_response_tag(tag)) {
    exchange.target = {nullptr, router.find_base(worker->pod.base)};
  }
  // Stopped workers have lost their responses.
  if (!exchange.target.base || exchange.target.base->demand().idle_state == kinds::IdleState::kIdle)
    return std::unexpected(unknown_response(given));
  exchange.response_tag = tag;
  exchange.request.target.replace(inference::kStoredResponsePrefix.size(), given.size(), id);
  return {};
}

std::expected<std::string, ApiError> find_previous_response(const Router& router,
                                                            Exchange& exchange,
                                                            const inference::RequestFacts& facts) {
  if (!facts.names_response) return "";
  const std::string_view given =
      facts.previous_response ? std::string_view(facts.previous_response->name) : "";
  TRY(const std::string_view id, unseal(router, exchange, given));
  exchange.response_tag = inference::response_tag_of(id);
  return std::string(exchange.is_isolated() ? id : "");
}

std::optional<inference::ModelRewriter> make_sealer(const Exchange& exchange, const Worker* worker,
                                                    inference::AnswerFormat format) {
  using enum inference::Operation;
  const inference::Operation operation = exchange.route->operation;
  const bool has_response =
      operation == kResponses || operation == kRetrieveResponse || operation == kCancelResponse;
  if (!has_response || !exchange.is_isolated() || worker == nullptr) return std::nullopt;
  auto seal = [owner = ResponseOwner{exchange.tenant->identity, worker->pod.uid}](
                  inference::ResponseMember member, std::string_view value) {
    const bool is_id = member != inference::ResponseMember::kModel && !value.empty();
    return is_id ? seal_response_id(value, owner) : std::string(value);
  };
  return inference::ModelRewriter(std::move(seal), format);
}

}  // namespace dynamod::gateway
