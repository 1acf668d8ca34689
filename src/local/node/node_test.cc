// A node in virtual time, with the real API server and programs in memory.
#include "local/node/node.h"

#include "base/document/json_fields.h"
#include "kube/runtime/event_recorder.h"
#include "local/apiserver/api_server_fixture.h"
#include "local/node/fake_runtime.h"
#include "local/node/leftover_pods.h"
#include "local/shim/pod_shim.h"
#include "protocol/placement/capabilities.h"
#include "testing/sim_net.h"

namespace dynamod::node {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;

constexpr std::string_view kApi = "127.0.0.1:6443";
constexpr std::string_view kPods = "/api/v1/namespaces/default/pods";

// A worker's health endpoint.
class Health final : public http::Handler {
 public:
  Async<http::Response> handle(http::Request /*request*/) override {
    co_return http::text_response(status, "");
  }

  int status = 200;
};

// An agent whose adapters have nowhere to go.
class EndlessDrain final : public http::Handler {
 public:
  Async<http::Response> handle(http::Request request) override {
    if (request.path() == placement::kDrainPath) co_await never_.wait();
    co_return http::text_response(500, "");
  }

 private:
  Broadcast never_;
};

class NoDialer final : public http::Dialer {
 public:
  Async<std::unique_ptr<Stream>> dial(std::string /*address*/, std::uint16_t /*port*/) override {
    co_return fail(Error::Kind::kUnavailable, "connection refused");
  }
};

class NodeTest : public apiserver::ApiServerTest {
 protected:
  NodeTest() {
    std::string name = ::testing::TempDir() + "node-XXXXXX";
    folder_ = ::mkdtemp(name.data());
    net_.listen(std::string(kApi), *server_);
    begin_node();
  }

  ~NodeTest() override {
    end_node(PodsAfter::kKeepRunning);
    EXPECT_TRUE(folders_->remove(folder_));
  }

  static client::ClusterAccess access() {
    client::ClusterAccess access;
    access.server = {.scheme = "http", .host = "127.0.0.1", .port = 6443, .target = "/"};
    access.credentials = client::fixed_token(std::string(apiserver::kAdminToken));
    return access;
  }

  void begin_node() {
    events_ = std::make_unique<runtime::EventRecorder>(
        runtime::EventRecorder::Services{{loop_.executor(), loop_, loop_.rng(), log_, metrics_},
                                         client_},
        runtime::EventRecorderOptions{.controller = "dynamod.dev/node", .instance = "here"});
    events_->start();
    NodeOptions options{.name = "here", .folder = folder_, .cpus = 4, .gpus = 4};
    node_ =
        std::make_unique<Node>(NodeServices{{loop_.executor(), loop_, loop_.rng(), log_, metrics_},
                                            client_,
                                            *events_,
                                            runtime_,
                                            *files_,
                                            *folders_,
                                            loop_,
                                            net_,
                                            dialer_},
                               std::move(options));
    node_->start();
    loop_.run_for(std::chrono::seconds(1));
  }

  void end_node(PodsAfter pods) {
    loop_.await(node_->stop(pods));
    loop_.await(events_->stop());
    node_.reset();
    events_.reset();
  }

  // As `dynamod up` stops: the node, and then the supervisors that it had not taken over.
  void shut_down() {
    end_node(PodsAfter::kEnd);
    const LeftoverServices services{loop_.executor(), loop_, *files_, *folders_, runtime_};
    const auto pods = loop_.await(find_leftover_pods(services, folder_)).value();
    EXPECT_TRUE(loop_.await(stop_leftover_pods(services, pods)));
  }

  // Of one container with the fields of `container`; `more` are fields of the spec.
  void create(const std::string& container, const std::string& more = "") {
    const std::string pod =
        R"({"metadata":{"name":"web"},"spec":{"nodeName":"here","automountServiceAccountToken":false,)" +
        more + R"("containers":[{"name":"main","image":"x",)" + container + "}]}}";
    const auto answer = ask("POST", std::string(kPods), pod);
    ASSERT_EQ(answer.status, 201) << answer.text;
    loop_.run_for(std::chrono::seconds(1));
  }

