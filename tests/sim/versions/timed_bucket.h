// The S3 bucket `loras` in memory. Its listings say when each file was written, in virtual time.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "adapter/sources/web_fixture.h"
#include "base/async.h"
#include "base/system/clock.h"
#include "http/message.h"
#include "http/transport.h"
#include "sim/gateway/environment.h"

namespace dynamod::sim {

class TimedBucket final : public http::Transport {
 public:
  // `environment` outlives the bucket.
  explicit TimedBucket(Environment& environment)
      : environment_(environment), web_(environment.loop) {}

  // Empty `content` removes the file.
  void write(const std::string& key, std::string content);

  Async<http::Response> send(Url peer, http::Request request, http::SendOptions options) override;

  bool is_down = false;

 private:
  [[nodiscard]] std::string list(std::string_view query) const;

  Environment& environment_;
  adapter::ScriptedWeb web_;
  std::map<std::string, WallTime> written_;  // by key
};

}  // namespace dynamod::sim
