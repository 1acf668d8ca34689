// One connection of the server. Two coroutines: run() reads and parses, answer_all() handles and
// writes; so the end of the caller is seen while a handler runs, and cancels it.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/notifier.h"
#include "base/task_group.h"
#include "http/multiplex/multiplexed_server.h"
#include "http/server/outbox.h"
#include "http/server/pour.h"
#include "http/server/request_parser.h"
#include "http/server/response_head.h"
#include "http/server/server.h"
#include "http/server/watchdog.h"

namespace dynamod::http {

class ServerConnection final : private Responder {
 public:
  // All but `stream` outlive the connection.
  ServerConnection(const Executor& executor, Clock& clock, Handler& handler,
                   const ServerOptions& options, std::unique_ptr<Stream> stream);

  // Serves to the end of the connection; not to be cancelled: abort() it.
  Task<> run();
  // The request that runs is answered, then the connection closed; at once when none runs.
  void drain();
  void abort();

  // Whether closing it loses no request: it is between two, or has refused its last.
  [[nodiscard]] bool is_idle() const;

  [[nodiscard]] bool is_closed() const { return closed_; }

 private:
  class RequestBody;
  class UpgradedStream;

  // The reading side.
  Task<> run_multiplexed(std::string received);
  [[nodiscard]] bool wants_input() const;
  void take_input(std::string bytes);
  void parse();
  void await_request(Duration limit);
  void refuse(Refusal refusal);

  // The answering side.
  Async<> answer_all();
  Async<bool> answer_one();
  Async<bool> write_response(Response response, Framing framing);
  Async<bool> write_body(std::unique_ptr<Body> body, Framing framing, std::string head);
  Async<bool> pour_chunks(PouringBody* body, std::string head);
  Async<> write(std::string bytes);
  [[nodiscard]] bool may_keep_alive(const Response& response) const;
  void inform(const Headers& headers) override;

  [[nodiscard]] bool can_begin() const override { return parser_->speaks_http_1_1(); }

  void begin(const Response& head) override;
  void insert(std::string_view bytes) override;
  Async<std::optional<std::string>> next_body_piece();
  [[nodiscard]] Request take_request();
  void next_request();
  Async<> run_upgrade(Response response, Framing framing);
  Async<std::string> next_input();
  void close();

  Clock& clock_;
  Handler& handler_;
  const ServerOptions& options_;
  std::unique_ptr<Stream> stream_;
  std::unique_ptr<RequestParser> parser_;
  std::string input_;               // read, not parsed
  std::optional<Refusal> refusal_;  // what came is no request
  std::uint64_t request_number_ = 0;
  bool answering_ = false;  // from a whole head to the end of its answer
  bool continue_sent_ = false;
  bool offers_http_2_ = false;  // in the head of the current answer
  bool ended_ = false;  // of an upgraded connection: the caller sends no more
  bool draining_ = false;
  bool closed_ = false;
  SteadyTime idle_since_ = {};
  std::optional<std::size_t> discarded_;  // set: what still comes is thrown away
  Watchdog read_watchdog_;
  Notifier parsed_;                   // for answer_all() and the request's body
  Notifier room_;                     // for run()
  std::unique_ptr<Upgrade> upgrade_;  // set: no HTTP any more, input is its own
  std::optional<Framing> begun_;      // of a head that was sent before the handler's response
  std::unique_ptr<MultiplexedServer> multiplexed_;  // set: it has the connection
  TaskGroup answering_task_;
  Outbox outbox_;
};

}  // namespace dynamod::http