  [[nodiscard]] json::object pod() { return ask("GET", std::string(kPods) + "/web").body(); }

  [[nodiscard]] std::string at(std::string_view path) { return string_at(pod(), path); }

  [[nodiscard]] std::string condition(std::string_view type) {
    const json::object found = pod();
    for (const json::value& one : array_at(found, "status.conditions")) {
      if (string_at(one, "type") == type)
        return string_at(one, "status") + " " + string_at(one, "reason");
    }
    return "";
  }

  [[nodiscard]] std::vector<std::string> event_notes() {
    loop_.run_for(std::chrono::seconds(2));
    std::vector<std::string> notes;
    const json::object list = ask("GET", "/apis/events.k8s.io/v1/namespaces/default/events").body();
    for (const json::value& event : array_in(list, "items"))
      notes.push_back(string_at(event, "reason") + ": " + string_at(event, "note"));
    return notes;
  }

  std::string folder_;
  testing::SimNet net_{loop_};
  NoDialer dialer_;
  FakeRuntime runtime_{loop_};
  client::KubeClient client_{net_, loop_, access()};
  std::unique_ptr<Files> files_ = make_real_files();
  std::unique_ptr<Folders> folders_ = make_real_folders();
  std::unique_ptr<runtime::EventRecorder> events_;
  std::unique_ptr<Node> node_;
};

TEST_F(NodeTest, RegistersItself) {
  const auto node = ask("GET", "/api/v1/nodes/here");
  EXPECT_EQ(node.at("status.capacity.cpu"), "20");
  EXPECT_EQ(node.at("status.allocatable.ephemeral-storage"), "1Pi");
  EXPECT_EQ(node.at("metadata.labels"), "");
  EXPECT_THAT(node.text, HasSubstr("\"KubeletReady\""));
  const auto lease =
      ask("GET", "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/here");
  EXPECT_EQ(lease.at("spec.holderIdentity"), "here");
}

TEST_F(NodeTest, RunsAPod) {
  create(R"x("command":["serve","$(A)"],"env":[{"name":"A","value":"b"}])x");
  EXPECT_EQ(at("status.phase"), "Running");
  EXPECT_EQ(at("status.podIP"), "127.64.1.1");
  EXPECT_EQ(condition("Ready"), "True ");
  EXPECT_EQ(condition("PodReadyToStartContainers"), "True ");
  const shim::StartRequest& request = runtime_.only().starts.front();
  EXPECT_EQ(request.process.arguments, (std::vector<std::string>{"serve", "b"}));
  EXPECT_THAT(request.process.environment, Contains("DYN_SYSTEM_HOST=127.64.1.1"));
  EXPECT_THAT(event_notes(), Contains("Started: Container started"));
}

TEST_F(NodeTest, ContainersThatEndStartAgainWithBackOff) {
  create(R"("command":["serve"])");
  runtime_.exit(runtime_.only(), 3);
  loop_.run_for(std::chrono::seconds(1));
  EXPECT_EQ(runtime_.only().starts.size(), 2u);
  EXPECT_EQ(at("status.containerStatuses[0].lastState.terminated.reason"), "Error");
  runtime_.exit(runtime_.only(), 3);
  loop_.run_for(std::chrono::seconds(5));
  EXPECT_EQ(at("status.phase"), "Running");
  EXPECT_EQ(at("status.containerStatuses[0].state.waiting.reason"), "CrashLoopBackOff");
  EXPECT_THAT(at("status.containerStatuses[0].state.waiting.message"),
              HasSubstr("back-off 10s restarting failed container=main pod=web_default("));
  EXPECT_EQ(condition("Ready"), "False ContainersNotReady");
  loop_.run_for(std::chrono::seconds(6));
  EXPECT_EQ(runtime_.only().starts.size(), 3u);
  EXPECT_EQ(runtime_.only().starts.back().attempt, 2);
}

TEST_F(NodeTest, ACrashThatOvertakesTheAnswerToItsStartIsNoticed) {
  create(R"("command":["serve"])");
  FakeRuntime::Pod& supervised = runtime_.only();
  supervised.delays_start_answers = true;
  runtime_.exit(supervised, 3);
  while (supervised.starts.size() < 2) loop_.run_for(std::chrono::microseconds(10));
  runtime_.exit(supervised, 4);
  // The deletion changes the status, and ended runs are forgotten once a status is written.
  ask("DELETE", std::string(kPods) + "/web");
  loop_.run_for(std::chrono::seconds(1));
  supervised.delays_start_answers = false;
  supervised.change();
  loop_.run_for(std::chrono::seconds(2));
  EXPECT_TRUE(supervised.gone);
  EXPECT_EQ(ask("GET", std::string(kPods) + "/web").status, 404);
}

TEST_F(NodeTest, APodThatNeverRestartsEnds) {
  create(R"("command":["job"])", R"("restartPolicy":"Never",)");
  runtime_.exit(runtime_.only(), 0);
  loop_.run_for(std::chrono::seconds(1));
  EXPECT_EQ(at("status.phase"), "Succeeded");
  EXPECT_EQ(condition("Ready"), "False PodCompleted");
  EXPECT_TRUE(runtime_.only().gone);
}

TEST_F(NodeTest, ReadinessFollowsItsProbe) {
  Health health{};
  health.status = 503;
  net_.listen("127.64.1.1:9090", health);
  create(R"("command":["serve"],"readinessProbe":{"httpGet":{"path":"/health","port":9090},
      "periodSeconds":2,"failureThreshold":2})");
  EXPECT_EQ(condition("Ready"), "False ContainersNotReady");
  EXPECT_THAT(event_notes(), ::testing::Not(Contains(::testing::StartsWith("Unhealthy"))));
  loop_.run_for(std::chrono::minutes(5));
  EXPECT_THAT(event_notes(), Contains("Unhealthy: Readiness probe failed: HTTP probe failed with "
                                      "statuscode: 503"));
  health.status = 200;
  loop_.run_for(std::chrono::seconds(3));
  EXPECT_EQ(condition("Ready"), "True ");
  health.status = 500;
  loop_.run_for(std::chrono::seconds(5));
  EXPECT_EQ(condition("Ready"), "False ContainersNotReady");
}

