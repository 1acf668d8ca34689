// Calls in virtual time. The test takes the part of the operator.
#include "gateway/publishing/publisher.h"

#include "base/document/json_fields.h"
#include "base/text/timestamp.h"
#include "gateway/gateway_fixture.h"

namespace dynamod::gateway {
namespace {

std::string digest_of_step(char step) {
  return "sha256:" + std::string(64, step);
}

Reply files_of_step(char step) {
  return {.headers = {{"x-dynamod-load", "hit"}, {"x-dynamod-digest", digest_of_step(step)}},
          .pieces = {encode_json(json::object{{"digest", digest_of_step(step)}})}};
}

Reply unreadable(const char* reason) {
  return {.status = 500,
          .pieces = {encode_json(json::object{{"reason", reason}, {"message", "why"}})}};
}

class PublisherTest : public GatewayTest {
 protected:
  void start_fleet(int workers = 2) {
    options_.publish.sources = {parse_publish_source("/run").value()};
    for (int count = 0; count < workers; ++count)
      add_worker().state.capabilities.emplace_back("versioned-names");
    see('1');
    start();
  }

  // `volume` is the member of the cache's volume that gives its source.
  void add_worker_with_cache(std::string_view volume) {
    const std::string pod = fmt::format(
        R"({{"spec":{{"volumes":[{{"name":"v",{}}}],"containers":[{{"name":"dynamod-agent",
            "args":["--cache-dir=/cache"],"volumeMounts":[{{"name":"v","mountPath":"/cache"}}]}}]}}}})",
        volume);
    add_worker(parsed(pod)).state.capabilities.emplace_back("versioned-names");
  }

  void see(char step) { answer_with(files_of_step(step)); }

  void answer_with(const Reply& reply) {
    for (ScriptedAgent& agent : agents_) agent.usual = reply;
  }

  ClientCall& begin_call(const std::string& action, const std::string& name = "policy") {
    http::Request request =
        post(encode_json(json::object{{"lora_name", name}, {"lora_path", "/run/a"}}),
             "/v1/" + action + "_lora_adapter");
    request.peer = "127.0.0.1:1";
    ClientCall& call = begin(std::move(request));
    propagate();
    return call;
  }

  [[nodiscard]] std::string stored(const char* path) const {
    return string_at(api.find("dynamomodels", "ns", object_).value_or(nullptr), path);
  }

  void write_status(json::object status) {
    const json::value model = api.find("dynamomodels", "ns", object_).value();
    status["observedGeneration"] = *find_in(model.get_object(), "metadata.generation");
    api.patch("dynamomodels", "ns", object_, json::object{{"status", std::move(status)}});
    propagate();
  }

  void accept() {
    const json::object accepted{{"modelName", "policy"},
                                {"sourceHash", sha256_hex("file:///run/a")},
                                {"revision", "r1"},
                                {"digest", stored("spec.source.digest")},
                                {"within", json::array{"file:///run"}}};
    write_status({{"accepted", accepted}});
  }

  void report_failure(const char* reason) {
    const json::object ready{
        {"type", "Ready"}, {"status", "False"}, {"reason", reason}, {"message", "why"}};
    write_status({{"conditions", json::array{ready}}});
  }

  // The workers have these reasons, in their order.
  void report_copies(const std::vector<const char*>& reasons) {
    json::array endpoints;
    for (const char* reason : reasons) {
      const json::value pod = api.all("pods").at(endpoints.size());
      endpoints.push_back(json::object{{"podName", string_at(pod, "metadata.name")},
                                       {"address", "a"},
                                       {"ready", false},
                                       {"reason", reason}});
    }
    const json::object ready{{"type", "Ready"}, {"status", "False"}, {"reason", "NotReady"}};
    write_status({{"endpoints", endpoints}, {"conditions", json::array{ready}}});
  }

  void load_on(std::size_t worker, bool is_kept = true) {
    const placement::Version version{stored("metadata.uid"), sha256_hex("file:///run/a"), "r1",
                                     stored("spec.source.digest")};
    agents_[worker].state.copies = {{.version = version, .name = "policy", .is_kept = is_kept}};
    propagate();
  }

  void publish(char step) {
    see(step);
    const ClientCall& call = begin_call("load");
    accept();
    load_on(0);
    load_on(1);
    ASSERT_EQ(call.status, 200) << call.body;
  }

  static http::Request requiring(char step) {
    http::Request request = chat("policy");
    request.headers.add("x-dynamod-require-digest", digest_of_step(step));
    return request;
  }

  const std::string object_ = published_object("policy");
};

