// A token's life is counted on the steady clock from before its request, so the operator's wall
// clock need not be right. When that clock jumps, as after a sleep, all tokens are dropped.
#include "controllers/operator/agent_tokens.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/with_timeout.h"
#include "protocol/placement/agent_token.h"

namespace dynamod::cli {

AgentTokens::AgentTokens(Clock& clock, client::KubeClient& client, kube::ObjectKey account)
    : clock_(clock), client_(client), account_(std::move(account)) {}

Async<std::string> AgentTokens::get(std::string name_space) {
  if (account_.name.empty()) {
    co_return fail(Error::Kind::kUnauthorized,
                   "the agent requires a token: start the operator with --service-account");
  }
  if (jumps_.take()) entries_.clear();
  if (!entries_.contains(name_space)) entries_[name_space] = std::make_shared<Entry>();
  const std::shared_ptr<Entry> entry = entries_[name_space];
  while (entry->requesting.is_locked() && clock_.now() >= entry->usable_until) {
    co_await entry->requesting.wait_for_holder();
  }
  if (!entry->requesting.is_locked() && clock_.now() >= entry->renew_at) {
    co_await renew(std::move(name_space), entry);
  }
  if (clock_.now() < entry->usable_until) co_return entry->token;
  co_return std::unexpected(entry->failure);
}

void AgentTokens::note_refusal(const std::string& name_space) {
  const auto found = entries_.find(name_space);
  if (found == entries_.end()) return;
  Entry& entry = *found->second;
  entry.renew_at = std::min(entry.renew_at, entry.requested_at + kTokenRequestPause);
}

void AgentTokens::forget_expired() {
  std::erase_if(entries_, [now = clock_.now()](const auto& item) {
    const Entry& entry = *item.second;
    return !entry.requesting.is_locked() && now >= std::max(entry.usable_until, entry.renew_at);
  });
}

Task<> AgentTokens::renew(std::string name_space, std::shared_ptr<Entry> entry) {
  const AsyncMutex::Lock lock = co_await entry->requesting.lock();
  const SteadyTime started = clock_.now();
  Result<std::string> token = co_await with_timeout(clock_, kTokenRequestLimit, "TokenRequest",
                                                    request(std::move(name_space)));
  entry->requested_at = clock_.now();
  if (token) {
    entry->token = *std::move(token);
    entry->renew_at = started + kAgentTokenLifetime / 2;
    entry->usable_until = started + kAgentTokenLifetime;
    co_return;
  }
  entry->renew_at = clock_.now() + kTokenRequestPause;
  entry->failure = std::move(token).error().within(
      fmt::format("the agent requires a token, and the operator cannot get one; it needs `create` "
                  "on serviceaccounts/token for its ServiceAccount {}",
                  account_.text()));
}

Async<std::string> AgentTokens::request(std::string name_space) {
  const json::object spec{
      {"audiences", json::array(1, json::string(placement::agent_audience(name_space)))},
      {"expirationSeconds", std::chrono::floor<std::chrono::seconds>(kAgentTokenLifetime).count()}};
  const json::object body{
      {"apiVersion", "authentication.k8s.io/v1"}, {"kind", "TokenRequest"}, {"spec", spec}};
  const client::RawCall call{
      .method = "POST",
      .target = fmt::format("/api/v1/namespaces/{}/serviceaccounts/{}/token",
                            percent_encode(account_.ns), percent_encode(account_.name)),
      .body = encode_json(body)};
  CO_TRY(const json::value answer, co_await client_.call(call));
  std::string token = string_at(answer, "status.token");
  if (token.empty()) co_return fail(Error::Kind::kInternal, "the answer has no token");
  co_return token;
}

}  // namespace dynamod::cli
