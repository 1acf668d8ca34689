// Serves the requests of one HTTP/2 connection with a Handler, as ServerConnection does for
// HTTP/1.1. A handler is cancelled when its stream is reset.
#pragma once

#include <memory>
#include <string>

#include "http/multiplex/session.h"
#include "http/server/server.h"

namespace dynamod::http {

class MultiplexedServer {
 public:
  // The references must outlive the server.
  MultiplexedServer(const Executor& executor, Clock& clock, Handler& handler,
                    const ServerOptions& options, Stream& connection);

  // Serves requests until the connection ends, and then stops their handlers. These three methods
  // have the contracts of their namesakes in Http2Session.
  Task<> run(std::string received);

  void drain() { session_->drain(); }

  void close() { session_->close(); }

 private:
  void begin(Http2StreamPtr stream);
  Async<> serve(Http2StreamPtr stream, std::shared_ptr<Interruption> work);
  Async<> answer(Http2StreamPtr stream);

  Handler& handler_;
  const ServerOptions& options_;
  std::string peer_;
  std::shared_ptr<Http2Session> session_;
  TaskGroup requests_;
};

}  // namespace dynamod::http