TEST_F(PublisherTest, IsClosedWithoutTheFlag) {
  start();
  EXPECT_THAT(finish(begin_call("load")).error("message"), HasSubstr("--publish-from"));
  EXPECT_EQ(send(chat("policy")).took, Duration::zero());
}

TEST_F(PublisherTest, ReturnsOnlyWhenTwoWorkersKeepTheVersion) {
  start_fleet();
  const ClientCall& call = begin_call("load");
  EXPECT_EQ(stored("spec.source.digest"), digest_of_step('1'));
  accept();
  load_on(0);
  load_on(1, false);
  EXPECT_FALSE(call.is_done);
  load_on(1);
  EXPECT_EQ(call.headers.get("x-dynamod-digest"), digest_of_step('1'));
  EXPECT_THAT(send({.target = "/v1/models"}).body, HasSubstr(digest_of_step('1')));
  EXPECT_THAT(scrape(), HasSubstr(R"(publishing_calls_total{call="load",result="ok"} 1)"));
}

TEST_F(PublisherTest, ReturnsOnlyWhenAllWorkersRefuseTheReplacedVersion) {
  start_fleet(3);
  publish('1');
  see('2');
  const ClientCall& call = begin_call("load");
  agents_[2].usual.delay = seconds(2);
  accept();
  load_on(0);
  load_on(1);
  EXPECT_FALSE(call.is_done);
  loop.run_for(seconds(2));
  EXPECT_EQ(call.status, 200);
  const json::object replacement{
      {"uid", stored("metadata.uid")}, {"generation", 2}, {"digest", digest_of_step('2')}};
  for (ScriptedAgent& agent : agents_) {
    EXPECT_EQ(agent.seen.back().target, "/v1/replacements");
    EXPECT_EQ(agent.seen.back().body, encode_json(replacement));
  }

  see('2');
  const std::string worker = send(chat("policy")).worker();
  const ScriptedAgent& answering = agents_.at(std::stoul(worker.substr(1)));
  EXPECT_EQ(answering.seen.back().headers.get("x-dynamod-generation"), "2");
}

TEST_F(PublisherTest, AWorkerThatHangsDoesNotHoldUpAReplacement) {
  start_fleet(3);
  publish('1');
  see('2');
  ClientCall& call = begin_call("load");
  agents_[2].usual.delay = kNever;
  accept();
  load_on(0);
  load_on(1);
  EXPECT_EQ(finish(call).status, 200);
  EXPECT_LT(call.took, seconds(5));
}

TEST_F(PublisherTest, ANewUseNeedsALastingCacheOnEveryWorker) {
  options_.publish.requires_lasting_cache = true;
  add_worker_with_cache(R"("persistentVolumeClaim":{"claimName":"cache"})");
  add_worker_with_cache(R"("hostPath":{"path":"/var/cache"})");
  start_fleet(0);
  publish('1');

  add_worker_with_cache(R"("emptyDir":{})");
  see('2');
  propagate();
  const ClientCall& call = finish(begin_call("load"));
  EXPECT_EQ(call.status, 409);
  EXPECT_EQ(call.error("code"), "no_lasting_cache");
  EXPECT_THAT(call.error("message"),
              ::testing::AllOf(HasSubstr("cache of w2"), HasSubstr("named dynamod-adapters"),
                               HasSubstr("--publish-expiry")));
  EXPECT_EQ(stored("spec.source.digest"), digest_of_step('1'));
}

TEST_F(PublisherTest, DisposableStepsNeedNoLastingCache) {
  options_.publish.requires_lasting_cache = true;
  options_.publish.expiry = seconds(100);
  add_worker_with_cache(R"("emptyDir":{})");
  start_fleet(1);
  publish('1');
}

TEST_F(PublisherTest, AnEarlierUseNeedsNoLastingCache) {
  add_worker_with_cache(R"("emptyDir":{})");
  start_fleet(1);
  publish('1');
}

TEST_F(PublisherTest, DoesNotWaitForAWorkerThatIsLost) {
  start_fleet();
  ClientCall& call = begin_call("load");
  accept();
  agents_[1].state.is_ready = false;
  load_on(0);
  EXPECT_EQ(finish(call).status, 200);
}