TEST_F(NodeTest, AProgramThatListensLateIsReadySoon) {
  create(R"("command":["serve"],"readinessProbe":{"httpGet":{"port":9090},"periodSeconds":100})");
  EXPECT_EQ(condition("Ready"), "False ContainersNotReady");
  Health health{};
  net_.listen("127.64.1.1:9090", health);
  loop_.run_for(std::chrono::seconds(2));
  EXPECT_EQ(condition("Ready"), "True ");
}

TEST_F(NodeTest, ALivenessProbeRestarts) {
  Health health{};
  health.status = 500;
  net_.listen("127.64.1.1:9090", health);
  create(R"("command":["serve"],"livenessProbe":{"httpGet":{"port":9090},"periodSeconds":1})");
  loop_.run_for(std::chrono::seconds(4));
  EXPECT_THAT(runtime_.only().signals, Contains(SIGTERM));
  EXPECT_GE(runtime_.only().starts.size(), 2u);
  EXPECT_THAT(event_notes(),
              Contains("Killing: Container main failed liveness probe, will be restarted"));
}

TEST_F(NodeTest, DeletionGivesTimeAndThenTheObjectGoes) {
  create(R"("command":["serve"])", R"("terminationGracePeriodSeconds":5,)");
  runtime_.only().ignores_term = true;
  EXPECT_EQ(ask("DELETE", std::string(kPods) + "/web").status, 200);
  loop_.run_for(std::chrono::seconds(3));
  EXPECT_THAT(runtime_.only().signals, ::testing::ElementsAre(SIGTERM));
  EXPECT_EQ(ask("GET", std::string(kPods) + "/web").status, 200);
  loop_.run_for(std::chrono::seconds(5));
  EXPECT_THAT(runtime_.only().signals, Contains(SIGKILL));
  EXPECT_EQ(ask("GET", std::string(kPods) + "/web").status, 404);
  EXPECT_TRUE(runtime_.only().gone);
  EXPECT_EQ(folders_->list(folder_ + "/pods").value().size(), 0u);
}

