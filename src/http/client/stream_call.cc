// Beast's response parser, fed from a Stream.
#include "http/client/stream_call.h"

#include <utility>

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <fmt/format.h>

namespace dynamod::http {

namespace {

constexpr std::size_t kUnparsedBytesMax = std::size_t{64} << 10;  // a head, or a chunk's header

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
  explicit AnswerReader(std::unique_ptr<Stream> stream) : stream_(std::move(stream)) {
    parser_.header_limit(kUnparsedBytesMax);
    parser_.body_limit(kStreamCallBodyMax);
  }

  Async<Response> read_head() {
    while (!parser_.is_header_done()) CO_CHECK(co_await advance());
    Response response{.status = static_cast<int>(parser_.get().result_int())};
    for (const auto& field : parser_.get())
      response.headers.add(field.name_string(), field.value());
    co_return response;
  }

  Async<std::optional<std::string>> next() override {
    std::string& body = parser_.get().body();
    while (body.empty() && !parser_.is_done()) CO_CHECK(co_await advance());
    if (body.empty()) co_return std::optional<std::string>();
    std::optional<std::string> piece(std::in_place, body);
    body.clear();
    co_return piece;
  }

  std::unique_ptr<Stream> release() {
    return std::make_unique<ResumedStream>(std::move(input_), std::move(stream_));
  }

 private:
  // Parses what is buffered, or reads more if that is not enough.
  Async<> advance() {
    boost::system::error_code error;
    if (!input_.empty()) {
      const std::size_t used = parser_.put(net::buffer(input_), error);
      input_.erase(0, used);
      if (!error) co_return Result<>();
      if (error != boost::beast::http::error::need_more || input_.size() > kUnparsedBytesMax)
        co_return broken(error.message());
    }
    CO_TRY(const std::string bytes, co_await stream_->read());
    input_ += bytes;
    if (!bytes.empty()) co_return Result<>();
    if (!parser_.is_header_done()) co_return broken("the connection ended");
    error.clear();
    parser_.put_eof(error);
    if (error) co_return broken("the connection ended");
    co_return Result<>();
  }

  [[nodiscard]] std::unexpected<Error> broken(const std::string& cause) const {
    return fail(Error::Kind::kMayHaveArrived,
                fmt::format("no complete answer from {}: {}", stream_->peer(), cause));
  }

  std::unique_ptr<Stream> stream_;
  std::string input_;
  boost::beast::http::response_parser<boost::beast::http::string_body> parser_;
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
  auto reader = std::make_unique<AnswerReader>(std::move(stream));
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