TEST_F(PublisherTest, WaitsForFilesThatAMountShowsLate) {
  start_fleet();
  agents_[1].usual = unreadable("SourceNotFound");
  const ClientCall& call = begin_call("load");
  loop.run_for(seconds(4));
  agents_[1].usual = files_of_step('0');
  loop.run_for(seconds(4));
  EXPECT_FALSE(call.is_done);
  EXPECT_EQ(stored("metadata.uid"), "");
  see('1');
  loop.run_for(seconds(1));
  EXPECT_EQ(stored("spec.source.digest"), digest_of_step('1'));
}

TEST_F(PublisherTest, ABadCheckpointChangesNoObject) {
  start_fleet();
  publish('1');
  api.reset_counts();
  for (const auto& [reason, status, waited] :
       {std::tuple("SourceNotFound", 400, 10), std::tuple("InvalidAdapter", 400, 3),
        std::tuple("RankTooHigh", 400, 0), std::tuple("SourceDenied", 403, 0)}) {
    answer_with(unreadable(reason));
    const ClientCall& call = finish(begin_call("load"));
    EXPECT_EQ(call.status, status);
    EXPECT_EQ(call.error("code"), reason);
    EXPECT_EQ(call.took / seconds(1), waited);
  }
  EXPECT_EQ(api.count("patch dynamomodels"), 0);
}

TEST_F(PublisherTest, AFailedLoadRestoresThePreviousSpec) {
  start_fleet();
  ClientCall& first = begin_call("load");
  report_failure("NameConflict");
  EXPECT_EQ(finish(first).error("message"), "The name `policy` is taken. Choose another.");
  EXPECT_EQ(stored("metadata.uid"), "");

  publish('1');
  see('2');
  ClientCall& update = begin_call("load");
  EXPECT_EQ(stored("spec.source.digest"), digest_of_step('2'));
  report_failure("LoadFailed");
  EXPECT_EQ(finish(update).error("message"), "`policy` was not published: LoadFailed: why");
  EXPECT_EQ(stored("spec.source.digest"), digest_of_step('1'));
}

TEST_F(PublisherTest, AWriteWhoseAnswerIsLostIsUndoneToo) {
  start_fleet();
  api.add_fault(
      {.verb = "create", .status = 504, .when = testing::ScriptedFault::When::kAfterEffect});
  const ClientCall& call = finish(begin_call("load"));
  EXPECT_THAT(call.error("message"), HasSubstr("operator does not respond"));
  EXPECT_EQ(stored("metadata.uid"), "");
}

TEST_F(PublisherTest, AnEarlierCallDoesNotUndoALaterOne) {
  start_fleet();
  ClientCall& earlier = begin_call("load");
  publish('2');
  EXPECT_EQ(finish(earlier).error("code"), "publication_replaced");
  EXPECT_EQ(stored("spec.source.digest"), digest_of_step('2'));
}

TEST_F(PublisherTest, ASlowReadDoesNotOverwriteALaterCall) {
  start_fleet();
  for (const std::string later : {"load", "unload"}) {
    Reply slow = files_of_step('1');
    slow.delay = seconds(20);
    answer_with(slow);
    ClientCall& earlier = begin_call("load");
    if (later == "load") publish('2');
    if (later == "unload") {
      EXPECT_EQ(finish(begin_call("unload")).status, 200);
    }
    EXPECT_EQ(finish(earlier).error("code"), "publication_replaced");
    EXPECT_EQ(stored("spec.source.digest"), later == "load" ? digest_of_step('2') : "");
  }
}

TEST_F(PublisherTest, ACallThatTimesOutLeavesTheVersionToItsRepetition) {
  start_fleet();
  ClientCall& first = begin_call("load");
  accept();
  loop.run_for(seconds(60));
  const ClientCall& second = begin_call("load");
  EXPECT_EQ(finish(first).status, 503);
  load_on(0);
  load_on(1);
  EXPECT_EQ(second.status, 200);
}

TEST_F(PublisherTest, TwoFailedCallsRestoreWhatServesAndKeepOtherEdits) {
  start_fleet();
  publish('1');
  see('2');
  begin_call("load");
  see('3');
  ClientCall& last = begin_call("load");
  api.patch("dynamomodels", "ns", object_, parsed(R"({"spec":{"suspend":true}})"));
  EXPECT_EQ(finish(last).error("code"), "Suspended");
  EXPECT_EQ(stored("spec.source.digest"), digest_of_step('1'));
  EXPECT_THAT(encode_json(api.all("dynamomodels").at(0)), HasSubstr(R"("suspend":true)"));
}