TEST_F(NodeTest, NoPodGetsLessTimeThanItAskedFor) {
  create(R"("command":["serve"])", R"("terminationGracePeriodSeconds":1,)");
  runtime_.only().ignores_term = true;
  loop_.run_for(std::chrono::milliseconds(900));  // late in a second, which the timestamp cuts off
  EXPECT_EQ(ask("DELETE", std::string(kPods) + "/web").status, 200);
  loop_.run_for(std::chrono::milliseconds(990));
  EXPECT_THAT(runtime_.only().signals, ::testing::ElementsAre(SIGTERM));
  loop_.run_for(std::chrono::seconds(2));
  EXPECT_THAT(runtime_.only().signals, Contains(SIGKILL));
}

TEST_F(NodeTest, ARestartedNodeAdoptsItsPods) {
  create(R"("command":["serve"])");
  const std::string id = at("status.containerStatuses[0].containerID");
  end_node(PodsAfter::kKeepRunning);
  begin_node();
  loop_.run_for(std::chrono::seconds(5));
  EXPECT_EQ(runtime_.only().starts.size(), 1u);
  EXPECT_EQ(at("status.containerStatuses[0].containerID"), id);
  EXPECT_EQ(condition("Ready"), "True ");
}

TEST_F(NodeTest, PodsThatEndedWithTheirNodeStartAtOnce) {
  create(R"("command":["serve"])");
  for (int round = 1; round <= 4; ++round) {
    end_node(PodsAfter::kEnd);
    EXPECT_TRUE(runtime_.only().gone);
    begin_node();
    EXPECT_EQ(condition("Ready"), "True ") << "start " << round;
  }
}

TEST_F(NodeTest, ShutdownWaitsForASupervisorThatIsEnding) {
  create(R"("command":["serve"])");
  runtime_.latency = std::chrono::seconds(10);
  end_node(PodsAfter::kEnd);
  EXPECT_TRUE(runtime_.only().gone);
  begin_node();
}

TEST_F(NodeTest, ShutdownEndsASupervisorThatIsBeingCreated) {
  runtime_.latency = std::chrono::seconds(10);
  create(R"("command":["serve"])");
  loop_.run_for(runtime_.latency);  // the node first looks for one to adopt
  ASSERT_EQ(runtime_.pods.size(), 1u);
  shut_down();
  EXPECT_TRUE(runtime_.only().gone);
  EXPECT_TRUE(runtime_.only().starts.empty());
  begin_node();
}

TEST_F(NodeTest, ShutdownEndsASupervisorThatIsBeingAdopted) {
  create(R"("command":["serve"])");
  end_node(PodsAfter::kKeepRunning);
  runtime_.latency = std::chrono::seconds(10);
  begin_node();
  shut_down();
  EXPECT_THAT(runtime_.only().signals, Contains(SIGTERM));
  EXPECT_TRUE(runtime_.only().gone);
  begin_node();
}

TEST_F(NodeTest, AnAdoptionThatHangsDoesNotHoldUpTheNode) {
  create(R"("command":["serve"])");
  end_node(PodsAfter::kKeepRunning);
  runtime_.latency = std::chrono::minutes(10);
  begin_node();
  const SteadyTime before = loop_.now();
  end_node(PodsAfter::kEnd);
  EXPECT_LT(loop_.now() - before, std::chrono::seconds(5));
  begin_node();
}

TEST_F(NodeTest, ShutdownNamesThePodOfAFrozenSupervisor) {
  create(R"("command":["serve"])");
  runtime_.only().is_frozen = true;
  const SteadyTime before = loop_.now();
  end_node(PodsAfter::kEnd);
  EXPECT_LT(loop_.now() - before, std::chrono::seconds(20));
  const LeftoverServices services{loop_.executor(), loop_, *files_, *folders_, runtime_};
  const auto pods = loop_.await(find_leftover_pods(services, folder_)).value();
  const Result<> stopped = loop_.await(stop_leftover_pods(services, pods));
  begin_node();
  ASSERT_FALSE(stopped);
  EXPECT_THAT(stopped.error().message, ::testing::HasSubstr("do not exit: default/"));
}

