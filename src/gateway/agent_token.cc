// The gateway does not parse its token: only agents verify it.
#include "gateway/agent_token.h"

#include <algorithm>

#include "base/text/ascii.h"
#include "protocol/placement/agent_token.h"

namespace dynamod::gateway {

Result<> AgentToken::replace(std::string_view text) {
  const std::string_view token = trimmed(text);
  if (token.empty() || !std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; })) {
    return fail(Error::Kind::kInvalid, "the file must contain one ServiceAccount token");
  }
  const MutexLock lock(mutex_);
  token_ = token;
  ++generation_;
  return {};
}

void AgentToken::add_to(http::Headers& headers) const {
  if (generation_ == 0) return;
  const MutexLock lock(mutex_);
  headers.add(std::string(placement::kTokenHeader), token_);
}

Result<> check_admitted(const http::Response& response) {
  if (response.status < 400) return {};
  const auto cause = response.headers.find(placement::kDeniedHeader);
  if (!cause) return {};
  return fail(Error::Kind::kUnauthorized, std::string(*cause));
}

}  // namespace dynamod::gateway
