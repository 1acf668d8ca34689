// The first handler of an agent with --agent-auth. It decides from a request's head, so the body of
// a refused request is never read, and it removes the token before it passes a request on.
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <string>

#include "agent/auth/cluster_keys.h"
#include "agent/auth/identity.h"
#include "agent/auth/token_review.h"
#include "base/lru_map.h"
#include "http/handler.h"

namespace dynamod::agent {

// Each gateway replica and the operator have one or two. Only trusted accounts' tokens are cached.
inline constexpr std::size_t kCachedTokensMax = 1024;
// Between two log lines about refusals of one cause.
inline constexpr Duration kDenialLogPause = std::chrono::seconds(30);

struct GuardOptions {
  TrustedAccounts accounts;
  DirectInference direct = DirectInference::kGatewayOnly;
};

class Guard final : public http::Handler {
 public:
  // `keys`, `reviewer` and `next` outlive the guard, and the guard outlives its responses.
  Guard(Context context, ClusterKeys& keys, TokenReviewer& reviewer, http::Handler& next,
        GuardOptions options);

  // A refusal has placement::kDeniedHeader and the body of a failed load. A holdings stream ends
  // with an error when its token is no longer valid; other answers are not cut off.
  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  class Stream;

  using Verified = std::expected<Identity, Denial>;

  Verified verify(const std::string& token);
  Task<Verified> verify_unknown_key(std::string token);
  Async<http::Response> handle_with_token(http::Request request, Route route, std::string token);
  http::Response refuse(const Denial& denial, const http::Request& request);

  Context context_;
  ClusterKeys& keys_;
  TokenReviewer& reviewer_;
  http::Handler& next_;
  GuardOptions options_;
  LruMap<std::string, Identity> cached_{kCachedTokensMax};  // The key is the token's SHA-256.
  std::string last_token_;  // most requests repeat it, and need no hash
  std::string last_digest_;
  std::uint64_t cached_generation_ = 0;  // The cache is valid for this generation of the keys.
  std::array<SteadyTime, Denial::kWords.size()> quiet_until_ = {};
};

[[nodiscard]] http::Response denial_response(const Denial& denial);

}  // namespace dynamod::agent