TEST_F(NodeTest, ShutdownDoesNotWaitForADrainThatHasBegun) {
  EndlessDrain agent;
  net_.listen("127.64.1.1:9090", agent);
  create(R"("command":["serve"],"livenessProbe":{"httpGet":{"port":9090},"periodSeconds":1},
      "lifecycle":{"preStop":{"httpGet":{"port":9090,"path":")" +
         std::string(placement::kDrainPath) + "\"}}}");
  loop_.run_for(std::chrono::seconds(5));
  EXPECT_THAT(event_notes(), Contains(::testing::HasSubstr("failed liveness probe")));
  EXPECT_TRUE(runtime_.only().signals.empty());
  const SteadyTime before = loop_.now();
  shut_down();
  EXPECT_LT(loop_.now() - before, std::chrono::seconds(5));
  EXPECT_THAT(runtime_.only().signals, ::testing::ElementsAre(SIGTERM));
  begin_node();
}

TEST_F(NodeTest, APodWithALongPeriodGetsItsShortOneWhenTheNodeStops) {
  ask("POST", std::string(kPods),
      R"({"metadata":{"name":"web","annotations":{"dynamod.dev/shutdown-seconds":"75"}},
          "spec":{"nodeName":"here","automountServiceAccountToken":false,
          "terminationGracePeriodSeconds":1800,
          "containers":[{"name":"main","image":"x","command":["serve"]}]}})");
  loop_.run_for(std::chrono::seconds(1));
  runtime_.only().ignores_term = true;
  const LeftoverServices services{loop_.executor(), loop_, *files_, *folders_, runtime_};
  EXPECT_EQ(loop_.await(find_leftover_pods(services, folder_)).value().at(0).grace,
            std::chrono::seconds(75));
  ask("DELETE", std::string(kPods) + "/web");
  loop_.run_for(std::chrono::minutes(10));
  EXPECT_THAT(runtime_.only().signals, ::testing::ElementsAre(SIGTERM));
  const SteadyTime before = loop_.now();
  shut_down();
  EXPECT_GE(loop_.now() - before, std::chrono::seconds(75));
  EXPECT_LT(loop_.now() - before, std::chrono::seconds(80));
  begin_node();
}

TEST_F(NodeTest, AFailedProbeAllowsOnlyItsOwnPeriodAlsoForTheHook) {
  EndlessDrain agent;
  net_.listen("127.64.1.1:9090", agent);
  create(R"("command":["serve"],"livenessProbe":{"httpGet":{"port":9090},"periodSeconds":1,
      "terminationGracePeriodSeconds":120},
      "lifecycle":{"preStop":{"httpGet":{"port":9090,"path":"/v1/drain?serve=120"}}})",
         R"("terminationGracePeriodSeconds":1800,)");
  loop_.run_for(std::chrono::seconds(115));
  EXPECT_TRUE(runtime_.only().signals.empty());
  loop_.run_for(std::chrono::seconds(15));
  EXPECT_THAT(runtime_.only().signals, Contains(SIGTERM));
  shut_down();
  begin_node();
}

TEST_F(NodeTest, PodsKeepTheirAddresses) {
  const auto create_named = [this](const std::string& name) {
    ask("POST", std::string(kPods),
        R"({"metadata":{"name":")" + name +
            R"("},"spec":{"nodeName":"here","automountServiceAccountToken":false,
            "containers":[{"name":"main","image":"x","command":["serve"]}]}})");
  };
  const auto address = [this](const std::string& name) {
    return ask("GET", std::string(kPods) + "/" + name).at("status.podIP");
  };
  create_named("z");
  loop_.run_for(std::chrono::seconds(1));
  EXPECT_EQ(address("z"), "127.64.1.1");
  end_node(PodsAfter::kKeepRunning);
  create_named("a");  // comes first in the list of the next node
  begin_node();
  EXPECT_EQ(address("z"), "127.64.1.1");
  EXPECT_EQ(address("a"), "127.64.1.2");
}

