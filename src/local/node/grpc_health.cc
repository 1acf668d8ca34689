// HTTP/2 frames of a single call. What the peer's headers say is not read: an answer has a message,
// a refusal has none.
#include "local/node/grpc_health.h"

#include <cstdint>
#include <string_view>
#include <utility>

namespace dynamod::node {

namespace {

enum FrameType : std::uint8_t {
  kData = 0,
  kHeaders = 1,
  kReset = 3,
  kSettings = 4,
  kPing = 6,
  kGoAway = 7
};

constexpr std::uint8_t kEndStream = 0x1;  // and ACK of settings and pings
constexpr std::uint8_t kEndHeaders = 0x4;
constexpr std::uint8_t kPadded = 0x8;
constexpr std::size_t kFrameHead = 9;
constexpr std::size_t kFrameMax = std::size_t{16} << 10;  // nobody may send more without asking
constexpr int kFramesMax = 1000;                          // of a peer that talks beside the point

std::string frame(std::uint8_t type, std::uint8_t flags, std::uint8_t stream,
                  std::string_view body) {
  std::string out;
  for (const int shift : {16, 8, 0}) out.push_back(static_cast<char>(body.size() >> shift));
  out.push_back(static_cast<char>(type));
  out.push_back(static_cast<char>(flags));
  out.append(3, '\0');
  out.push_back(static_cast<char>(stream));
  return out.append(body);
}

// An HPACK string or a protobuf field, for texts under 127 bytes.
std::string with_length(std::string_view text) {
  return static_cast<char>(text.size()) + std::string(text);
}

std::string request_of(std::string_view service) {
  using namespace std::string_view_literals;
  std::string headers("\x83\x86"sv);  // :method POST, :scheme http
  headers += "\x04"sv;                // :path
  headers += with_length("/grpc.health.v1.Health/Check");
  headers += "\x01"sv;  // :authority
  headers += with_length("pod");
  headers += "\x0f\x10"sv;  // content-type
  headers += with_length("application/grpc");
  headers += "\x00"sv;
  headers += with_length("te") + with_length("trailers");
  std::string message;
  if (!service.empty()) message = "\x0a" + with_length(service);
  const std::string data = std::string(4, '\0') + with_length(message);  // not compressed, length
  return "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(kSettings, 0, 0, "") +
         frame(kHeaders, kEndHeaders, 1, headers) + frame(kData, kEndStream, 1, data);
}

// Of a HealthCheckResponse with its gRPC head.
std::string status_in(std::string_view message) {
  constexpr std::string_view kNames[] = {"UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"};
  const std::string_view fields = message.substr(5);
  const std::size_t value =
      fields.size() >= 2 && fields[0] == '\x08' ? static_cast<std::uint8_t>(fields[1]) : 0;
  return std::string(value < std::size(kNames) ? kNames[value] : kNames[0]);
}

std::size_t length_of(std::string_view head) {
  std::size_t length = 0;
  for (std::size_t i = 0; i < 3; ++i) length = length << 8U | static_cast<std::uint8_t>(head[i]);
  return length;
}

std::unexpected<Error> no_health() {
  return fail(Error::Kind::kUnavailable,
              "error: this server does not implement the grpc health protocol "
              "(grpc.health.v1.Health)");
}

}  // namespace

Async<std::string> ask_grpc_health(std::unique_ptr<Stream> stream, std::string service) {
  if (service.size() > 100)
    co_return fail(Error::Kind::kInvalid, "the service's name is longer than 100 bytes");
  std::string request = request_of(service);
  CO_CHECK(co_await stream->write(std::move(request)));
  std::string bytes;
  std::string message;
  for (int frames = 0; frames < kFramesMax; ++frames) {
    while (bytes.size() < kFrameHead || bytes.size() < kFrameHead + length_of(bytes)) {
      if (bytes.size() >= kFrameHead && length_of(bytes) > kFrameMax) co_return no_health();
      CO_TRY(const std::string more, co_await stream->read());
      if (more.empty()) co_return no_health();
      bytes += more;
    }
    const std::size_t length = length_of(bytes);
    const auto type = static_cast<std::uint8_t>(bytes[3]);
    const auto flags = static_cast<std::uint8_t>(bytes[4]);
    std::string body = bytes.substr(kFrameHead, length);
    bytes.erase(0, kFrameHead + length);
    if ((type == kSettings || type == kPing) && (flags & kEndStream) == 0) {
      std::string answer = frame(type, kEndStream, 0, type == kPing ? body : "");
      CO_CHECK(co_await stream->write(std::move(answer)));
    }
    if (type == kData) {
      const std::size_t padding =
          (flags & kPadded) != 0 && !body.empty() ? static_cast<std::uint8_t>(body[0]) + 1U : 0U;
      if (padding > body.size()) co_return no_health();
      if (padding > 0) body = body.substr(1, body.size() - padding);
      message += body;
      if (message.size() >= 5 && message.size() >= 5U + static_cast<std::uint8_t>(message[4]))
        co_return status_in(message);
    }
    if (type == kReset || type == kGoAway) co_return no_health();
    if (type == kHeaders && (flags & kEndStream) != 0) co_return no_health();
  }
  co_return no_health();
}

}  // namespace dynamod::node
