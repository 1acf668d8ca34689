// The clients. Each checks that its answer is whole and comes from weights that may answer for the
// name it asked for. They never retry.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/task_group.h"
#include "sim/gateway/gateway_process.h"
#include "sim/gateway/models.h"

namespace dynamod::sim {

using Gateways = std::vector<std::unique_ptr<GatewayProcess>>;

// The clients of a graph have this API key.
inline constexpr const char* kClientKey = "the-key";

struct Question {
  std::string model;
  bool is_streamed = false;
  std::size_t tokens = 16;       // the mock's answer has 15, and then repeats
  std::string mark = "request";  // the start of its x-request-id
  Duration start_wait = {};      // It may wait this much longer than usual, for workers to start.
};

class Traffic {
 public:
  // All outlive the traffic. stop() it before it is destroyed.
  Traffic(Environment& environment, const Models& models, const Gateways& gateways)
      : environment_(environment),
        models_(models),
        gateways_(gateways),
        transport_(&environment.net),
        tasks_(environment.loop.executor()) {}

  // Sends the requests through `transport`, which must outlive the traffic, instead of SimNet.
  void use(http::Transport& transport) { transport_ = &transport; }

  // Random requests for these names, the first ones more often, through all ready gateways. Some
  // are long, some are streamed, and some clients leave early.
  void start(std::vector<std::string> names, unsigned per_second);
  // Sends no more of them, and runs the loop until all requests have ended.
  void finish();

  // Sends one request in the background.
  void send(GatewayProcess& gateway, Question question);
  // The same from a client that closes its connection after `patience`. It counts as no failure.
  void send_and_leave(GatewayProcess& gateway, Question question, Duration patience);
  // Runs the loop until the answer has ended. Returns the digest of its weights, "base", or what
  // went wrong.
  [[nodiscard]] std::string ask(GatewayProcess& gateway, const std::string& model);

  // One request. Returns the digest of its weights, or "base".
  Async<std::string> exchange(GatewayProcess* gateway, Question question);

  [[nodiscard]] std::size_t answered() const { return answered_; }

  // Of the requests in the background since the last call.
  [[nodiscard]] std::vector<std::string> take_failures() { return std::exchange(failures_, {}); }

  Task<> stop() { return tasks_.stop(); }

 private:
  Async<> generate(std::vector<std::string> names, unsigned per_second);
  Async<> count(Async<std::string> answer);
  Async<> leave_early(Async<std::string> answer, Duration patience);

  Environment& environment_;
  const Models& models_;
  const Gateways& gateways_;
  http::Transport* transport_;
  bool is_generating_ = false;
  std::size_t sent_ = 0;
  std::size_t answered_ = 0;
  std::vector<std::string> failures_;
  TaskGroup tasks_;
};

}  // namespace dynamod::sim
