// The Transport of the request path: plain HTTP/1.1 over a Dialer, with a keep-alive pool for each
// peer. It has no TLS and no proxy support; control calls use the libcurl transport.
#pragma once

#include <list>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/task_group.h"
#include "http/client/dialer.h"
#include "http/pool/read_gatherer.h"
#include "http/transport.h"

namespace dynamod::http {

class PooledConnection;

struct PoolOptions {
  // Below uvicorn's keep-alive of 5 s, so that no request meets a connection that is being closed.
  Duration idle_limit = std::chrono::seconds(4);
  // More than the requests that an engine runs at once. Connections in use are not limited.
  std::size_t idle_per_peer_max = 1024;
  // How long Body::next() of a response waits for a byte before it fails with kTimeout.
  std::optional<Duration> silence_limit = std::nullopt;
  bool gathers_reads = false;  // It applies to streamed answers; see read_gatherer.h.
  // An address may be a Service, whose pod keeps its connections open while it starts or stops. A
  // 404 or 503 then closes its connection, and a 503 the idle ones too, so that the next request
  // can reach another pod.
  bool leaves_unready_peers = false;
};

// Follows the contract of Transport, and:
// - Host is added if it is missing. Content-Length, Transfer-Encoding, Connection, Keep-Alive and
//   Expect are the transport's. A body without size() is sent with the length in the request's
//   Content-Length header, or else in chunks.
// - kInvalid: a scheme other than http, a line break in the head, or a body of another length than
//   declared. An error of the request's body is returned as it is.
// - A response may arrive before the request's body is sent; the rest is then dropped. The
//   request's body is not used after send() has returned.
// - The response's body is never null and returns bytes as they arrive. A truncated body ends with
//   kMayHaveArrived, after the bytes that did arrive.
// - kUnavailable also if the peer closed a kept connection before the request reached it.
// - Cancelling send(), or destroying the body before its end, closes the connection.
//
// One thread uses it. Call stop() before destroying it.
class PooledTransport final : public Transport {
 public:
  // `clock` and `dialer` outlive the transport. For host names, see resolving_dialer.h.
  PooledTransport(Executor executor, Clock& clock, Dialer& dialer, PoolOptions options = {});
  ~PooledTransport() override;

  [[nodiscard]] Async<Response> send(Url peer, Request request, SendOptions options) override;

  // Closes all connections. Running calls fail, and later ones return kUnavailable.
  Task<> stop();

  // Open connections, idle or in use.
  [[nodiscard]] std::size_t connections() const { return connections_.size(); }

 private:
  class Exchange;
  using Connection = std::shared_ptr<PooledConnection>;

  [[nodiscard]] Connection take_idle(const std::string& address);
  void release(Connection connection);
  Async<Connection> connect(Url peer, Duration limit);
  Async<> run(std::list<Connection>::iterator entry);

  Executor executor_;
  Clock& clock_;
  Dialer& dialer_;
  PoolOptions options_;
  ReadGatherer gatherer_{clock_};
  std::list<Connection> connections_;
  // The key is the address. The newest connection is last.
  std::unordered_map<std::string, std::vector<Connection>> idle_;
  bool stopping_ = false;
  TaskGroup tasks_;
};

}  // namespace dynamod::http
