// The API keys that clients must present. Safe to use from any thread.
#pragma once

#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>

#include "base/result.h"
#include "http/message.h"

namespace dynamod::gateway {

class ClientKeys {
 public:
  // One key on each line; empty lines and lines that start with '#' are skipped. Returns the number
  // of keys. With none, every request is refused. Error kInvalid, which names the line but not its
  // text, leaves the previous keys.
  [[nodiscard]] Result<std::size_t> replace(std::string_view text);

  // True before the first replace(). After it, one of `Authorization: Bearer` and `x-api-key` must
  // have a key. Only SHA-256 digests are compared, so the time reveals nothing about a key.
  [[nodiscard]] bool admits(const http::Headers& headers) const;

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const std::set<std::string>> digests_;
};

}  // namespace dynamod::gateway
