// Each stream has its own task, so a reset cancels only that stream's handler.
#include "http/multiplex/multiplexed_server.h"

#include <utility>

#include "http/client/content_length.h"
#include "http/multiplex/stream_body.h"
#include "http/server/response_head.h"

namespace dynamod::http {

namespace {

class StreamResponder final : public Responder {
 public:
  StreamResponder(Http2Session& session, Http2Stream& stream)
      : session_(session), stream_(stream) {}

  void inform(const Headers& headers) override {
    if (!has_begun_) session_.send_interim(stream_, headers);
  }

  [[nodiscard]] bool can_begin() const override { return true; }

  void begin(const Response& head) override {
    DYN_ASSERT(!has_begun_);
    has_begun_ = true;
    session_.send_response(stream_, head, std::nullopt);
  }

  void insert(std::string_view bytes) override { session_.insert(stream_, bytes); }

  [[nodiscard]] bool has_begun() const { return has_begun_; }

 private:
  Http2Session& session_;
  Http2Stream& stream_;
  bool has_begun_ = false;
};

}  // namespace

MultiplexedServer::MultiplexedServer(const Executor& executor, Clock& clock, Handler& handler,
                                     const ServerOptions& options, Stream& connection)
    : handler_(handler),
      options_(options),
      peer_(connection.peer()),
      session_(std::make_shared<Http2Session>(
          executor, clock, connection,
          [this](Http2StreamPtr stream) { begin(std::move(stream)); })),
      requests_(executor) {}

Task<> MultiplexedServer::run(std::string received) {
  co_await session_->run(std::move(received));
  co_await requests_.stop();
}

void MultiplexedServer::begin(Http2StreamPtr stream) {
  const auto work = std::make_shared<Interruption>();
  stream->work = work;
  requests_.spawn("http stream", serve(std::move(stream), work));
}

Async<> MultiplexedServer::serve(Http2StreamPtr stream, std::shared_ptr<Interruption> work) {
  (void)co_await interruptible(std::move(work), answer(stream));
  stream->work = nullptr;
  co_return Result<>();
}

Async<> MultiplexedServer::answer(Http2StreamPtr stream) {
  StreamResponder responder(*session_, *stream);
  Request request{.method = stream->method,
                  .target = std::move(stream->target),
                  .headers = std::move(stream->headers),
                  .peer = peer_,
                  .responder = &responder};
  if (!stream->has_input_ended || !stream->input.empty()) {
    auto body = std::make_unique<StreamBody>(
        session_, stream, StreamBody::Limits{options_.body_limit, options_.request.body_bytes_max},
        StreamBody::Rest::kDiscarded);
    body->set_length(content_length(request.headers));
    request.body = std::move(body);
  }
  if (!request.target.starts_with('/')) {
    session_->cancel(*stream);
    co_return Result<>();
  }
  Result<Response> response = co_await handler_.handle(std::move(request));
  if (responder.has_begun()) {
    if (response) response->headers = {};
    if (response && response->body)
      co_return co_await session_->send_body(stream, std::move(response->body));
    session_->cancel(*stream);
    co_return Result<>();
  }
  if (!response) response = text_response(500, response.error().message + "\n");
  const Framing framing = frame_response(*response, stream->method, true, true);
  std::optional<std::uint64_t> length;
  if (framing.end == Framing::End::kLength) length = framing.length;
  if (framing.end == Framing::End::kHead || !response->body) length = 0;
  session_->send_response(*stream, *response, length);
  if (length == 0) co_return Result<>();
  response->headers = {};  // This frame lasts as long as the stream does.
  co_return co_await session_->send_body(stream, std::move(response->body));
}

}  // namespace dynamod::http
