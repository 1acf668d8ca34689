// The fixture of the workloads about overload: engines that run a few requests at a time, and
// clients of two tenants that wait, give up or retry. The guarantee about refusals is checked here.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>

#include "base/interruptible.h"
#include "sim/gateway/cluster.h"

namespace dynamod::sim {

class LoadTest : public ClusterTest {
 protected:
  static constexpr std::size_t kPromptTokens = 1000;

  // An answer takes a second.
  struct Client {
    std::string tenant;  // "quiet" or "loud"
    Duration patience = std::chrono::minutes(10);
    bool streams = false;
    std::string mark = "request";  // the start of its x-request-id
    std::string group = {};        // its key in `seen`; by default the tenant
    std::string model = "all";
    Duration patience_max = {};  // if set, each request has a random patience up to this
    int retries = 0;             // as an SDK makes them
    std::string user_agent = "sdk";
  };

  // What a group's clients have seen, for each attempt.
  struct Seen {
    std::size_t answered = 0;
    std::size_t refused = 0;
    std::size_t failed = 0;
    std::size_t abandoned = 0;
    Duration slowest_refusal = {};

    [[nodiscard]] std::size_t lost() const { return refused + failed + abandoned; }
  };

  explicit LoadTest(ClusterOptions options = {}) : ClusterTest(options) {}

  void SetUp() override;
  void TearDown() override;

  // All three work in the background.
  void send(const Client& client, int count);
  void offer(const Client& client, double per_second, Duration time);
  // Each of `count` clients sends a request when its last one has ended.
  void keep_open(const Client& client, int count, Duration time);

  // Cancels this share of the open requests of keep_open().
  void cancel(unsigned percent);

  void finish() { environment.loop.await(clients_.wait_idle()); }

  // Answers a second, if every engine is always full.
  [[nodiscard]] double capacity();
  [[nodiscard]] std::size_t answered() const;

  std::map<std::string, Seen> seen;

 private:
  Async<> arrive(Client client, double per_second, SteadyTime end);
  Async<> repeat(Client client, std::size_t number, SteadyTime end);
  Async<> ask(Client client);
  Async<int> exchange(Client client);
  void check_refusal(const std::string& tenant);

  std::size_t sent_ = 0;
  std::map<std::string, std::size_t> open_;  // by tenant
  std::map<std::size_t, std::shared_ptr<Interruption>> pool_;
  TaskGroup clients_{environment.loop.executor()};
};

}  // namespace dynamod::sim
