// Bytes both ways: a socket, a TLS connection or a simulated link. HTTP is parsed over this, never
// over a socket.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/async.h"

namespace dynamod::base {

inline constexpr std::size_t kStreamReadMax =
    std::size_t{16} * 1024;  // what one read gives at most

class Stream {
 public:
  virtual ~Stream() = default;
  // At least one byte and at most kStreamReadMax; "" at the end. Errors: kUnavailable (reset and
  // the like).
  [[nodiscard]] virtual Async<std::string> read() = 0;
  // Returns when all of it is with the peer's kernel (so back-pressure is natural).
  [[nodiscard]] virtual Async<> write(std::string bytes) = 0;

  // Passes what arrives to `take`, as read() would return it, until `take` returns false. Returns
  // true if the stream has ended instead. It must not be cancelled; close() ends it.
  [[nodiscard]] virtual Async<bool> read_while(std::function<bool(std::string_view)> take) {
    for (;;) {
      CO_TRY(const std::string bytes, co_await read());
      if (bytes.empty()) co_return true;
      if (!take(bytes)) co_return false;
    }
  }

  // Writes what needs no waiting, and returns its size. It may be 0 at any time; errors are left
  // to write(). Not while a write() runs.
  [[nodiscard]] virtual std::size_t try_write(std::string_view /*bytes*/) { return 0; }

  // Nothing more will be written: the peer sees the end, and may still send. Does nothing where
  // that cannot be told (TLS).
  virtual void close_write() {}

  // No more reads or writes; the peer sees the end. Pending ones fail.
  virtual void close() = 0;
  // "10.0.0.1:1234", for logs.
  [[nodiscard]] virtual std::string peer() const = 0;

  // Under TLS and after the first read: the peer's verified certificate first, then its chain; else
  // empty.
  [[nodiscard]] virtual std::vector<std::string> peer_certificates_pem() const { return {}; }
};

}  // namespace dynamod::base
