// The negotiation of k8s.io/streaming, for WebSocket and for SPDY.
#include "local/apiserver/streams/stream_wire.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "http/streams/web_socket.h"

namespace dynamod::apiserver {

namespace {

constexpr std::string_view kSpdy = "SPDY/3.1";
constexpr std::string_view kSpdyProtocolHeader = "X-Stream-Protocol-Version";
constexpr std::string_view kWebSocketProtocolHeader = "Sec-WebSocket-Protocol";

}  // namespace

Result<StreamWire> choose_wire(const http::Headers& headers,
                               std::span<const std::string_view> web_socket,
                               std::span<const std::string_view> spdy) {
  const bool is_web_socket = http::asks_for_web_socket(headers);
  if (!is_web_socket && headers.get("Upgrade") != kSpdy)
    return fail(Error::Kind::kBadRequest, "Upgrade request required");
  const auto offered = http::offered_protocols(
      headers, is_web_socket ? kWebSocketProtocolHeader : kSpdyProtocolHeader);
  const auto accepted = is_web_socket ? web_socket : spdy;
  const auto kind = is_web_socket ? StreamWire::Kind::kWebSocket : StreamWire::Kind::kSpdy;
  for (const std::string& protocol : offered) {
    if (std::ranges::find(accepted, protocol) != accepted.end()) return StreamWire{kind, protocol};
  }
  if (offered.empty()) return StreamWire{kind, ""};
  return fail(Error::Kind::kBadRequest,
              fmt::format("unable to upgrade: unable to negotiate protocol: client supports [{}], "
                          "server accepts [{}]",
                          fmt::join(offered, " "), fmt::join(accepted, " ")));
}

http::Response answer_upgrade(const http::Headers& headers, const StreamWire& wire,
                              std::unique_ptr<http::Upgrade> upgrade) {
  if (wire.kind == StreamWire::Kind::kWebSocket)
    return http::accept_web_socket(headers, wire.protocol, std::move(upgrade));
  http::Response response{
      .status = 101, .headers = {{"Upgrade", std::string(kSpdy)}}, .upgrade = std::move(upgrade)};
  if (!wire.protocol.empty()) response.headers.add(std::string(kSpdyProtocolHeader), wire.protocol);
  return response;
}

}  // namespace dynamod::apiserver