TEST_F(PublisherTest, RefusesANameThatHasACanary) {
  start_fleet();
  publish('1');
  api.patch("dynamomodels", "ns", object_,
            parsed(R"({"spec":{"canary":{"source":{"uri":"s3://b/c"}}}})"));
  see('2');
  EXPECT_EQ(finish(begin_call("load")).error("code"), "model_has_canary");
}

TEST_F(PublisherTest, GoingBackWaitsForTheOperator) {
  start_fleet();
  publish('1');
  see('2');
  begin_call("load");
  see('1');
  const ClientCall& back = begin_call("load");
  EXPECT_FALSE(back.is_done);
  accept();
  EXPECT_EQ(back.status, 200);
}

TEST_F(PublisherTest, DoesNotUnloadTheModelOfAnotherGraph) {
  options_.base_models = {"base"};
  declare(object_, parsed(R"json({"metadata":{"annotations":{"dynamod.dev/publisher":"(no key)"}},
                                  "spec":{"modelName":"policy","baseModelName":"other"}})json"));
  start_fleet();
  EXPECT_EQ(finish(begin_call("unload")).status, 404);
}

TEST_F(PublisherTest, TouchesNoObjectOfAnother) {
  declare(object_, parsed(R"({"spec":{"modelName":"other"}})"));
  start_fleet();
  const std::string version = stored("metadata.resourceVersion");
  EXPECT_EQ(finish(begin_call("load")).status, 409);
  EXPECT_EQ(finish(begin_call("unload")).status, 404);
  EXPECT_EQ(stored("metadata.resourceVersion"), version);
}

TEST_F(PublisherTest, CountsCallsInProgressAgainstItsLimits) {
  options_.publish.models_max = 2;
  start_fleet();
  answer_with({.delay = kNever});
  begin_call("load", "a");
  begin_call("load", "b");
  EXPECT_EQ(begin_call("load", "c").error("code"), "too_many_models");
  for (std::size_t open = 2; open < kOpenCallsMax; ++open)
    EXPECT_FALSE(begin_call("load", "a").is_done);
  EXPECT_EQ(begin_call("load", "a").error("code"), "rate_limit_exceeded");
}

TEST_F(PublisherTest, DelaysCallsAboveTheRate) {
  start_fleet();
  const SteadyTime began = loop.now();
  for (int call = 0; call < 3 * kCallsPerSecondMax; ++call) {
    http::Request request = post(R"({"lora_name":"none"})", "/v1/unload_lora_adapter");
    request.peer = "127.0.0.1:1";
    EXPECT_EQ(send(std::move(request)).status, 404);
  }
  EXPECT_EQ((loop.now() - began) / seconds(1), 2);
}

TEST_F(PublisherTest, ARequestWaitsForANameOrADigestThatIsOnItsWay) {
  start_fleet();
  const ClientCall& unknown = send(chat("policy"));
  EXPECT_EQ(std::pair(unknown.status, unknown.took), std::pair(404, Duration(seconds(2))));
  ClientCall& early = begin(chat("policy"));
  publish('1');
  EXPECT_EQ(finish(early).status, 200);

  EXPECT_EQ(send(requiring('2')).error("code"), "digest_mismatch");
  ClientCall& next = begin(requiring('2'));
  publish('2');
  EXPECT_EQ(finish(next).headers.get("x-dynamod-digest"), digest_of_step('2'));
  see('3');
  EXPECT_EQ(send(requiring('2')).error("code"), "digest_mismatch");
  EXPECT_EQ(send(requiring('x')).error("code"), "invalid_digest");
}

TEST_F(PublisherTest, AModelExpiresOnlyAfterItsLastUseOnAnyGateway) {
  options_.publish.expiry = seconds(100);
  declare("declared");
  start_fleet();
  publish('1');
  loop.run_for(seconds(90));
  EXPECT_EQ(send(chat("policy")).status, 200);
  loop.run_for(seconds(90));
  const json::object used{{"dynamod.dev/used-at", format_time(loop.wall())}};
  api.patch("dynamomodels", "ns", object_,
            json::object{{"metadata", json::object{{"annotations", used}}}});
  loop.run_for(seconds(120));
  EXPECT_NE(stored("metadata.uid"), "");
  loop.run_for(seconds(35));
  EXPECT_EQ(api.all("dynamomodels").size(), 1);
  EXPECT_EQ(stored("metadata.uid"), "");
}

TEST_F(PublisherTest, StoresARareUseAtOnce) {
  options_.publish.expiry = seconds(400);
  start_fleet();
  publish('1');
  loop.run_for(seconds(210));
  const std::string used = format_time(loop.wall());
  EXPECT_EQ(send(chat("policy")).status, 200);
  loop.run_for(seconds(2));
  EXPECT_THAT(encode_json(api.all("dynamomodels").at(0)), HasSubstr(used));
}

TEST_F(PublisherTest, AWorkerThatHangsInBothStepsAddsLessThan15Seconds) {
  start_fleet();
  agents_[1].usual.delay = kNever;
  ClientCall& call = begin_call("load");
  loop.run_for(seconds(5));
  accept();
  load_on(0);
  EXPECT_EQ(finish(call).status, 200);
  EXPECT_LT(call.took, seconds(15));
}

TEST_F(PublisherTest, OneWorkerThatCanReadTheFilesIsEnough) {
  start_fleet(4);
  for (const char* reason : {"SourceNotFound", "SourceDenied", "SourceUnavailable"}) {
    for (std::size_t healthy = 0; healthy < agents_.size(); ++healthy) {
      const char step = static_cast<char>('1' + healthy);
      answer_with(unreadable(reason));
      agents_[healthy].usual = files_of_step(step);
      begin_call("load");
      loop.run_for(seconds(11));
      EXPECT_EQ(stored("spec.source.digest"), digest_of_step(step)) << reason;
    }
  }
}

TEST_F(PublisherTest, ALoadFailsOnlyWhenNoWorkerIsLeftAndDoesNotBlameTheCaller) {
  start_fleet();
  ClientCall& call = begin_call("load");
  accept();
  report_copies({"LoadFailed", "Loading"});
  loop.run_for(seconds(30));
  EXPECT_FALSE(call.is_done);
  report_copies({"LoadFailed", "LoadFailed"});
  EXPECT_EQ(finish(call).status, 502);
}

TEST_F(PublisherTest, OneCopyIsEnoughIfTheOtherWorkersAreFull) {
  start_fleet();
  ClientCall& call = begin_call("load");
  accept();
  load_on(0);
  report_failure("CapacityExceeded");
  EXPECT_EQ(finish(call).status, 200);
}

TEST_F(PublisherTest, RefusesANameThatKeepsNoCopiesBeforeItWrites) {
  start_fleet();
  publish('1');
  api.patch("dynamomodels", "ns", object_, parsed(R"({"spec":{"placement":{"replicas":0}}})"));
  see('2');
  EXPECT_EQ(begin_call("load").error("code"), "model_keeps_no_copies");
  EXPECT_EQ(stored("spec.source.digest"), digest_of_step('1'));
}

TEST_F(PublisherTest, ACallThatWaitsForAWorkerIsDemand) {
  options_.base_models = {"base"};
  start_fleet(0);
  begin_call("load");
  loop.run_for(seconds(2));
  EXPECT_THAT(scrape(), HasSubstr("base_model_in_flight{base_model=\"base\"} 1\n"));
  EXPECT_THAT(scrape(), HasSubstr("base_model_requests_total{base_model=\"base\"} 1\n"));
}

TEST_F(PublisherTest, ShowsATrainerTheEnginesLoadAndNoAdapters) {
  start_fleet();
  agents_[0].engine_metrics = [] {
    return "vllm:lora_requests_info{running=\"other\"} 1\nvllm:kv_cache_usage_perc{engine=\"0\"} "
           "0.5\n";
  };
  http::Request request{.target = "/metrics"};
  request.peer = "127.0.0.1:1";
  EXPECT_THAT(
      send(std::move(request)).body,
      ::testing::MatchesRegex(R"(vllm:kv_cache_usage_perc\{pod="[^"]+",engine="0"\} 0.5.)"));
}

TEST_F(PublisherTest, AFurtherWorkerReadsWhenTheFirstOnesHang) {
  start_fleet(3);
  for (std::size_t healthy = 0; healthy < agents_.size(); ++healthy) {
    const char step = static_cast<char>('1' + healthy);
    answer_with({.delay = kNever});
    agents_[healthy].usual = files_of_step(step);
    begin_call("load");
    loop.run_for(seconds(11));
    EXPECT_EQ(stored("spec.source.digest"), digest_of_step(step));
  }
}

}  // namespace
}  // namespace dynamod::gateway
