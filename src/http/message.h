// HTTP requests and responses as values, with bodies that are pulled piece by piece (so
// back-pressure is natural).
#pragma once

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/async.h"
#include "base/stream.h"

namespace dynamod::http {

// Header fields in the order they came; names compare without case.
class Headers {
 public:
  Headers() = default;

  Headers(std::initializer_list<std::pair<std::string, std::string>> fields) : fields_(fields) {}

  [[nodiscard]] std::optional<std::string_view> find(std::string_view name) const;  // the first
  [[nodiscard]] std::string get(std::string_view name) const;  // the first, or ""
  void set(std::string_view name, std::string value);          // replaces all of that name

  void add(std::string name, std::string value) {
    constexpr std::size_t kUsualCount = 16;  // one allocation instead of five
    if (fields_.empty()) fields_.reserve(kUsualCount);
    fields_.emplace_back(std::move(name), std::move(value));
  }

  void remove(std::string_view name);

  [[nodiscard]] const std::vector<std::pair<std::string, std::string>>& fields() const {
    return fields_;
  }

 private:
  std::vector<std::pair<std::string, std::string>> fields_;
};

// A body that is read once. Destroying it before its end abandons the rest (a client's transfer is
// aborted).
class Body {
 public:
  virtual ~Body() = default;
  // The next piece, never empty; nothing at the end. An error is final.
  [[nodiscard]] virtual Async<std::optional<std::string>> next() = 0;

  // How many bytes are left, if that is known; a server then sends Content-Length, else chunks.
  [[nodiscard]] virtual std::optional<std::uint64_t> size() const { return std::nullopt; }
};

[[nodiscard]] std::unique_ptr<Body> text_body(std::string text);
// All that is left of `body` (null is ""). kTooLarge over `size_bytes_max`.
[[nodiscard]] Async<std::string> read_all(std::unique_ptr<Body> body, std::size_t size_bytes_max);

struct Response;

// What a server can send besides its handler's response. Nothing here waits. It lives as long as
// the handler's call and the response's body.
class Responder {
 public:
  virtual ~Responder() = default;
  // Sends an interim response with status 102. Only before the response or begin().
  virtual void inform(const Headers& headers) = 0;

  // Whether the two below may be called.
  [[nodiscard]] virtual bool can_begin() const { return false; }

  // Sends the head of a response of unknown length now. The handler's response then adds only its
  // body.
  virtual void begin(const Response& /*head*/) {}

  // Adds bytes to a body of unknown length: after begin(), or between two of its pieces. They are
  // dropped while the caller does not read.
  virtual void insert(std::string_view /*bytes*/) {}
};

struct Request {
  std::string method = "GET";
  std::string target = "/";  // path and query, percent-encoded as it stands on the wire
  Headers headers = {};
  std::unique_ptr<Body> body = nullptr;  // null: none

  // What the server knows of its caller; empty on the client side.
  std::string peer = {};  // "10.0.0.1:1234"
  std::vector<std::string> peer_certificates_pem =
      {};  // the verified client certificate first; empty without one
  Responder* responder = nullptr;  // null if the server has none

  [[nodiscard]] std::string_view path() const;   // up to '?'
  [[nodiscard]] std::string_view query() const;  // after '?', or ""
};

// What goes on with a connection in place of HTTP.
class Upgrade {
 public:
  virtual ~Upgrade() = default;
  // Has the stream to itself; the connection ends with it. Cancelled when the stream is closed, the
  // caller goes away or the server stops.
  [[nodiscard]] virtual Async<> run(std::unique_ptr<Stream> stream) = 0;
  // Ends what run() has started beside itself. Awaited between the end of run() and destruction,
  // however run() ended.
  [[nodiscard]] virtual Task<> stop() = 0;
};

struct Response {
  int status = 200;
  Headers headers = {};
  std::unique_ptr<Body> body = nullptr;
  // With status 101 and a header Upgrade: runs once the head is sent.
  std::unique_ptr<Upgrade> upgrade = nullptr;
};

[[nodiscard]] Response text_response(int status, std::string text,
                                     std::string content_type = "text/plain");
[[nodiscard]] Response json_response(int status, std::string encoded);
[[nodiscard]] std::string_view reason_phrase(int status);

}  // namespace dynamod::http
