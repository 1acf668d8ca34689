// The door to other processes of this machine that listen on a unix socket.
#pragma once

#include <memory>
#include <string>

#include "base/stream.h"

namespace dynamod::base {

class LocalSockets {
 public:
  virtual ~LocalSockets() = default;
  // Never waits. The path may be of any length. Errors: kNotFound, kUnavailable (nobody listens).
  [[nodiscard]] virtual Result<std::unique_ptr<Stream>> connect(const std::string& path) = 0;
};

[[nodiscard]] std::unique_ptr<LocalSockets> make_local_sockets(Executor executor);

}  // namespace dynamod::base
