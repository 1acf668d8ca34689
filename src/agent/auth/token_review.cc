// A review replaces only the signature check. The claims are judged as those of any other token.
#include "agent/auth/token_review.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/document/json_fields.h"
#include "base/with_timeout.h"
#include "protocol/jwt/token.h"
#include "protocol/placement/agent_token.h"

namespace dynamod::agent {

namespace {

constexpr Duration kReviewTurnLimit = std::chrono::seconds(1);

std::string review_request(const std::string& token, const std::string& audience) {
  json::object request{{"apiVersion", "authentication.k8s.io/v1"}, {"kind", "TokenReview"}};
  json::object& spec = make_object(request, "spec");
  spec["token"] = token;
  make_array(spec, "audiences").emplace_back(audience);
  return encode_json(request);
}

// An authenticator that ignores audiences, such as a webhook, does not return ours.
bool review_confirms(const json::value& answer, std::string_view subject,
                     const std::string& audience) {
  if (!answer.is_object()) return false;
  const json::object& status = object_in(answer.get_object(), "status");
  return true_in(status, "authenticated") && text_at(status, "user.username") == subject &&
         std::ranges::count(texts_in(status, "audiences"), audience) > 0;
}

}  // namespace

Task<> TokenReviewer::wait_for_turn() {
  if (!reviewing_.is_locked()) co_return;
  (void)co_await with_timeout(context_.clock, kReviewTurnLimit, "a review", wait_until_idle());
}

Async<> TokenReviewer::wait_until_idle() {
  while (reviewing_.is_locked()) co_await reviewing_.wait_for_holder();
  co_return Result<>();
}

Task<std::optional<Identity>> TokenReviewer::review(std::string token, TrustedAccounts accounts) {
  const AsyncMutex::Lock lock = reviewing_.try_lock();
  if (!lock || context_.clock.now() < paused_until_) co_return std::nullopt;
  const auto claims = jwt::decode_part(jwt::split(token).value_or(jwt::Parts()).payload);
  if (!claims) co_return std::nullopt;
  const auto identity = identify_claims(claims->get_object(), accounts, context_.clock.wall());
  if (!identity) co_return std::nullopt;
  const std::string audience = identity->caller == Caller::kPeer
                                   ? std::string(placement::kPeerAudience)
                                   : placement::agent_audience(accounts.name_space);
  // The pause also follows a review whose caller has disconnected.
  auto pause = kRejectedReviewPause;
  const std::shared_ptr<void> turn(
      nullptr, [this, &pause](void* /*unused*/) { paused_until_ = context_.clock.now() + pause; });
  const Result<json::value> answer = co_await post_(review_request(token, audience));
  if (!answer) {
    pause = kFailedReviewPause;
    note_failure(answer.error());
    co_return std::nullopt;
  }
  if (!review_confirms(*answer, string_at(*claims, "sub"), audience)) co_return std::nullopt;
  pause = Duration::zero();
  logged_error_.clear();
  if (!std::exchange(is_working_, true)) context_.log.info("Verifying tokens with TokenReviews");
  co_return *identity;
}

void TokenReviewer::note_failure(const Error& error) {
  is_working_ = false;
  if (std::exchange(logged_error_, error.message) == error.message) return;
  context_.log.warning(
      "Cannot review a token whose key is unknown; the chart's value tokenReview permits it",
      {{"error", error.message}});
}

}  // namespace dynamod::agent
