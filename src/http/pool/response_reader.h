// Turns the bytes of a connection into one response, without any I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/beast/http/basic_parser.hpp>
#include <boost/version.hpp>

#include "http/message.h"
#include "http/server/pour.h"

namespace dynamod::http {

// Limits the head together with any interim responses before it. It also limits a chunk's header
// and the trailer.
inline constexpr std::size_t kResponseHeadBytesMax = std::size_t{64} << 10;

// Interim responses (1xx) are set aside. All errors are kMayHaveArrived, and final; body bytes that
// were parsed before an error can still be taken.
class ResponseReader {
 public:
  // With kExpected, status 101 is the final response and not an interim one.
  enum class Upgrade : std::uint8_t { kNone, kExpected };

  // `method` is the request's: the response to HEAD has no body.
  explicit ResponseReader(std::string_view method, Upgrade upgrade = Upgrade::kNone);

  [[nodiscard]] Result<> put(std::string_view bytes);
  // The connection has ended. That is an error unless the response is complete or ends with it.
  [[nodiscard]] Result<> put_end();

  [[nodiscard]] bool has_head() const { return parser_->is_header_done() && !is_interim(); }

  [[nodiscard]] bool done() const { return has_head() && parser_->is_done(); }

  // True if the response is complete, nothing followed it, and the peer keeps the connection open.
  [[nodiscard]] bool reusable() const { return done() && !surplus_ && parser_->keep_alive(); }

  // These need has_head().
  [[nodiscard]] int status() const { return parser_->status; }

  [[nodiscard]] Headers take_headers() { return std::move(parser_->headers); }

  [[nodiscard]] std::optional<std::uint64_t> bytes_left() const;

  // The body bytes that were parsed and not yet taken.
  [[nodiscard]] std::size_t body_bytes() const { return parser_->body.size(); }

  [[nodiscard]] std::string take_body() { return std::exchange(parser_->body, {}); }

  // The same without giving up their memory.
  [[nodiscard]] std::string_view body() const { return parser_->body; }

  void drop_body() { recycle(parser_->body); }

  // The headers of the interim responses since the last call.
  [[nodiscard]] std::vector<Headers> take_interims() { return std::exchange(interims_, {}); }

  // After an expected 101, returns the bytes of the next protocol that came with the head.
  [[nodiscard]] std::string take_rest() { return std::exchange(unparsed_, {}); }

 private:
  struct Parser final : boost::beast::http::basic_parser<false> {
    using Code = boost::beast::error_code;
    using View = boost::beast::string_view;

    explicit Parser(bool head_only);

    void on_request_impl(boost::beast::http::verb, View, View, int, Code&) override {}

    void on_response_impl(int code, View, int, Code&) override { status = code; }

    void on_field_impl(boost::beast::http::field, View name, View value, Code&) override;

#if BOOST_VERSION >= 109000  // Earlier versions pass trailers to on_field_impl.
    void on_trailer_field_impl(boost::beast::http::field, View, View, Code&) override {}
#endif

    void on_header_impl(Code&) override {}

    void on_body_init_impl(const boost::optional<std::uint64_t>&, Code&) override {}

    std::size_t on_body_impl(View bytes, Code&) override;

    void on_chunk_header_impl(std::uint64_t, View, Code&) override { has_chunk = true; }

    std::size_t on_chunk_body_impl(std::uint64_t, View bytes, Code& error) override {
      return on_body_impl(bytes, error);
    }

    void on_finish_impl(Code&) override {}

    int status = 0;
    bool has_chunk = false;
    Headers headers;
    std::string body;
  };

  [[nodiscard]] bool is_upgraded() const {
    return upgrade_ == Upgrade::kExpected && parser_->status == 101 && parser_->is_header_done();
  }

  [[nodiscard]] bool is_interim() const { return parser_->status / 100 == 1 && !is_upgraded(); }

  // Returns how many of the bytes were used.
  [[nodiscard]] Result<std::size_t> parse(std::string_view bytes);

  bool head_only_;
  Upgrade upgrade_;
  std::optional<Parser> parser_;  // never empty; replaced after an interim response
  std::string unparsed_;
  std::vector<Headers> interims_;
  std::size_t head_bytes_ = 0;
  bool surplus_ = false;
};

}  // namespace dynamod::http
