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

class RelayedBody final : public http::Body {
 public:
  RelayedBody(http::Response& answer, Lease lease, const AnswerOptions& options)
      : lease_(std::move(lease)), upstream_(std::move(answer.body)) {
    using inference::AnswerFormat;
    const bool is_stream = inference::is_event_stream(answer.headers);
    // A transcription may be plain text, all of it generated.
    const bool is_json = answer.headers.find("content-type").value_or("").contains("json");
    if (!options.client_name.empty() && (is_stream || is_json)) {
      rewriter_.emplace(options.client_name,
                        is_stream ? AnswerFormat::kEvents : AnswerFormat::kJson);
    }
    if (is_stream) route_ = options.error_event_route;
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
  std::optional<inference::ModelRewriter> rewriter_;
  std::optional<inference::Route> route_;  // set if framer_ is used
  inference::EventFramer framer_;
};

}  // namespace

http::Response relay_answer(http::Response answer, Lease lease, const AnswerOptions& options) {
  http::Response response{.status = answer.status, .headers = headers_for_caller(answer.headers)};
  if (!lease.digest().empty()) {
    response.headers.add(std::string(placement::kDigestHeader), lease.digest());
  }
  response.headers.add(std::string(placement::kLoadHeader), std::string(to_string(lease.load())));
  response.body = std::make_unique<RelayedBody>(answer, std::move(lease), options);
  return response;
}

}  // namespace dynamod::agent
