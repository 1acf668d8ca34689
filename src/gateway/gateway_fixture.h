// A gateway in virtual time, with a scripted API server, scripted agents, and clients.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "base/text/hash.h"
#include "gateway/gateway.h"
#include "gateway/requests/request_handler.h"
#include "gateway/scripted_agent_fixture.h"
#include "kube/runtime/runtime_fixture.h"
#include "protocol/lora/base_model.h"

namespace dynamod::gateway {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::HasSubstr;
using ::testing::Not;

// What a client has received so far.
struct ClientCall {
  bool is_done = false;
  bool is_cut = false;  // the body ended with an error
  int status = 0;
  http::Headers headers = {};
  std::string body = {};
  Duration took = {};
  std::shared_ptr<Interruption> leave = std::make_shared<Interruption>();

  [[nodiscard]] std::string error(const std::string& member) const {
    return string_at(decode_json(body).value_or(nullptr), "error." + member);
  }

  [[nodiscard]] std::string worker() const { return headers.get("x-dynamod-worker"); }
};

class GatewayTest : public runtime::RuntimeTest {
 protected:
  GatewayTest() {
    api.serve({.group = "nvidia.com",
               .version = "v1alpha1",
               .plural = "dynamomodels",
               .kind = "DynamoModel"});
  }

  void TearDown() override {
    loop.await(clients_.stop());
    if (!gateway_) return;
    loop.await(handler_->stop());
    loop.await(gateway_->stop());
    EXPECT_EQ(gateway_->shared().memory.used(), 0);
    EXPECT_EQ(metrics.gauge("dynamod_gateway_in_flight", "").value(), 0);
  }

  [[nodiscard]] Context context() { return {loop.executor(), loop, loop.rng(), log, metrics}; }

  void start() {
    gateway_.emplace(GatewayServices{context(), peer.client, net}, options_);
    handler_.emplace(context(), gateway_->shared(), net);
    gateway_->start();
    propagate();
  }

  // Long enough for a watch event or an agent's update to arrive.
  void propagate() { loop.run_for(milliseconds(250)); }

  // An accepted OnDemand adapter on "base", whose object has the same name. `patch` is merged in.
  void declare(const std::string& name, const json::value& patch = json::object()) {
    const json::value accepted{
        {"modelName", name}, {"sourceHash", sha256_hex(uri_of(name))}, {"revision", "r1"}};
    json::value model{{"apiVersion", "nvidia.com/v1alpha1"},
                      {"kind", "DynamoModel"},
                      {"metadata", {{"namespace", "ns"}, {"name", name}}},
                      {"spec",
                       {{"modelName", name},
                        {"baseModelName", "base"},
                        {"modelType", "lora"},
                        {"source", json::object{{"uri", uri_of(name)}}},
                        {"placement", json::object{{"policy", "OnDemand"}}}}},
                      {"status", {{"observedGeneration", 1}, {"accepted", accepted}}}};
    merge(model, patch);
    api.put(std::move(model));
  }

  static std::string uri_of(const std::string& name) { return "s3://b/" + name + "?secret=1"; }

  static json::value parsed(std::string_view text) { return decode_json(text).value(); }

  [[nodiscard]] placement::Copy copy_of(const std::string& name) const {
    const json::value model = api.find("dynamomodels", "ns", name).value();
    return {.version = {string_at(model, "metadata.uid"), sha256_hex(uri_of(name)), "r1"},
            .name = name};
  }

  // The pods are w0, w1 and so on.
  ScriptedAgent& add_worker(const json::value& patch = json::object(),
                            const std::string& base = "base") {
    const std::size_t index = agents_.size();
    net.listen(address_of(index), agents_.emplace_back(loop));
    const json::object labels{{lora::kBaseModelHashLabel, lora::base_model_hash(base)}};
    const json::object annotations{{lora::kBaseModelAnnotation, base}};
    json::value pod{{"apiVersion", "v1"},
                    {"kind", "Pod"},
                    {"metadata",
                     {{"namespace", "ns"},
                      {"name", fmt::format("w{}", index)},
                      {"labels", labels},
                      {"annotations", annotations}}},
                    {"status",
                     {{"phase", "Running"},
                      {"podIP", fmt::format("10.0.0.{}", index)},
                      {"conditions", parsed(R"([{"type":"Ready","status":"True"}])")}}}};
    merge(pod, patch);
    api.put(std::move(pod));
    return agents_.back();
  }

  static std::string address_of(std::size_t index) { return fmt::format("10.0.0.{}:9090", index); }

  static http::Request post(std::string body, std::string path = "/v1/chat/completions") {
    return {.method = "POST", .target = std::move(path), .body = http::text_body(std::move(body))};
  }

  static http::Request chat(const std::string& model) {
    return post(R"({"messages":["a prompt"],"model":")" + model + "\"}");
  }

  ClientCall& begin(http::Request request) {
    ClientCall& call = calls_.emplace_back();
    clients_.spawn("client", run_client(&call, std::move(request)));
    return call;
  }

  ClientCall& finish(ClientCall& call) {
    EXPECT_TRUE(loop.run_until([&call] { return call.is_done; }, std::chrono::minutes(15)));
    return call;
  }

  ClientCall& send(http::Request request) { return finish(begin(std::move(request))); }

  [[nodiscard]] std::string scrape() {
    http::Response response = loop.await(gateway_->handle({.target = "/metrics"})).value();
    return loop.await(http::read_all(std::move(response.body), SIZE_MAX)).value();
  }

  void cut() { handler_->cut(); }

  [[nodiscard]] std::string logged() const { return fmt::to_string(fmt::join(lines, "\n")); }

  GatewayOptions options_{.name_space = "ns"};
  std::deque<ScriptedAgent> agents_;
  std::optional<Gateway> gateway_;

 private:
  static void merge(json::value& target, const json::value& patch) {
    if (!patch.is_object() || !target.is_object()) {
      target = patch;
      return;
    }
    for (const auto& [key, value] : patch.get_object()) {
      merge(target.get_object()[key], value);
      if (value.is_null()) target.get_object().erase(key);
    }
  }

  Async<> run_client(ClientCall* call, http::Request request) {
    const SteadyTime started = loop.now();
    const auto ended = co_await interruptible(call->leave, exchange(call, std::move(request)));
    call->is_cut = !ended || !*ended;
    call->took = loop.now() - started;
    call->is_done = true;
    co_return Result<>();
  }

  Async<> exchange(ClientCall* call, http::Request request) {
    CO_TRY(const http::Response response, co_await handler_->handle(std::move(request)));
    call->status = response.status;
    call->headers = response.headers;
    for (;;) {
      CO_TRY(const std::optional<std::string> piece, co_await response.body->next());
      if (!piece) co_return Result<>();
      call->body += *piece;
    }
  }

  std::optional<RequestHandler> handler_;
  std::deque<ClientCall> calls_;
  TaskGroup clients_{loop.executor()};
};

}  // namespace dynamod::gateway
