// What all simulated processes share: time, the network and its partitions, the API server, the
// log, and the list of violated invariants.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/broadcast.h"
#include "base/context.h"
#include "protocol/placement/capabilities.h"
#include "protocol/placement/slots.h"
#include "sim/gateway/batch_scheduler.h"
#include "sim/gateway/pipe_net.h"
#include "sim/gateway/request_history.h"
#include "sim/pod_reporter.h"
#include "testing/scripted_api.h"
#include "testing/sim_loop.h"
#include "testing/sim_net.h"

namespace dynamod::sim {

inline constexpr const char* kBaseModel = "acme/base";

// What one request has caused in engines.
struct Harm {
  int errors = 0;
  int deaths = 0;
};

// One request, as its client has seen it.
struct SeenRequest {
  std::string model;
  std::string gateway;
  SteadyTime begun;
  std::optional<SteadyTime> ended = {};
  bool was_answered = false;
  bool is_long = false;  // it asks for an answer that takes many seconds
};

inline constexpr const char* kFrontendAddress = "frontend:8000";

// The last two are Dynamo's workers, behind its frontend.
enum class Fleet : std::uint8_t { kPlain, kAggregated, kDisaggregated };

struct ClusterOptions {
  int operators = 2;
  int gateways = 2;
  int workers = 3;  // and one more with prefill workers
  placement::Slots slots = {.host = 6, .batch = 3};
  unsigned cache_eviction_percent = 30;  // of the released files, whenever an agent releases any
  // Agents admit only the callers that --agent-auth does, and copy files from each other. The
  // source policy has an allow-list.
  bool is_strict = false;
  Fleet fleet = Fleet::kPlain;
  bool has_fair_queue = true;  // false is --no-fair-queue, for agents and gateways
  bool has_publishing = false;
  // Operators also run the graph controller. Clients need a key, and use real HTTP on `pipes`.
  bool has_graph = false;
  std::size_t sequences = 2;  // that a Dynamo worker reports, and that LoadTest's engines run
  // Engines follow BatchScheduler, with `sequences`. Requests reach gateways and agents by real
  // HTTP on Environment::pipes, and are recorded in Environment::histories.
  bool is_real_size = false;
  bool has_warm_disks = false;                       // no adapter needs a download
  Duration worker_grace = std::chrono::seconds(30);  // terminationGracePeriodSeconds
  std::string worker_hook = std::string(placement::kDrainPath);

  [[nodiscard]] bool has_frontend() const { return fleet != Fleet::kPlain; }

  [[nodiscard]] bool has_http_clients() const { return is_real_size || has_graph; }
};

class Environment {
 public:
  Environment(std::uint64_t seed, ClusterOptions cluster)
      : options(cluster),
        loop(seed),
        api(loop.executor(), loop),
        net(loop),
        pipes(loop.executor()) {}

  const ClusterOptions options;
  testing::SimLoop loop;
  testing::ScriptedApi api;
  testing::SimNet net;
  PipeNet pipes;
  std::map<std::string, RequestHistory> histories;  // by x-request-id
  std::map<std::string, Harm> harm;                 // by x-request-id
  std::set<std::string> failing_weights;  // digests; engines answer their requests with 500
  std::deque<SeenRequest> requests;

  [[nodiscard]] bool chance(unsigned percent) { return loop.rng().between(1, 100) <= percent; }

  [[nodiscard]] std::size_t below(std::size_t end) { return loop.rng().between(0, end - 1); }

  [[nodiscard]] Duration between(Duration low, Duration high);

  // Traffic between the client and the address stalls, on open connections too, and is delivered
  // late when the partition ends. It works for servers behind a Port.
  void partition(const std::string& client, const std::string& address);
  void heal();
  Task<> wait_connected(std::string peer, std::string address);

  void note(const std::string& line);
  void violate(const std::string& invariant);

  [[nodiscard]] const std::deque<std::string>& lines() const { return lines_; }

  [[nodiscard]] const std::vector<std::string>& violations() const { return violations_; }

  // Lets a test of the checks themselves expect violations.
  [[nodiscard]] std::vector<std::string> take_violations() {
    return std::exchange(violations_, {});
  }

 private:
  std::set<std::pair<std::string, std::string>> partitions_;  // Request::peer and address
  Broadcast healed_;
  std::deque<std::string> lines_;
  std::vector<std::string> violations_;
};

// Adds a request to Environment::requests. It ends, unanswered by default, with this object.
class RequestEntry {
 public:
  RequestEntry(Environment& environment, std::string model, std::string gateway)
      : clock_(environment.loop),
        seen_(environment.requests.emplace_back(std::move(model), std::move(gateway),
                                                clock_.now())) {}

  RequestEntry(const RequestEntry&) = delete;
  RequestEntry& operator=(const RequestEntry&) = delete;

  ~RequestEntry() { seen_.ended = clock_.now(); }

  void note_long() { seen_.is_long = true; }

  void note_answer() { seen_.was_answered = true; }

 private:
  const Clock& clock_;
  SeenRequest& seen_;
};

// The log and the metrics of one process.
class ProcessContext {
 public:
  ProcessContext(Environment& environment, const std::string& name);

  [[nodiscard]] Context get() { return {loop_.executor(), loop_, loop_.rng(), log_, metrics_}; }

 private:
  testing::SimLoop& loop_;
  Log log_;
  Metrics metrics_;
};

// A server's address, at which partitions take effect. It outlives the responses.
class Port final : public http::Handler {
 public:
  Port(Environment& environment, std::string address, http::Handler& server)
      : environment_(environment), address_(std::move(address)), server_(server) {}

  void open() { environment_.net.listen(address_, *this); }

  // Breaks the open connections.
  void close() { environment_.net.close(address_); }

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  Environment& environment_;
  std::string address_;
  http::Handler& server_;
};

[[nodiscard]] Url url_of(const std::string& address);

}  // namespace dynamod::sim
