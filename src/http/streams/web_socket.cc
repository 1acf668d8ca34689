// RFC 6455 sections 4.2 (the handshake), 5 (frames) and 7 (the end).
#include "http/streams/web_socket.h"

#include <algorithm>
#include <array>
#include <utility>

#include <boost/beast/core/string.hpp>
#include <openssl/evp.h>

#include "base/text/hash.h"

namespace dynamod::http {

namespace {

using Kind = WebSocketMessage::Kind;

constexpr std::size_t kControlBytesMax = 125;
constexpr std::uint32_t kClientMask = 0x5bd1e995;  // hides nothing: TLS does
constexpr std::uint16_t kProtocolError = 1002;
constexpr std::uint16_t kTooBig = 1009;

std::unexpected<Error> broken(std::string why) {
  return fail(Error::Kind::kBadRequest, "this is not WebSocket: " + std::move(why));
}

bool is_control(Kind kind) {
  return static_cast<std::uint8_t>(kind) >= 8;
}

bool is_known(std::uint8_t code) {
  return code <= 2 || (code >= 8 && code <= 10);
}

std::uint64_t number_at(std::string_view bytes, std::size_t place, std::size_t count) {
  std::uint64_t number = 0;
  for (std::size_t i = 0; i < count; ++i)
    number = number << 8 | static_cast<std::uint8_t>(bytes[place + i]);
  return number;
}

void append_number(std::string& out, std::uint64_t number, std::size_t count) {
  while (count-- > 0) out += static_cast<char>(number >> (8 * count) & 0xff);
}

void apply_mask(char* bytes, std::size_t count, std::string_view mask) {
  const std::array<char, 4> key = {mask[0], mask[1], mask[2], mask[3]};
  for (std::size_t i = 0; i < count; ++i) bytes[i] = static_cast<char>(bytes[i] ^ key[i & 3]);
}

// What stands between commas, without the spaces around it.
std::vector<std::string> items_of(std::string_view list) {
  std::vector<std::string> items;
  while (!list.empty()) {
    const std::string_view item = list.substr(0, list.find(','));
    list.remove_prefix(std::min(list.size(), item.size() + 1));
    const auto first = item.find_first_not_of(" \t");
    if (first == std::string_view::npos) continue;
    items.emplace_back(item.substr(first, item.find_last_not_of(" \t") - first + 1));
  }
  return items;
}

bool has_token(const Headers& headers, std::string_view name, std::string_view token) {
  return std::ranges::any_of(offered_protocols(headers, name), [token](const std::string& item) {
    return boost::beast::iequals(item, token);
  });
}

}  // namespace

struct WebSocketParser::Frame {
  Kind kind = Kind::kBinary;
  bool last = true;
  std::string bytes = {};
};

Result<std::optional<WebSocketParser::Frame>> WebSocketParser::next_frame() {
  if (input_.size() < 2) return std::nullopt;
  const auto first = static_cast<std::uint8_t>(input_[0]);
  const auto second = static_cast<std::uint8_t>(input_[1]);
  const std::uint8_t code = first & 0x0f;
  const bool last = (first & 0x80) != 0;
  const bool masked = (second & 0x80) != 0;
  if ((first & 0x70) != 0) return broken("extensions were not agreed on");
  if (!is_known(code)) return broken("a frame of an unknown kind");
  if (masked != (side_ == WebSocketSide::kServer)) return broken("clients mask, servers do not");
  std::uint64_t size = second & 0x7f;
  const std::size_t long_size = size == 126 ? 2 : size == 127 ? 8 : 0;
  if (is_control(Kind{code}) && (!last || long_size > 0)) return broken("a control frame too long");
  const std::size_t head = 2 + long_size + (masked ? 4 : 0);
  if (input_.size() < head) return std::nullopt;
  if (long_size > 0) size = number_at(input_, 2, long_size);
  const std::size_t held = begun_ && !is_control(Kind{code}) ? begun_->bytes.size() : 0;
  if (size > bytes_max_ - held) {
    return fail(Error::Kind::kTooLarge,
                "the message is larger than the " + std::to_string(bytes_max_) + " bytes allowed");
  }
  if (input_.size() - head < size) return std::nullopt;
  Frame frame{.kind = Kind{code}, .last = last, .bytes = input_.substr(head, size)};
  if (masked)
    apply_mask(frame.bytes.data(), frame.bytes.size(), std::string_view(input_).substr(head - 4));
  input_.erase(0, head + size);
  return frame;
}

Result<std::optional<WebSocketMessage>> WebSocketParser::next() {
  for (;;) {
    TRY(std::optional<Frame> frame, next_frame());
    if (!frame) return std::nullopt;
    if (is_control(frame->kind))
      return WebSocketMessage{.kind = frame->kind, .bytes = std::move(frame->bytes)};
    if (begun_.has_value() != (frame->kind == Kind::kContinuation))
      return broken("frames of two messages are mixed");
    if (!begun_) {
      begun_ = WebSocketMessage{.kind = frame->kind, .bytes = std::move(frame->bytes)};
    } else {
      begun_->bytes += frame->bytes;
    }
    if (frame->last) return std::exchange(begun_, std::nullopt);
  }
}

std::string web_socket_frame(Kind kind, std::string_view bytes, std::optional<std::uint32_t> mask) {
  std::string frame;
  frame.reserve(bytes.size() + 14);
  frame += static_cast<char>(0x80 | static_cast<std::uint8_t>(kind));
  const std::uint8_t masked = mask ? 0x80 : 0;
  if (bytes.size() <= kControlBytesMax) {
    frame += static_cast<char>(masked | bytes.size());
  } else if (bytes.size() <= 0xffff) {
    frame += static_cast<char>(masked | 126);
    append_number(frame, bytes.size(), 2);
  } else {
    frame += static_cast<char>(masked | 127);
    append_number(frame, bytes.size(), 8);
  }
  if (mask) append_number(frame, *mask, 4);
  const std::size_t begin = frame.size();
  frame += bytes;
  if (mask)
    apply_mask(frame.data() + begin, bytes.size(), std::string_view(frame).substr(begin - 4, 4));
  return frame;
}

WebSocket::WebSocket(const Executor& executor, std::unique_ptr<Stream> stream, WebSocketSide side)
    : stream_(std::move(stream)), side_(side), parser_(side), writer_(executor, *stream_) {}

Async<std::optional<WebSocketMessage>> WebSocket::read() {
  for (;;) {
    Result<std::optional<WebSocketMessage>> message = parser_.next();
    if (!message) {
      const bool too_big = message.error().kind == Error::Kind::kTooLarge;
      (void)co_await close(too_big ? kTooBig : kProtocolError, message.error().message);
      co_return message;
    }
    if (!*message) {
      CO_TRY(const std::string bytes, co_await stream_->read());
      if (bytes.empty()) co_return std::nullopt;
      parser_.put(bytes);
    } else if ((*message)->kind == Kind::kClose) {
      co_return std::nullopt;
    } else if ((*message)->kind == Kind::kPing) {
      CO_CHECK(co_await write(Kind::kPong, std::move((*message)->bytes)));
    } else if ((*message)->kind != Kind::kPong) {
      co_return message;
    }
  }
}

Async<> WebSocket::write(Kind kind, std::string bytes) {
  std::optional<std::uint32_t> mask;
  if (side_ == WebSocketSide::kClient) mask = kClientMask;
  return writer_.write(web_socket_frame(kind, bytes, mask));
}

Async<> WebSocket::close(std::uint16_t code, std::string reason) {
  std::string bytes;
  append_number(bytes, code, 2);
  bytes += reason.substr(0, kControlBytesMax - 2);
  return write(Kind::kClose, std::move(bytes));
}

bool asks_for_web_socket(const Headers& headers) {
  return has_token(headers, "Connection", "upgrade") && has_token(headers, "Upgrade", "websocket");
}

std::vector<std::string> offered_protocols(const Headers& headers, std::string_view wanted) {
  std::vector<std::string> offered;
  for (const auto& [name, value] : headers.fields()) {
    if (!boost::beast::iequals(name, wanted)) continue;
    for (std::string& item : items_of(value)) offered.push_back(std::move(item));
  }
  return offered;
}

Response accept_web_socket(const Headers& headers, std::string_view protocol,
                           std::unique_ptr<Upgrade> upgrade) {
  const std::string key = headers.get("Sec-WebSocket-Key");
  if (!asks_for_web_socket(headers) || key.empty())
    return text_response(400, "this path wants a WebSocket handshake\n");
  if (headers.get("Sec-WebSocket-Version") != "13") {
    Response refused = text_response(426, "WebSocket version 13 is spoken here\n");
    refused.headers.add("Sec-WebSocket-Version", "13");
    return refused;
  }
  Response response{
      .status = 101,
      .headers = {{"Upgrade", "websocket"}, {"Sec-WebSocket-Accept", web_socket_accept(key)}},
      .upgrade = std::move(upgrade)};
  if (!protocol.empty()) response.headers.add("Sec-WebSocket-Protocol", std::string(protocol));
  return response;
}

std::string web_socket_accept(std::string_view key) {
  const std::string text = std::string(key) + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  EVP_Digest(text.data(), text.size(), digest.data(), &size, EVP_sha1(), nullptr);
  return encode_base64(std::string_view(reinterpret_cast<const char*>(digest.data()), size));
}

}  // namespace dynamod::http
