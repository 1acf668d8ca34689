// A scripted API server and scripted pods in virtual time, with an Observer of them.
#pragma once

#include <map>
#include <string>

#include "kube/runtime/runtime_fixture.h"
#include "ui/view/observer.h"

namespace dynamod::view {

inline const testing::ScriptedType kScriptedModels{"nvidia.com", "v1alpha1", "dynamomodels",
                                                   "DynamoModel"};

// A pod without an answer hangs.
class ScriptedPods final : public http::Transport {
 public:
  explicit ScriptedPods(Clock& clock) : clock_(clock) {}

  Async<http::Response> send(Url peer, http::Request request,
                             http::SendOptions /*options*/) override {
    ++calls;
    if (refusal) co_return std::unexpected(*refusal);
    const auto answer = answers.find(peer.host + request.target);
    if (answer != answers.end()) co_return answer->second(request);
    if (request.target == telemetry::kActivityPath) co_return http::text_response(404, "");
    co_await clock_.sleep_for(std::chrono::hours(1));
    co_return fail(Error::Kind::kTimeout, "no answer");
  }

  void answer(const std::string& pod_and_path, const std::string& body) {
    answers[pod_and_path] = [body](http::Request& /*request*/) {
      return http::text_response(200, body);
    };
  }

  std::map<std::string, std::function<http::Response(http::Request&)>> answers;
  std::optional<Error> refusal;
  int calls = 0;

 private:
  Clock& clock_;
};

class ObservedCluster : public runtime::RuntimeTest {
 protected:
  ObservedCluster() {
    api.serve(kScriptedModels);
    observer.start();
  }

  ~ObservedCluster() override { loop.await(observer.stop()); }

  void put_model(const std::string& name, const json::value& status = json::object()) {
    api.put({{"apiVersion", "nvidia.com/v1alpha1"},
             {"kind", "DynamoModel"},
             {"metadata", {{"namespace", "ns"}, {"name", name}}},
             {"spec",
              {{"modelName", name},
               {"baseModelName", "base"},
               {"modelType", "lora"},
               {"source", {{"uri", "https://host/a?secret"}}}}},
             {"status", status}});
  }

  void put_worker(const std::string& name) {
    put_pod(name, {{kinds::kBaseModelHashLabel, lora::base_model_hash("base")}});
  }

  void put_gateway(const std::string& name) {
    put_pod(name, {{kinds::kComponentTypeLabel, "gateway"}});
  }

  void put_pod(const std::string& name, const json::object& labels) {
    const json::object container{{"name", "main"}, {"args", json::array{"gateway"}}};
    const json::object ready{{"type", "Ready"}, {"status", "True"}};
    api.put({{"apiVersion", "v1"},
             {"kind", "Pod"},
             {"metadata", {{"namespace", "ns"}, {"name", name}, {"labels", labels}}},
             {"spec", {{"containers", json::array(1, container)}}},
             {"status", {{"phase", "Running"}, {"conditions", json::array(1, ready)}}}});
  }

  ScriptedPods pods{loop};
  ObserverServices services{informer_services().context(), peer.client,
                            [this](const std::string& /*ns*/) -> http::Transport& { return pods; }};
  Observer observer{services, {.ns = "ns"}};
};

}  // namespace dynamod::view
