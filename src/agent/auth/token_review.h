// Asks the API server about tokens whose key the agent cannot get. Callers are not authenticated
// yet, so they can cause only one review at a time, and a pause follows each one that fails.
//
// Each new token then needs the API server, and a flood of forged tokens can delay a real one.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "agent/auth/identity.h"
#include "base/async_mutex.h"
#include "base/context.h"

namespace dynamod::agent {

inline constexpr std::string_view kTokenReviewPath = "/apis/authentication.k8s.io/v1/tokenreviews";
// After the API server has rejected a token.
inline constexpr Duration kRejectedReviewPause = std::chrono::milliseconds(200);
// After it has not answered, or has forbidden the review.
inline constexpr Duration kFailedReviewPause = std::chrono::seconds(5);

class TokenReviewer {
 public:
  // Posts a TokenReview to kTokenReviewPath, with a deadline, and returns the answer.
  using Post = std::function<Async<json::value>(std::string body)>;

  TokenReviewer(Context context, Post post)
      : context_(std::move(context)), post_(std::move(post)) {}

  // Waits a limited time until no review is running.
  Task<> wait_for_turn();
  // Returns nothing if the token is not confirmed, and without a request if its claims would be
  // refused anyway, another review is running or a pause lasts.
  [[nodiscard]] Task<std::optional<Identity>> review(std::string token, TrustedAccounts accounts);

  // Whether a review has confirmed a token, and none has failed since.
  [[nodiscard]] bool is_working() const { return is_working_; }

 private:
  Async<> wait_until_idle();
  void note_failure(const Error& error);

  Context context_;
  Post post_;
  bool is_working_ = false;
  std::string logged_error_;
  SteadyTime paused_until_{};
  AsyncMutex reviewing_;
};

}  // namespace dynamod::agent
