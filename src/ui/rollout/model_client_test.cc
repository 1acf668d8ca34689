// Changes and waits against a scripted API server, in virtual time.
#include "ui/rollout/model_client.h"

#include <gmock/gmock.h>

#include "kube/event.h"
#include "kube/runtime/runtime_fixture.h"
#include "ui/rollout/model_fixture.h"

namespace dynamod::rollout {
namespace {

using namespace std::chrono_literals;

class ModelClientTest : public runtime::RuntimeTest {
 protected:
  ModelClientTest() {
    api.serve({.group = "nvidia.com",
               .version = "v1alpha1",
               .plural = "dynamomodels",
               .kind = "DynamoModel"});
    kinds::DynamoModel wanted = model_with_canary();
    wanted.spec.source->digest = "sha256:" + std::string(64, '2');
    model = *loop.await(peer.client.create(wanted));
  }

  void patch(const json::value& change) { api.patch("dynamomodels", "team", "support", change); }

  [[nodiscard]] kinds::DynamoModelSpec promoted() const {
    kinds::DynamoModelSpec spec = model.spec;
    spec.source = spec.canary->source;
    spec.canary.reset();
    return spec;
  }

  Result<Waited> wait_until_observed() {
    return loop.await(client.wait(
        model, {.progress_of = observed_progress,
                .limit = 1min,
                .on_waiting = [this](const std::string& text) { reports.push_back(text); }}));
  }

  ModelClient client{peer.client, loop};
  kinds::DynamoModel model;
  std::vector<std::string> reports;
};

TEST_F(ModelClientTest, ReplacesTheWholeSourceDespiteAStatusWrite) {
  patch({{"status", {{"readyEndpoints", 7}}}});
  EXPECT_EQ(loop.await(client.change_spec(model, promoted()))->spec, promoted());
  EXPECT_EQ(api.count("patch dynamomodels"), 2);
}

TEST_F(ModelClientTest, NeverPromotesACanaryThatAnotherClientHasReplaced) {
  patch({{"spec", {{"canary", {{"source", {{"uri", "s3://loras/v4"}}}}}}}});
  EXPECT_EQ(loop.await(client.change_spec(model, promoted())).error().kind, Error::Kind::kConflict);
  EXPECT_EQ(api.count("patch dynamomodels"), 1);
}

TEST_F(ModelClientTest, SendsNoInvalidSpec) {
  kinds::DynamoModelSpec spec = promoted();
  spec.source->uri = "loras/v3";
  EXPECT_THAT(loop.await(client.change_spec(model, spec)).error().message,
              ::testing::HasSubstr("spec.source.uri"));
  spec = model.spec;
  spec.canary->source.uri = "loras/v3";
  EXPECT_THAT(loop.await(client.change_spec(model, spec)).error().message,
              ::testing::HasSubstr("spec.canary.source.uri"));
  EXPECT_EQ(api.count("patch dynamomodels"), 0);
}

TEST_F(ModelClientTest, ADeletionNamesTheWorkersThatWereNotReached) {
  api.serve({.group = "events.k8s.io", .version = "v1", .plural = "events", .kind = "Event"});
  for (const auto& [name, reason] : {std::pair("a", "CopiesNotErased"), {"b", "LoRAUnloaded"}}) {
    const kube::Event event{.metadata = {.name = name, .ns = "team"},
                            .reason = reason,
                            .regarding = {.uid = model.metadata.uid},
                            .note = std::string("about w-") + name};
    ASSERT_TRUE(loop.await(peer.client.create(event)));
  }
  EXPECT_THAT(loop.await(client.remove(model, 1min)).value(), ::testing::ElementsAre("about w-a"));
}

TEST_F(ModelClientTest, ASlowDeletionSaysOnceForWhichWorkersItWaits) {
  model.status = ready_model().status;
  api.add_fault({.verb = "get", .times = 10, .status = 503});
  const auto note = [this](const std::string& text) { reports.push_back(text); };
  EXPECT_TRUE(loop.await(client.remove(model, 1min, note)));
  EXPECT_THAT(reports,
              ::testing::ElementsAre("dynamomodel/support is still being unloaded from w-0"));
}

TEST_F(ModelClientTest, ADeletionNeedsNoEvents) {
  EXPECT_THAT(loop.await(client.remove(model, 1min)).value(), ::testing::IsEmpty());
}

TEST_F(ModelClientTest, WaitsThroughAnOutage) {
  api.add_fault({.verb = "get", .times = 5, .status = 503});
  loop.at(loop.now() + 30s,
          [this] { patch({{"status", {{"observedGeneration", model.metadata.generation}}}}); });
  EXPECT_EQ(wait_until_observed()->progress.stage, Stage::kDone);
  EXPECT_EQ(reports.size(), 2);
}

TEST_F(ModelClientTest, StopsWaitingAtTheLimitOrWhenTheModelIsGone) {
  EXPECT_EQ(wait_until_observed()->progress.stage, Stage::kWaiting);
  api.remove("dynamomodels", "team", "support");
  EXPECT_EQ(wait_until_observed().error().kind, Error::Kind::kNotFound);
}

}  // namespace
}  // namespace dynamod::rollout
