// One connection of the pooled transport. Its reader runs for as long as the connection is open, so
// it sees the peer close an idle connection, and a response that overtakes its request.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/interruptible.h"
#include "base/notifier.h"
#include "http/pool/read_gatherer.h"
#include "http/pool/response_reader.h"
#include "http/server/watchdog.h"
#include "http/transport.h"

namespace dynamod::http {

// The limits of one request and its response.
struct ExchangeLimits {
  SteadyTime start = {};  // `deadline` and `head` count from here
  std::optional<Duration> deadline = std::nullopt;
  std::optional<Duration> head = std::nullopt;
  std::optional<Duration> silence = std::nullopt;
  std::size_t response_bytes_max = 0;
  // It gathers the reads of an answer of unknown length, after its first pieces.
  ReadGatherer* gatherer = nullptr;
};

//   idle --begin()--> sending --all written--> sent --rest()--> idle
//
// Any phase can end in close(). What was received before can still be read.
class PooledConnection {
 public:
  // `clock` outlives the connection.
  PooledConnection(const Executor& executor, Clock& clock, std::string address,
                   std::unique_ptr<Stream> stream);

  // Reads until the connection is closed.
  Task<> read_until_closed();

  // `observer` may be null. It lives until head() has returned, or until rest().
  void begin(std::string_view method, const ExchangeLimits& limits, SendObserver* observer);
  // These two send the request. They report no error of the connection, because a peer that stops
  // reading may have answered: head() decides.
  Task<> write_request(std::string bytes);
  // `length` is that of body_length(). Stops early if the response makes the rest pointless.
  // Returns the errors of `body`.
  Async<> upload(std::string head, std::unique_ptr<Body> body, std::optional<std::uint64_t> length);
  // The response without its body.
  Async<Response> head();
  // These work like http::pour() and Body::size().
  Async<bool> pour(Taker take);

  [[nodiscard]] std::optional<std::uint64_t> bytes_left() const { return response_->bytes_left(); }

  // Ends the exchange. Returns true if the connection is idle now, for at most `idle_limit`;
  // otherwise it is closed.
  [[nodiscard]] bool rest(Duration idle_limit);
  void close();

  [[nodiscard]] bool closed() const { return closed_; }

  [[nodiscard]] const std::string& address() const { return address_; }

 private:
  enum class Phase : std::uint8_t { kIdle, kSending, kSent };

  class Pouring;

  // No bytes stand for the end of the connection.
  void receive(std::string_view bytes);
  void note_sent();
  void hand_over();
  [[nodiscard]] bool buffer_full() const;
  Async<> write_pieces(std::string out, std::unique_ptr<Body> body,
                       std::optional<std::uint64_t> length);
  // Arms the timer for the deadline, or for `limit` after `since` if that is earlier.
  void watch(SteadyTime since, std::optional<Duration> limit);
  void time_out(Duration limit);
  void fail_with(Error error);

  Clock& clock_;
  std::string address_;
  std::unique_ptr<Stream> stream_;
  Phase phase_ = Phase::kIdle;
  bool closed_ = false;
  bool is_reused_ = false;
  ExchangeLimits limits_;
  std::optional<ResponseReader> response_;  // empty while idle
  std::size_t bytes_taken_ = 0;
  unsigned pieces_taken_ = 0;
  std::optional<Error> failure_;
  SendObserver* observer_ = nullptr;
  Pouring* pouring_ = nullptr;            // set while pour() runs
  std::shared_ptr<Interruption> upload_;  // set while upload() runs
  Watchdog watchdog_;
  Notifier progress_;  // It wakes the caller.
  Notifier room_;      // It wakes the reader.
};

}  // namespace dynamod::http
