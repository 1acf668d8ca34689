#include "agent/carrier/answer.h"

#include <memory>
#include <utility>

#include "agent/carrier/rules.h"
#include "agent/copies/engine_names.h"
#include "base/document/json.h"
#include "http/server/pour.h"
#include "http/server/reader_wait.h"
#include "protocol/inference/api_error.h"
#include "protocol/inference/event_framer.h"
#include "protocol/inference/model_rewriter.h"
#include "protocol/inference/response_id.h"
#include "protocol/inference/stream_events.h"
#include "protocol/inference/usage_reader.h"

namespace dynamod::agent {

namespace {

constexpr std::size_t kShortAnswerBytesMax = std::size_t{64} << 10;

bool is_about_stored_response(inference::Operation operation) {
  return operation == inference::Operation::kRetrieveResponse ||
         operation == inference::Operation::kCancelResponse;
}

std::string json_escaped(std::string_view text) {
  const std::string quoted = encode_json(json::string(text));
  return quoted.substr(1, quoted.size() - 2);
}

// Passes each piece through the rewriter and the framer, where they are needed.
class RelayedBody final : public http::PouringBody {
 public:
  RelayedBody(Clock& clock, http::Response& answer, Lease lease, AnswerOptions options)
      : reader_wait_(clock),
        options_(std::move(options)),
        lease_(std::move(lease)),
        upstream_(std::move(answer.body)),
        is_stream_(inference::is_event_stream(answer.headers)) {
    using enum placement::Ending::Kind;
    using inference::AnswerFormat;
    if (!is_stream_) options_.prefill.reset();
    // The engine has done its work, whether or not the client reads the rest.
    if (!is_stream_ && answer.status < 300 && !options_.keep_lease) end_ticket_as(kAnswered);
    if (options_.keep_lease) end_ticket_as(kOther);
    if (is_stream_ && options_.is_direct) route_ = options_.route;
    const AnswerFormat format = is_stream_ ? AnswerFormat::kEvents : AnswerFormat::kJson;
    // The gateway reads the usage for the bill. Here only the fair queue needs it.
    if (options_.ticket && answer.status < 300 &&
        inference::generates_tokens(options_.route.operation))
      usage_.emplace(options_.route, format);
    // A transcription may be plain text, all of it generated. Ollama's API streams lines of JSON.
    const std::string_view type = answer.headers.find("content-type").value_or("");
    if (!is_stream_ && (!type.contains("json") || type.contains("ndjson"))) return;
    if (options_.route.operation == inference::Operation::kResponses ||
        is_about_stored_response(options_.route.operation)) {
      rewriter_.emplace(std::bind_front(&RelayedBody::edit_response, this), format);
    } else if (options_.route.operation == inference::Operation::kRender) {
      options_.response_tag.clear();  // it has no response, but may be a list with several names
      rewriter_.emplace(std::bind_front(&RelayedBody::edit_response, this), format);
    } else if (!options_.client_name.empty()) {
      rewriter_.emplace(options_.client_name, format);
    }
  }

  RelayedBody(const RelayedBody&) = delete;
  RelayedBody& operator=(const RelayedBody&) = delete;

  ~RelayedBody() override { end(); }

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

  Async<bool> pour(http::Taker take) override {
    reader_wait_.end();
    if (!upstream_) co_return true;
    http::Taker relay = [this, &take](std::string_view bytes) { return pass(bytes, take); };
    const Result<bool> has_ended = co_await http::pour(upstream_.get(), std::move(relay));
    if (has_ended == false) {
      begin_reader_wait();
      co_return false;
    }
    using enum placement::Ending::Kind;
    if (is_stream_ && has_ended) end_ticket_as(kAnswered);
    if (!has_ended && !is_reader_gone_) end_ticket_as(kOther);
    end();
    if (!has_ended && !route_) co_return has_ended;
    const std::string last =
        has_ended ? framer_.finish() : framer_.fail(broken_stream_event(has_ended.error()));
    if (last.empty()) co_return true;
    CO_TRY(const http::Flow flow, take(last));
    co_return flow == http::Flow::kGoOn;
  }

  // The transport returns the answer to a POST with its first piece.
  [[nodiscard]] bool has_begun() const override { return options_.route.method == "POST"; }