TEST_F(NodeTest, WhatEndedWhileNoNodeRanIsNotLost) {
  create(R"("command":["job"])", R"("restartPolicy":"Never",)");
  end_node(PodsAfter::kKeepRunning);
  runtime_.exit(runtime_.only(), 7);
  begin_node();
  EXPECT_EQ(at("status.phase"), "Failed");
  EXPECT_THAT(ask("GET", std::string(kPods) + "/web").text, HasSubstr("\"exitCode\":7"));
}

TEST_F(NodeTest, AnExitCodeOutlivesTheSupervisor) {
  create(R"("command":["serve"])", R"("restartPolicy":"Never",)");
  end_node(PodsAfter::kKeepRunning);
  runtime_.exit(runtime_.only(), 0);
  runtime_.only().gone = true;
  const std::string record = runtime_.pods.begin()->first + "/" + std::string(shim::kShimLastRuns);
  ASSERT_TRUE(files_->write(record, shim::encode(runtime_.only().runs)));
  begin_node();
  EXPECT_EQ(at("status.phase"), "Succeeded");
}

TEST_F(NodeTest, LeftoverPodsAreFoundByNameAndGetTheirGracePeriod) {
  create(R"("command":["serve"])", R"("terminationGracePeriodSeconds":7,)");
  end_node(PodsAfter::kKeepRunning);
  runtime_.only().ignores_term = true;
  const LeftoverServices services{loop_.executor(), loop_, *files_, *folders_, runtime_};
  const auto pods = loop_.await(find_leftover_pods(services, folder_)).value();
  ASSERT_EQ(pods.size(), 1U);
  EXPECT_EQ(pods.front().name, "default/web");
  const SteadyTime before = loop_.now();
  EXPECT_TRUE(loop_.await(stop_leftover_pods(services, pods)));
  EXPECT_EQ(loop_.now() - before, std::chrono::seconds(7));
  EXPECT_EQ(runtime_.only().signals, std::vector<int>{SIGTERM});
  EXPECT_TRUE(loop_.await(find_leftover_pods(services, folder_)).value().empty());
  begin_node();
}

TEST_F(NodeTest, PodsThatWereDeletedMeanwhileEnd) {
  create(R"("command":["serve"])");
  end_node(PodsAfter::kKeepRunning);
  ask("DELETE", std::string(kPods) + "/web", R"({"gracePeriodSeconds":0})");
  begin_node();
  EXPECT_TRUE(runtime_.only().gone);
}

TEST_F(NodeTest, ACommandThatIsNotThereIsSaid) {
  create(R"("command":["missing"])", R"("restartPolicy":"Never",)");
  EXPECT_EQ(at("status.phase"), "Failed");
  EXPECT_EQ(at("status.containerStatuses[0].state.terminated.reason"), "StartError");
  EXPECT_EQ(at("status.containerStatuses[0].state.terminated.message"),
            "exec: \"missing\": executable file not found in $PATH");
}

TEST_F(NodeTest, AnImageWithoutCommandIsSaid) {
  create(R"("args":["--port=80"])");
  EXPECT_EQ(at("status.phase"), "Pending");
  EXPECT_EQ(at("status.containerStatuses[0].state.waiting.reason"), "CreateContainerError");
  EXPECT_THAT(at("status.containerStatuses[0].state.waiting.message"),
              HasSubstr("no command specified"));
}

TEST_F(NodeTest, AMissingConfigMapIsWaitedFor) {
  create(R"("command":["serve"],"envFrom":[{"configMapRef":{"name":"c"}}])");
  EXPECT_EQ(at("status.containerStatuses[0].state.waiting.reason"), "CreateContainerConfigError");
  EXPECT_EQ(at("status.containerStatuses[0].state.waiting.message"), "configmap \"c\" not found");
  ask("POST", "/api/v1/namespaces/default/configmaps",
      R"({"metadata":{"name":"c"},"data":{"K":"v"}})");
  loop_.run_for(std::chrono::seconds(3));
  EXPECT_EQ(at("status.phase"), "Running");
  EXPECT_THAT(runtime_.only().starts.back().process.environment, Contains("K=v"));
}

