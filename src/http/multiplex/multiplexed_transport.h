// Sends the requests for a peer over one HTTP/2 connection, so that the events of many streams
// share their system calls. It learns from an HTTP/1.1 answer that a peer speaks HTTP/2, and
// connects in the background. No request waits for that: without a ready connection, it goes by
// HTTP/1.1.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "http/client/dialer.h"
#include "http/multiplex/session.h"

namespace dynamod::http {

// Large or unusual requests always go by HTTP/1.1. The errors are the same as PooledTransport's.
// Only one thread may use it. Call stop() before destroying it.
class MultiplexedTransport final : public Transport {
 public:
  // The references outlive it. `silence_limit` is that of PoolOptions.
  MultiplexedTransport(const Executor& executor, Clock& clock, Dialer& dialer, Transport& http1,
                       std::optional<Duration> silence_limit);

  [[nodiscard]] Async<Response> send(Url peer, Request request, SendOptions options) override;

  // Closes the HTTP/2 connections, whose calls fail.
  Task<> stop();

 private:
  struct Peer {
    std::shared_ptr<Http2Session> session;  // null while it connects, and during a pause
    std::shared_ptr<Interruption> wait = std::make_shared<Interruption>();
  };

  Async<Response> send_plain(Url peer, Request request, SendOptions options, std::string address);
  Async<Response> send_stream(std::shared_ptr<Http2Session> session, Request request,
                              SendOptions options, std::string address);
  Async<> keep_connection(Url peer, std::string address);
  Async<> pause();

  Executor executor_;
  Clock& clock_;
  Dialer& dialer_;
  Transport& http1_;
  std::optional<Duration> silence_limit_;
  // An address has an entry while keep_connection() runs for it.
  std::map<std::string, Peer> peers_;
  bool is_stopping_ = false;
  TaskGroup tasks_;
};

}  // namespace dynamod::http
