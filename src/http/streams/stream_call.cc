// A ResponseReader, fed from a Stream.
#include "http/streams/stream_call.h"

#include <utility>

#include <fmt/format.h>

#include "http/pool/response_reader.h"

namespace dynamod::http {

namespace {

// A stream whose first bytes were already read.
class ResumedStream final : public Stream {
 public:
  ResumedStream(std::string first, std::unique_ptr<Stream> rest)
      : first_(std::move(first)), rest_(std::move(rest)) {}

  Async<std::string> read() override {
    if (!first_.empty()) co_return std::exchange(first_, {});
    co_return co_await rest_->read();
  }

  Async<> write(std::string bytes) override { return rest_->write(std::move(bytes)); }

  void close() override { rest_->close(); }

  [[nodiscard]] std::string peer() const override { return rest_->peer(); }

 private:
  std::string first_;
  std::unique_ptr<Stream> rest_;
};

class AnswerReader final : public Body {
 public:
  AnswerReader(std::unique_ptr<Stream> stream, std::string_view method)
      : stream_(std::move(stream)), reader_(method, ResponseReader::Upgrade::kExpected) {}

  Async<Response> read_head() {
    while (!reader_.has_head()) CO_CHECK(co_await advance());
    if (reader_.bytes_left().value_or(0) > kStreamCallBodyMax) co_return broken(kBodyTooLarge);
    co_return Response{.status = reader_.status(), .headers = reader_.take_headers()};
  }

  Async<std::optional<std::string>> next() override {
    while (reader_.body_bytes() == 0 && !reader_.done()) CO_CHECK(co_await advance());
    if (reader_.body_bytes() == 0) co_return std::optional<std::string>();
    taken_bytes_ += reader_.body_bytes();
    if (taken_bytes_ > kStreamCallBodyMax) co_return broken(kBodyTooLarge);
    co_return std::optional(reader_.take_body());
  }

  std::unique_ptr<Stream> release() {
    return std::make_unique<ResumedStream>(reader_.take_rest(), std::move(stream_));
  }

 private:
  static constexpr const char* kBodyTooLarge = "body limit exceeded";

  // A syntax error is returned by the next call, so that the caller gets what came before it.
  Async<> advance() {
    if (!parsed_) co_return broken(parsed_.error().message);
    CO_TRY(const std::string bytes, co_await stream_->read());
    if (!bytes.empty()) {
      parsed_ = reader_.put(bytes);
    } else if (!reader_.put_end()) {
      co_return broken("the connection ended");
    }
    co_return Result<>();
  }

  [[nodiscard]] std::unexpected<Error> broken(const std::string& cause) const {
    return fail(Error::Kind::kMayHaveArrived,
                fmt::format("no complete answer from {}: {}", stream_->peer(), cause));
  }

  std::unique_ptr<Stream> stream_;
  ResponseReader reader_;
  Result<> parsed_;
  std::size_t taken_bytes_ = 0;
};

Result<std::string> request_head(const Request& request) {
  std::vector<std::string> lines{fmt::format("{} {} HTTP/1.1", request.method, request.target)};
  for (const auto& [name, value] : request.headers.fields()) lines.push_back(name + ": " + value);
  std::string head;
  for (const std::string& line : lines) {
    if (line.find_first_of("\r\n") != std::string::npos)
      return fail(Error::Kind::kInvalid, "the request's target or a header holds a line break");
    head += line + "\r\n";
  }
  return head + "\r\n";
}

}  // namespace

Async<StreamAnswer> call_over(std::unique_ptr<Stream> stream, Request request) {
  CO_TRY(const std::string body, co_await read_all(std::move(request.body), kStreamCallBodyMax));
  if (!body.empty()) request.headers.set("Content-Length", std::to_string(body.size()));
  CO_TRY(const std::string head, request_head(request));
  CO_CHECK(co_await stream->write(head + body));
  auto reader = std::make_unique<AnswerReader>(std::move(stream), request.method);
  StreamAnswer answer;
  CO_TRY(answer.response, co_await reader->read_head());
  if (answer.response.status == 101) {
    answer.upgraded = reader->release();
  } else {
    answer.response.body = std::move(reader);
  }
  co_return answer;
}

}  // namespace dynamod::http
