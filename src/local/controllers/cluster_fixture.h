// The embedded API server with all controllers of this layer beside it, and a played kubelet that
// makes pods run, in virtual time.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "local/apiserver/api_server_fixture.h"
#include "local/controllers/controllers.h"
#include "testing/sim_net.h"

namespace dynamod::controllers::builtin {

using namespace std::chrono_literals;

inline const std::string kApiAddress = "127.0.0.1:6443";
inline const std::string kPods = "/api/v1/namespaces/default/pods";

// Runs the pods of the node "here": each is Running and Ready after `start`, and gone `grace` after
// its deletion began.
class PlayedKubelet {
 public:
  PlayedKubelet(runtime::InformerServices services)
      : services_(services), pods_(services, {}), tasks_(services.executor) {
    pods_.on_change([this](const PodPtr& before, const PodPtr& now) {
      if (!now || now->spec.node_name != "here") return;
      const bool new_here = !before || before->spec.node_name.empty();
      if (new_here) tasks_.spawn("run pod", run_pod(now));
      if (now->metadata.deleting() && (new_here || !before->metadata.deleting()))
        tasks_.spawn("end pod", end_pod(now));
    });
    pods_.start();
  }

  Task<> stop() {
    co_await tasks_.stop();
    co_await pods_.stop();
  }

  // Of pods that begin from now on.
  std::function<bool(const Pod&)> is_well = [](const Pod&) { return true; };
  std::string network = "127.0.1.";
  Duration start = 20ms;
  Duration grace = 20ms;

 private:
  Async<> run_pod(PodPtr pod) {
    const std::string ip = network + std::to_string(++last_ip_);
    co_await services_.clock.sleep_for(start);
    const std::string since = format_time(services_.clock.wall());
    const char* const ready = is_well(*pod) ? "True" : "False";
    json::value patch = {
        {"status",
         {{"phase", "Running"},
          {"podIP", ip},
          {"podIPs", json::array{json::object{{"ip", ip}}}},
          {"conditions", json::array{json::object{{"type", "PodScheduled"}, {"status", "True"}},
                                     json::object{{"type", "Ready"},
                                                  {"status", ready},
                                                  {"lastTransitionTime", since}}}}}}};
    const client::PatchOptions options{.subresource = "status"};
    (void)co_await services_.client.merge_patch(Pod::kType, pod->metadata.key(), std::move(patch),
                                                options);
    co_return Result<>{};
  }

  Async<> end_pod(PodPtr pod) {
    co_await services_.clock.sleep_for(grace);
    client::RawCall call{
        .method = "DELETE",
        .target = Pod::kType.object_path(pod->metadata.key()),
        .body = R"({"kind":"DeleteOptions","apiVersion":"v1","gracePeriodSeconds":0})"};
    (void)co_await services_.client.call(std::move(call));
    co_return Result<>{};
  }

  runtime::InformerServices services_;
  runtime::Informer<Pod> pods_;
  int last_ip_ = 0;
  TaskGroup tasks_;
};

class ClusterTest : public apiserver::ApiServerTest {
 protected:
  ClusterTest() {
    net_.listen(kApiAddress, *server_);
    create("/api/v1/nodes", R"({"kind":"Node","metadata":{"name":"here"},"status":{
        "allocatable":{"cpu":"4","memory":"8Gi","pods":"110"}}})");
    kubelet_ = std::make_unique<PlayedKubelet>(services(kubelet_client_));
    start_controllers();
  }

  ~ClusterTest() override {
    stop_controllers();
    loop_.await(kubelet_->stop());
  }

  [[nodiscard]] runtime::InformerServices services(client::KubeClient& client) {
    return {{loop_.executor(), loop_, loop_.rng(), log_, metrics_}, client};
  }

  void start_controllers() {
    controllers_ = std::make_unique<Controllers>(
        services(client_),
        ControllersOptions{.authority_pem = "a certificate", .instance = "test"});
    controllers_->start();
  }

  void stop_controllers() {
    if (controllers_) loop_.await(controllers_->stop());
    controllers_.reset();
  }

  void create(const std::string& collection, const std::string& object) {
    const auto answer = ask("POST", collection, object);
    EXPECT_EQ(answer.status, 201) << answer.text;
  }

  void merge(const std::string& path, const std::string& patch) {
    const auto answer =
        ask("PATCH", path, patch, {{"Content-Type", "application/merge-patch+json"}});
    EXPECT_EQ(answer.status, 200) << answer.text;
  }

  [[nodiscard]] json::array list(const std::string& collection) {
    json::object body = ask("GET", collection).body();
    return body["items"].is_array() ? body["items"].get_array() : json::array();
  }

  [[nodiscard]] bool exists(const std::string& path) { return ask("GET", path).status == 200; }

  [[nodiscard]] std::string text_at(const std::string& path, std::string_view field) {
    return string_at(ask("GET", path).body(), field);
  }

  [[nodiscard]] std::int64_t number_at(const std::string& path, std::string_view field) {
    const json::value body = ask("GET", path).body();
    const json::value* const value = find_json(body, field);
    return value != nullptr && value->is_number() ? value->to_number<std::int64_t>() : 0;
  }

  // "True NewReplicaSetAvailable"; "" when there is none of that type.
  [[nodiscard]] std::string condition(const std::string& path, std::string_view type) {
    const json::value body = ask("GET", path).body();
    const json::value* const conditions = find_json(body, "status.conditions");
    if (conditions == nullptr) return "";
    for (const json::value& each : conditions->as_array())
      if (string_at(each, "type") == type)
        return string_at(each, "status") + " " + string_at(each, "reason");
    return "";
  }

  [[nodiscard]] bool soon(const std::function<bool()>& done, Duration limit = 10s,
                          Duration step = 10ms) {
    for (const SteadyTime end = loop_.now() + limit; loop_.now() < end; loop_.run_for(step))
      if (done()) return true;
    return done();
  }

  // Notes of events with this reason, in any order.
  [[nodiscard]] std::vector<std::string> notes(std::string_view reason) {
    std::vector<std::string> found;
    for (const json::value& event : list("/apis/events.k8s.io/v1/events"))
      if (string_at(event, "reason") == reason) found.push_back(string_at(event, "note"));
    return found;
  }

  testing::SimNet net_{loop_};
  std::unique_ptr<http::Transport> transport_ = net_.client("controllers");
  client::KubeClient client_{*transport_, loop_, access()};
  std::unique_ptr<http::Transport> kubelet_transport_ = net_.client("kubelet");
  client::KubeClient kubelet_client_{*kubelet_transport_, loop_, access()};
  std::unique_ptr<PlayedKubelet> kubelet_;
  std::unique_ptr<Controllers> controllers_;

 private:
  static client::ClusterAccess access() {
    client::ClusterAccess access;
    access.server = {.scheme = "http", .host = "127.0.0.1", .port = 6443, .target = "/"};
    access.credentials = client::fixed_token(std::string(apiserver::kAdminToken));
    return access;
  }
};

}  // namespace dynamod::controllers::builtin