  [[nodiscard]] std::optional<std::uint64_t> size() const override {
    if (!upstream_) return 0;
    return rewriter_ || route_ ? std::nullopt : upstream_->size();
  }

 private:
  Result<http::Flow> pass(std::string_view bytes, const http::Taker& take) {
    piece_ = bytes;
    end_prefill(piece_);
    count_output(piece_);
    if (rewriter_) piece_ = rewriter_->put(std::move(piece_));
    if (route_) piece_ = framer_.put(std::move(piece_));
    Result<http::Flow> flow = piece_.empty() ? http::Flow::kGoOn : take(piece_);
    http::recycle(piece_);
    is_reader_gone_ = !flow;
    return flow;
  }

  // A caller that stops reading loses its ticket, so that slow readers cannot fill the window.
  void begin_reader_wait() {
    if (!options_.ticket || options_.keep_lease) return;
    reader_wait_.begin([this] {
      end_ticket_as(placement::Ending::Kind::kOther);
      options_.ticket.reset();
    });
  }

  void end_ticket_as(placement::Ending::Kind kind) const {
    if (options_.ticket) options_.ticket->end_as(kind);
  }

  // The engine's request is closed before its lease ends.
  void end() {
    upstream_.reset();
    options_.prefill.reset();
    if (lease_ && options_.keep_lease && !response_id_.empty()) {
      const auto kept = std::make_shared<Lease>(*std::move(lease_));
      options_.keep_lease(response_id_, Lease({}, [kept, ticket = options_.ticket] {}));
    }
    lease_.reset();
    options_.ticket.reset();
  }

  void count_output(std::string& piece) {
    if (usage_) usage_->put(piece);
    if (options_.ticket)
      options_.ticket->note_output(usage_ ? usage_->usage(0) : inference::Usage());
  }

  void end_prefill(std::string_view piece) {
    if (!options_.prefill || inference::without_comments(piece).empty()) return;
    if (inference::status_of_events(piece) < 300) {
      options_.prefill->end(placement::WorkMeter::End::kFirstToken);
    }
    options_.prefill.reset();
  }

  std::string edit_response(inference::ResponseMember member, std::string_view value) {
    using enum inference::ResponseMember;
    if (member == kId && response_id_.empty()) response_id_ = value;
    if (member != kModel) return inference::with_response_tag(value, options_.response_tag);
    if (!options_.client_name.empty()) return json_escaped(options_.client_name);
    if (!is_about_stored_response(options_.route.operation)) return std::string(value);
    // The copy may be gone by now, but its name in the engine contains the client's.
    const std::optional<std::string> name = client_name_in(value);
    return name ? json_escaped(*name) : std::string(value);
  }

  [[nodiscard]] std::string broken_stream_event(const Error& error) const {
    return inference::error_event(
        *route_, {.status = 502,
                  .code = "worker_failed",
                  .message = "The engine failed before the answer was complete: " + error.message});
  }

  http::ReaderWait reader_wait_;
  std::string piece_;  // a member only to keep its memory
  AnswerOptions options_;
  std::string response_id_;  // the engine's, once it has passed
  std::optional<Lease> lease_;
  std::unique_ptr<http::Body> upstream_;  // null after its end
  bool is_stream_;
  bool is_reader_gone_ = false;
  std::optional<inference::ModelRewriter> rewriter_;
  std::optional<inference::UsageReader> usage_;
  std::optional<inference::Route> route_;  // set if framer_ is used
  inference::EventFramer framer_;
};

}  // namespace

Async<http::Response> relay_answer(Clock* clock, http::Response answer, Lease lease,
                                   AnswerOptions options) {
  http::Response response{.status = answer.status, .headers = headers_for_caller(answer.headers)};
  if (!lease.digest().empty()) {
    response.headers.add(std::string(placement::kDigestHeader), lease.digest());
  }
  response.headers.add(std::string(placement::kLoadHeader), std::string(to_string(lease.load())));
  auto body = std::make_unique<RelayedBody>(*clock, answer, std::move(lease), std::move(options));
  CO_CHECK(co_await body->rewrite_if_short());
  response.body = std::move(body);
  co_return response;
}

}  // namespace dynamod::agent
