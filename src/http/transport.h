// The door to HTTP peers. A request is sent at most once: nothing here retries.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/system/clock.h"
#include "base/text/url.h"
#include "http/message.h"

namespace dynamod::http {

// Follows a call until its response. A transport may report neither. It must not end the call.
class SendObserver {
 public:
  virtual ~SendObserver() = default;
  // The whole request has been written, and its body is not read again.
  virtual void on_sent() = 0;

  virtual void on_interim(const Headers& /*headers*/) {}
};

struct SendOptions {
  // The whole exchange, body included; a streaming answer (a watch) sets none and limits the wait
  // for its head alone.
  std::optional<Duration> deadline = std::nullopt;
  Duration connect_limit = std::chrono::seconds(5);
  std::optional<Duration> head_limit = std::nullopt;  // until the response's head is there
  std::size_t response_bytes_max =
      std::size_t{64} << 20;  // kTooLarge from the body beyond it; SIZE_MAX for watches
  // Asked when the request is about to leave, which may be long after send(): it waits for its turn
  // and its connection. False: nothing is sent, and the call ends with kCancelled.
  std::function<bool()> still_wanted = {};
  // Asked for each resolved IP address of the peer, before a connection to it is made or reused.
  // If none is permitted, nothing is sent, and the call ends with kForbidden.
  std::function<bool(std::string_view address)> permits_address = {};
  SendObserver* observer = nullptr;  // it outlives send()
};

// `peer` says where; `request.target` says what (peer.target is not used).
//
// Errors of send() and of the response's body:
//   kUnavailable     nothing was sent (refused, unresolved, no route, TLS failed)
//   kMayHaveArrived  the connection broke after something was sent
//   kConnectTimeout  a limit passed before there was a connection; nothing was sent
//   kTimeout         a limit passed after that; the request may have arrived
//   kTooLarge        the answer is larger than allowed
// Redirects are answers like any other, never followed.
class Transport {
 public:
  virtual ~Transport() = default;
  // Returns when the head of the answer is there. The Transport outlives the call and the
  // response's body.
  [[nodiscard]] virtual Async<Response> send(Url peer, Request request, SendOptions options) = 0;
};

}  // namespace dynamod::http
