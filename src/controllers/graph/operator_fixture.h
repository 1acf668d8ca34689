// An operator of graphs beside a real API server, in virtual time; and what else a cluster has,
// played by a few lines: Deployments whose pods are ready when the test says so.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/document/yaml.h"
#include "controllers/graph/graph_operator.h"
#include "kube/runtime/leader_gate.h"
#include "local/apiserver/api_server_fixture.h"
#include "testing/sim_net.h"

namespace dynamod::controllers::graph {

inline constexpr const char* kApiAddress = "api:80";

// Writes that arrived, as "PATCH deployments/x", without events: they are no part of what is
// wanted. The process dies when the given number of places before and after them was passed.
class Writes final : public http::Transport {
 public:
  Writes(http::Transport& inner, runtime::LeaderGate& life) : inner_(inner), life_(life) {}

  Async<http::Response> send(Url peer, http::Request request, http::SendOptions options) override {
    const std::string path = request.target.substr(0, request.target.find('?'));
    if (request.method == "GET" || path.contains("/events"))
      return inner_.send(std::move(peer), std::move(request), options);
    return write(std::move(peer), std::move(request), options, path);
  }

  [[nodiscard]] std::size_t count() const {
    std::size_t sum = 0;
    for (const auto& [what, number] : times) sum += number;
    return sum;
  }

  std::map<std::string, std::size_t> times;
  std::string refused;     // "POST services/x": the API server answers it with 422
  std::size_t deadly = 0;  // 0: never

 private:
  Async<http::Response> write(Url peer, http::Request request, http::SendOptions options,
                              std::string path);

  void pass() {
    if (++passed_ == deadly) life_.close();
  }

  http::Transport& inner_;
  runtime::LeaderGate& life_;
  std::size_t passed_ = 0;
};

// One process.
class OperatorLife {
 public:
  OperatorLife(testing::SimLoop& loop, testing::SimNet& net, Log& log, GraphOperatorOptions options)
      : loop_(loop),
        gate_(loop),
        net_(net.client("operator")),
        gated_(*net_, gate_),
        writes(gated_, gate_),
        client_(writes, loop, access()),
        events_({{loop.executor(), loop, loop.rng(), log, metrics_}, client_},
                {.controller = "dynamod.dev/operator", .instance = "test"}),
        operator_({{loop.executor(), loop, loop.rng(), log, metrics_},
                   no_faults_,
                   client_,
                   events_,
                   *net_},
                  std::move(options)) {
    gate_.open_for_good();
    events_.start();
    operator_.start();
  }

  ~OperatorLife() {
    gate_.close();
    loop_.await(operator_.stop());
    loop_.await(events_.stop());
  }

  OperatorLife(const OperatorLife&) = delete;
  OperatorLife& operator=(const OperatorLife&) = delete;

  [[nodiscard]] bool dead() const { return !gate_.open(); }

  [[nodiscard]] bool ready() const { return operator_.ready(); }

  [[nodiscard]] std::string metrics_text() const { return metrics_.text(); }

 private:
  static client::ClusterAccess access() {
    client::ClusterAccess access;
    access.server = {.scheme = "http", .host = "api", .port = 80, .target = "/"};
    access.credentials = client::fixed_token(std::string(apiserver::kAdminToken));
    return access;
  }

  testing::SimLoop& loop_;
  Metrics metrics_;
  runtime::LeaderGate gate_;
  Faults no_faults_;
  std::unique_ptr<http::Transport> net_;
  runtime::GatedTransport gated_;

 public:
  Writes writes;

 private:
  client::KubeClient client_;
  runtime::EventRecorder events_;
  GraphOperator operator_;
};

class GraphOperatorTest : public apiserver::ApiServerTest {
 protected:
  GraphOperatorTest() { net_.listen(kApiAddress, *server_); }

  // The kinds of graphs, as a cluster gets them.
  void install_kinds();

  OperatorLife& start(GraphOperatorOptions options = {}) {
    life_.reset();
    life_ = std::make_unique<OperatorLife>(loop_, net_, log_, std::move(options));
    return *life_;
  }

  void stop() { life_.reset(); }

  // As `kubectl apply --server-side`.
  void apply(const std::string& yaml);
  void patch(const std::string& path, const std::string& merge_patch);
  void rewrite_annotation(const std::string& path, std::string_view key, std::string_view value);

  [[nodiscard]] json::object get(const std::string& path) { return ask("GET", path).body(); }

  [[nodiscard]] bool exists(const std::string& path) { return ask("GET", path).status == 200; }

  // "deployments/my-deployment-worker", sorted: all that is there of the kinds that are rendered.
  [[nodiscard]] std::vector<std::string> objects();
  [[nodiscard]] std::vector<std::string> events();  // "<reason> <name>"
  // The graph "g", and what was made for it: nobody collects garbage here.
  void remove_all();
  // All pods of all Deployments run, of the newest template.
  void serve_pods();

  void run(Duration duration = std::chrono::seconds(3)) { loop_.run_for(duration); }

  testing::SimNet net_{loop_};
  std::unique_ptr<OperatorLife> life_;
};

inline std::string path_of(const std::string& group, const std::string& resource,
                           const std::string& name = "") {
  const std::string base = group == "v1" ? "/api/v1" : "/apis/" + group;
  return base + "/namespaces/default/" + resource + (name.empty() ? "" : "/" + name);
}

inline std::string graph_path(const std::string& name) {
  return path_of("nvidia.com/v1beta1", "dynamographdeployments", name);
}

inline std::string component_path(const std::string& name) {
  return path_of("nvidia.com/v1beta1", "dynamocomponentdeployments", name);
}

inline std::string deployment_path(const std::string& name) {
  return path_of("apps/v1", "deployments", name);
}

}  // namespace dynamod::controllers::graph
