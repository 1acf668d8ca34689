// A Body that passes each piece through the rewriter and the framer, where they are needed.
#include "agent/carrier/answer.h"

#include <memory>
#include <utility>

#include "agent/carrier/rules.h"
#include "protocol/inference/api_error.h"
#include "protocol/inference/event_framer.h"
#include "protocol/inference/model_rewriter.h"

namespace dynamod::agent {

namespace {

constexpr std::size_t kShortAnswerBytesMax = std::size_t{64} << 10;

class RelayedBody final : public http::Body {
 public:
  RelayedBody(http::Response& answer, Lease lease, const AnswerOptions& options)
      : lease_(std::move(lease)),
        upstream_(std::move(answer.body)),
        is_stream_(inference::is_event_stream(answer.headers)) {
    using inference::AnswerFormat;
    // A transcription may be plain text, all of it generated.
    const bool is_json = answer.headers.find("content-type").value_or("").contains("json");
    if (!options.client_name.empty() && (is_stream_ || is_json)) {
      rewriter_.emplace(options.client_name,
                        is_stream_ ? AnswerFormat::kEvents : AnswerFormat::kJson);
    }
    if (is_stream_) route_ = options.error_event_route;
  }

  // An answer of unknown length takes three writes: head, chunk and end. With a length it takes
  // one.
  Async<> rewrite_if_short() {
    const std::optional<std::uint64_t> length = upstream_ ? upstream_->size() : std::nullopt;
    if (!rewriter_ || is_stream_ || !length || *length > kShortAnswerBytesMax) co_return Result<>{};
    CO_TRY(std::string text, co_await read_all(std::move(upstream_), kShortAnswerBytesMax));
    upstream_ = http::text_body(rewriter_->put(std::move(text)));
    rewriter_.reset();
    co_return Result<>{};
  }

  Async<std::optional<std::string>> next() override {
    std::string bytes;
    while (bytes.empty() && upstream_) {
      auto piece = co_await upstream_->next();
      if (piece && *piece) {
        bytes = filter(std::move(**piece));
        continue;
      }
      upstream_.reset();
      lease_.reset();
      if (!piece && !route_) co_return piece;
      bytes = piece ? framer_.finish() : framer_.fail(broken_stream_event(piece.error()));
    }
    if (bytes.empty()) co_return std::nullopt;
    co_return bytes;
  }

  [[nodiscard]] std::optional<std::uint64_t> size() const override {
    if (!upstream_) return 0;
    return rewriter_ || route_ ? std::nullopt : upstream_->size();
  }

 private:
  std::string filter(std::string piece) {
    if (rewriter_) piece = rewriter_->put(std::move(piece));
    if (route_) piece = framer_.put(std::move(piece));
    return piece;
  }

  [[nodiscard]] std::string broken_stream_event(const Error& error) const {
    return inference::error_event(
        *route_, {.status = 502,
                  .code = "worker_failed",
                  .message = "The engine failed before the answer was complete: " + error.message});
  }

  std::optional<Lease> lease_;  // before upstream_, so that the engine's request is closed first
  std::unique_ptr<http::Body> upstream_;  // null after its end
  bool is_stream_;
  std::optional<inference::ModelRewriter> rewriter_;
  std::optional<inference::Route> route_;  // set if framer_ is used
  inference::EventFramer framer_;
};

}  // namespace

Async<http::Response> relay_answer(http::Response answer, Lease lease, AnswerOptions options) {
  http::Response response{.status = answer.status, .headers = headers_for_caller(answer.headers)};
  if (!lease.digest().empty()) {
    response.headers.add(std::string(placement::kDigestHeader), lease.digest());
  }
  response.headers.add(std::string(placement::kLoadHeader), std::string(to_string(lease.load())));
  auto body = std::make_unique<RelayedBody>(answer, std::move(lease), options);
  CO_CHECK(co_await body->rewrite_if_short());
  response.body = std::move(body);
  co_return response;
}

}  // namespace dynamod::agent
