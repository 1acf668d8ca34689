// The token that a gateway presents to agents. Safe to use from any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/mutex.h"
#include "base/result.h"
#include "http/message.h"

namespace dynamod::gateway {

class AgentToken {
 public:
  // `text` is the content of the token's file. Error kInvalid, which does not quote it, leaves the
  // previous token.
  [[nodiscard]] Result<> replace(std::string_view text);

  // Adds nothing before the first replace().
  void add_to(http::Headers& headers) const;

  // Changes with each replace().
  [[nodiscard]] std::uint64_t generation() const { return generation_; }

 private:
  mutable Mutex mutex_;
  std::string token_ DYN_GUARDED_BY(mutex_);
  std::atomic<std::uint64_t> generation_ = 0;
};

// Error kUnauthorized, with the agent's word for the cause, if the agent has refused the gateway.
[[nodiscard]] Result<> check_admitted(const http::Response& response);

}  // namespace dynamod::gateway