TEST_F(NodeTest, VolumesFollowTheirObjects) {
  ask("POST", "/api/v1/namespaces/default/configmaps",
      R"({"metadata":{"name":"c"},"data":{"file":"one"}})");
  create(R"("command":["serve"],"volumeMounts":[{"name":"v","mountPath":"/config"}])",
         R"("volumes":[{"name":"v","configMap":{"name":"c"}}],)");
  ASSERT_FALSE(runtime_.only().starts.empty());
  std::string source;
  for (const shim::Mount& mount : runtime_.only().starts.back().mounts) {
    if (mount.target == "/config") source = mount.source;
  }
  EXPECT_EQ(files_->read(source + "/file"), "one");
  ask("PATCH", "/api/v1/namespaces/default/configmaps/c", R"({"data":{"file":"two"}})",
      {{"Content-Type", "application/merge-patch+json"}});
  loop_.run_for(std::chrono::minutes(1));
  EXPECT_EQ(files_->read(source + "/file"), "two");
}

TEST_F(NodeTest, GpusAreAssignedOnce) {
  const auto pod = [](std::string_view name, int gpus) {
    return fmt::format(
        R"({{"metadata":{{"name":"{}"}},"spec":{{"nodeName":"here","containers":[{{"name":"main",
        "image":"x","command":["serve"],"resources":{{"limits":{{"nvidia.com/gpu":"{}"}}}}}}],
        "automountServiceAccountToken":false}}}})",
        name, gpus);
  };
  ask("POST", std::string(kPods), pod("a", 1));
  loop_.run_for(std::chrono::seconds(1));
  const std::string first = runtime_.pods.begin()->first;
  ask("POST", std::string(kPods), pod("b", 2));
  loop_.run_for(std::chrono::seconds(1));
  for (const auto& [folder, found] : runtime_.pods) {
    EXPECT_THAT(found->starts.front().process.environment,
                Contains(folder == first ? "CUDA_VISIBLE_DEVICES=0" : "CUDA_VISIBLE_DEVICES=1,2"));
  }
}

TEST_F(NodeTest, PodsKnowTheNamesOfServices) {
  create(R"("command":["serve"])");
  const auto hosts = [this] {
    return files_->read(runtime_.pods.begin()->first + "/hosts").value_or("");
  };
  EXPECT_THAT(hosts(), HasSubstr("127.64.1.1\tweb\n"));
  ask("POST", "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices",
      R"({"metadata":{"name":"db-1","labels":{"kubernetes.io/service-name":"db"}},
      "addressType":"IPv4","endpoints":[{"addresses":["10.64.1.9"]},
      {"addresses":["10.64.1.8"],"conditions":{"ready":false}}]})");
  loop_.run_for(std::chrono::seconds(1));
  EXPECT_THAT(hosts(),
              HasSubstr("10.64.1.9\tdb db.default db.default.svc db.default.svc.cluster.local\n"));
  EXPECT_THAT(hosts(), ::testing::Not(HasSubstr("10.64.1.8")));
}

TEST_F(NodeTest, AClaimIsAFolderThatStays) {
  create(R"("command":["serve"],"volumeMounts":[{"name":"v","mountPath":"/data"}])",
         R"("volumes":[{"name":"v","persistentVolumeClaim":{"claimName":"models"}}],)");
  EXPECT_THAT(event_notes(), Contains(HasSubstr("persistentvolumeclaim \"models\" not found")));
  const std::string claims = "/api/v1/namespaces/default/persistentvolumeclaims";
  ask("POST", claims, R"({"metadata":{"name":"models"},"spec":{"accessModes":["ReadWriteOnce"],
      "resources":{"requests":{"storage":"1Gi"}}}})");
  loop_.run_for(std::chrono::seconds(3));
  EXPECT_EQ(ask("GET", claims + "/models").at("status.phase"), "Bound");
  EXPECT_EQ(at("status.phase"), "Running");
  EXPECT_TRUE(folders_->status(folder_ + "/volumes/default/models"));
}

}  // namespace
}  // namespace dynamod::node
