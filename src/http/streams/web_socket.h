// WebSocket (RFC 6455) without extensions: frames without any I/O, and a connection that speaks
// them over a Stream.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "http/message.h"
#include "http/streams/serial_writer.h"

namespace dynamod::http {

// As Kubernetes allows; the Python client sends all of a stdin in one message.
inline constexpr std::size_t kWebSocketMessageBytesMax = std::size_t{32} << 20;
inline constexpr std::uint16_t kWebSocketNormalClosure = 1000;

struct WebSocketMessage {
  enum class Kind : std::uint8_t {
    kContinuation = 0,  // never given out
    kText = 1,
    kBinary = 2,
    kClose = 8,
    kPing = 9,
    kPong = 10
  };

  Kind kind = Kind::kBinary;
  std::string bytes = {};
};

// Which side of a connection this program is: clients mask what they send.
enum class WebSocketSide : std::uint8_t { kServer, kClient };

class WebSocketParser {
 public:
  explicit WebSocketParser(WebSocketSide side, std::size_t bytes_max = kWebSocketMessageBytesMax)
      : side_(side), bytes_max_(bytes_max) {}

  void put(std::string_view bytes) { input_ += bytes; }

  // The next whole message; nothing until more is put. Errors are final: kBadRequest, kTooLarge.
  [[nodiscard]] Result<std::optional<WebSocketMessage>> next();

 private:
  struct Frame;
  [[nodiscard]] Result<std::optional<Frame>> next_frame();

  WebSocketSide side_;
  std::size_t bytes_max_;
  std::string input_;
  std::optional<WebSocketMessage> begun_;  // its further frames are to come
};

// One message as one frame; a client gives its mask, which may be any number.
[[nodiscard]] std::string web_socket_frame(WebSocketMessage::Kind kind, std::string_view bytes,
                                           std::optional<std::uint32_t> mask = std::nullopt);

// A WebSocket connection. One coroutine reads, any number write.
class WebSocket {
 public:
  WebSocket(const Executor& executor, std::unique_ptr<Stream> stream,
            WebSocketSide side = WebSocketSide::kServer);

  // The next text or binary message; nothing when the peer has closed. Answers pings.
  [[nodiscard]] Async<std::optional<WebSocketMessage>> read();
  [[nodiscard]] Async<> write(WebSocketMessage::Kind kind, std::string bytes);
  // Says goodbye; what the peer still sends may be read until it closes.
  [[nodiscard]] Async<> close(std::uint16_t code, std::string reason);

  void abort() { stream_->close(); }

  [[nodiscard]] std::string peer() const { return stream_->peer(); }

 private:
  std::unique_ptr<Stream> stream_;
  WebSocketSide side_;
  WebSocketParser parser_;
  SerialWriter writer_;
};

[[nodiscard]] bool asks_for_web_socket(const Headers& headers);
// What the client offers in its headers `name` (one or several, with commas), in its order.
[[nodiscard]] std::vector<std::string> offered_protocols(
    const Headers& headers, std::string_view name = "Sec-WebSocket-Protocol");
// The answer that makes the connection one; `protocol` "" for none. 400 or 426 when the request's
// headers do not ask properly.
[[nodiscard]] Response accept_web_socket(const Headers& headers, std::string_view protocol,
                                         std::unique_ptr<Upgrade> upgrade);
// The Sec-WebSocket-Accept of a Sec-WebSocket-Key.
[[nodiscard]] std::string web_socket_accept(std::string_view key);

}  // namespace dynamod::http
