#include "http/multiplex/multiplexed_transport.h"

#include <algorithm>
#include <utility>

#include "base/with_timeout.h"
#include "http/client/content_length.h"
#include "http/multiplex/stream_body.h"

namespace dynamod::http {

namespace {

// A larger body would wait for many windows, and delay the requests behind it.
constexpr std::uint64_t kMultiplexedBodyBytesMax = std::uint64_t{256} << 10;
constexpr Duration kMultiplexedConnectLimit = std::chrono::seconds(2);
// HTTP/2 is not tried for this long after a peer has offered it and then not spoken it.
constexpr Duration kRefusedPause = std::chrono::minutes(1);

// Returns true if the request can go by HTTP/2. Only the HTTP/1.1 transport handles the rare cases.
bool is_usual(const Request& request, const SendOptions& options) {
  std::size_t head_bytes = request.target.size();
  for (const auto& [name, value] : request.headers.fields())
    head_bytes += name.size() + value.size() + 32;
  const auto length = request.body ? request.body->size() : 0;
  return length && *length <= kMultiplexedBodyBytesMax && head_bytes <= kHttp2HeadBytesMax / 4 &&
         std::ranges::all_of(request.target, [](char c) { return c > ' ' && c <= '~'; }) &&
         !options.deadline && !options.still_wanted;
}

}  // namespace

MultiplexedTransport::MultiplexedTransport(const Executor& executor, Clock& clock, Dialer& dialer,
                                           Transport& http1, std::optional<Duration> silence_limit)
    : executor_(executor),
      clock_(clock),
      dialer_(dialer),
      http1_(http1),
      silence_limit_(silence_limit),
      tasks_(executor) {}

Async<Response> MultiplexedTransport::send(Url peer, Request request, SendOptions options) {
  std::string address = join_host_port(peer.host, peer.port);
  const auto known = peers_.find(address);
  if (known == peers_.end())
    return send_plain(std::move(peer), std::move(request), std::move(options), std::move(address));
  const std::shared_ptr<Http2Session>& session = known->second.session;
  if (!session || !session->takes_request() || !is_usual(request, options))
    return http1_.send(std::move(peer), std::move(request), std::move(options));
  return send_stream(session, std::move(request), std::move(options), std::move(address));
}

Task<> MultiplexedTransport::stop() {
  is_stopping_ = true;
  for (const auto& [address, peer] : std::map(peers_)) {
    if (peer.session) peer.session->close();
    peer.wait->interrupt();
  }
  co_await tasks_.wait_idle();
}

Async<Response> MultiplexedTransport::send_plain(Url peer, Request request, SendOptions options,
                                                 std::string address) {
  request.headers.add(std::string(kAsksForHttp2Header), "1");
  CO_TRY(Response response, co_await http1_.send(peer, std::move(request), std::move(options)));
  if (response.headers.find("upgrade") == "h2c" && !is_stopping_ &&
      peers_.try_emplace(address).second)
    tasks_.spawn("http/2 connection", keep_connection(std::move(peer), std::move(address)));
  co_return response;
}

Async<Response> MultiplexedTransport::send_stream(std::shared_ptr<Http2Session> session,
                                                  Request request, SendOptions options,
                                                  std::string address) {
  const std::uint64_t length = request.body ? request.body->size().value_or(0) : 0;
  const Http2StreamPtr stream =
      session->takes_request() ? session->send_request(request, address, length) : nullptr;
  if (!stream) co_return fail(Error::Kind::kUnavailable, "the connection took no more requests");
  request.headers = {};
  // It cancels the stream if the call ends early.
  auto body = std::make_unique<StreamBody>(
      session, stream, StreamBody::Limits{silence_limit_, options.response_bytes_max},
      StreamBody::Rest::kCancelled);
  stream->observer = options.observer;
  bool is_late = false;
  Watchdog head_limit(clock_);
  if (options.head_limit) {
    head_limit.arm(*options.head_limit, [&] {
      is_late = true;
      session->cancel(*stream);
    });
  }
  if (length > 0) CO_CHECK(co_await session->send_body(stream, std::move(request.body)));
  const bool is_sent = length == 0 || stream->output_state == Http2Stream::Output::kComplete;
  if (is_sent && options.observer != nullptr) options.observer->on_sent();
  while (!stream->has_head && !stream->failure) co_await stream->changed.wait();
  stream->observer = nullptr;
  if (is_late) co_return fail(Error::Kind::kTimeout, "no answer in time");
  if (stream->failure && !stream->has_head) co_return std::unexpected(*stream->failure);
  body->set_length(content_length(stream->headers));
  co_return Response{stream->status, std::move(stream->headers), std::move(body)};
}

// One such task for each peer owns its connection.
Async<> MultiplexedTransport::keep_connection(Url peer, std::string address) {
  Peer& entry = peers_.at(address);
  auto dialing =
      with_timeout(clock_, kMultiplexedConnectLimit, "connect", dialer_.dial(peer.host, peer.port));
  const auto connection = co_await interruptible(entry.wait, std::move(dialing));
  if (connection && *connection && !is_stopping_) {
    entry.session = std::make_shared<Http2Session>(executor_, clock_, ***connection, nullptr);
    co_await entry.session->run("");
    if (!std::exchange(entry.session, nullptr)->has_heard_peer())
      (void)co_await interruptible(entry.wait, pause());
  }
  peers_.erase(address);
  co_return Result<>();
}

Async<> MultiplexedTransport::pause() {
  co_await clock_.sleep_for(kRefusedPause);
  co_return Result<>();
}

}  // namespace dynamod::http
