#include "controllers/model/calls/follower.h"

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "base/text/timestamp.h"
#include "kinds/model/folder_model.h"
#include "kinds/model/following.h"
#include "kinds/model/proposal.h"
#include "kinds/names.h"
#include "protocol/lora/inner_prefix.h"
#include "testing/sim_loop.h"
#include "testing/sim_net.h"

namespace dynamod::controllers::model {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;

// An agent whose store has the revision "r1" at every URI, unless a prefix of it has an entry.
struct ListingAgent : http::Handler {
  struct Entry {
    std::string revision = "r1";
    std::string reason = {};
    std::string weights = {};  // They change with the revision unless this is set.
    Duration delay = std::chrono::milliseconds(400);
  };

  explicit ListingAgent(Clock& agents_clock) : clock(agents_clock) {}

  Async<http::Response> handle(http::Request request) override {
    CO_TRY(const std::string body, co_await http::read_all(std::move(request.body), SIZE_MAX));
    const std::string uri = string_at(decode_json(body).value(), "source.uri");
    ++listings[uri];
    const json::value call = decode_json(body).value();
    for (const json::value& prefix : array_in(object_in(call.get_object(), "terms"), "within")) {
      if (!uri.starts_with(lora::plain_prefix(prefix.as_string()))) ++listings_outside_terms;
    }
    Entry entry;
    for (const auto& [prefix, one] : entries) {
      if (uri.starts_with(prefix)) entry = one;
    }
    co_await clock.sleep_for(entry.delay);
    json::object answer{{"status", "success"}, {"revision", entry.revision}};
    lora::put_listing({.weights = entry.weights.empty() ? entry.revision : entry.weights}, answer);
    if (entry.reason.empty()) co_return http::json_response(200, encode_json(answer));
    answer = {{"status", "error"}, {"reason", entry.reason}, {"message", "no"}};
    if (entry.reason == "SourceDenied") answer["cause"] = lora::word_of(lora::Cause::kCredentials);
    co_return http::json_response(500, encode_json(answer));
  }

  Clock& clock;
  std::map<std::string, Entry> entries;
  std::map<std::string, int> listings;
  int listings_outside_terms = 0;
};

class FollowerTest : public ::testing::Test {
 protected:
  FollowerTest() {
    net_.listen("10.0.0.1:9090", agent_);
    net_.listen("10.0.0.2:9090", other_agent_);
    set_agents({"http://10.0.0.1:9090"});
  }

  ~FollowerTest() override { loop_.await(follower_.stop()); }

  void set_agents(const std::vector<std::string>& addresses) {
    std::vector<WorkerView> workers;
    for (const std::string& address : addresses) {
      WorkerView& worker = workers.emplace_back();
      worker.address = parse_url(address).value();
      worker.callable = worker.listed_once = worker.traits.has_agent = true;
    }
    follower_.set_workers("fleet", workers);
  }

  // `name` is "FOLDER/ADAPTER". The model was last used `unused` ago.
  void add(const std::string& name, Duration unused = {}) {
    kinds::DynamoModel& model = models_[name];
    model.metadata.name = model.metadata.uid = name;
    model.metadata.labels.emplace(kinds::kFromFolderLabel, "true");
    model.spec.source = kinds::ModelSource{.uri = "s3://b/" + name,
                                           .within = {"s3://b/" + name.substr(0, name.find('/'))}};
    model.status.accepted =
        kinds::AcceptedVersion{.source_hash = sha256_hex("s3://b/" + name), .revision = "r1"};
    annotate(name, kinds::kUsedAtAnnotation, format_time(loop_.wall() - unused));
  }

  void add_many(const std::string& prefix, int count, Duration unused = {}) {
    for (int number = 0; number < count; ++number) add(prefix + std::to_string(number), unused);
  }

  void annotate(const std::string& name, std::string_view key, const std::string& value) {
    models_.at(name).metadata.annotations[std::string(key)] = value;
    (void)look(name);
  }

  SourceLook look(const std::string& name) {
    ModelWorld world;
    world.model = std::make_shared<const kinds::DynamoModel>(models_.at(name));
    world.idle = idle_;
    world.source.version = {.source = sha256_hex("s3://b/" + name), .uri = "s3://b/" + name};
    world.source.version.terms = std::make_shared<const lora::SourceTerms>(
        lora::SourceTerms{.within = world.model->spec.source->within});
    world.source.interval = seconds(30);
    world.source.request = proposal_;
    return follower_.observe("fleet", world);
  }

  dynamod::testing::SimLoop loop_;
  dynamod::testing::SimNet net_{loop_};
  ListingAgent agent_{loop_};
  ListingAgent other_agent_{loop_};
  Log log_{loop_, LogLevel::kError, [](std::string_view) {}};
  Metrics metrics_;
  worker::WorkerClient client_{net_};
  int changes_ = 0;
  Follower follower_{{loop_.executor(), loop_, loop_.rng(), log_, metrics_},
                     client_,
                     [this](const kube::ObjectKey&) { ++changes_; }};
  std::map<std::string, kinds::DynamoModel> models_;
  kinds::IdleState idle_ = kinds::IdleState::kAwake;
  std::string proposal_;
};

TEST_F(FollowerTest, ReadsAQuietModelHourlyAndOneInUseInEachInterval) {
  add("a/busy");
  add("a/quiet", kinds::kQuietAfter);
  loop_.run_for(minutes(10));
  EXPECT_NEAR(agent_.listings["s3://b/a/busy"], 20, 2);
  loop_.run_for(minutes(230));
  EXPECT_NEAR(agent_.listings["s3://b/a/quiet"], 4, 1);
  EXPECT_NEAR(agent_.listings["s3://b/a/busy"], 33, 3);
  EXPECT_EQ(changes_, 2);

  agent_.listings.clear();
  annotate("a/quiet", kinds::kUsedAtAnnotation, format_time(loop_.wall()));
  loop_.run_for(seconds(40));
  EXPECT_EQ(agent_.listings["s3://b/a/quiet"], 2);
}

TEST_F(FollowerTest, NoOtherFolderAdapterOrQuietModelDelaysAModelInUse) {
  add_many("a/busy", 400);
  add_many("a/quiet", 500, kinds::kQuietAfter);
  add_many("a/hung", 20);
  add_many("lost/", 200);
  agent_.entries["s3://b/a/hung"] = {.reason = "SourceUnavailable", .delay = seconds(20)};
  agent_.entries["s3://b/lost/"] = agent_.entries["s3://b/a/hung"];
  loop_.run_for(minutes(3));
  agent_.entries["s3://b/a/busy"] = {.revision = "r2"};
  loop_.run_for(seconds(50));
  for (int number = 0; number < 400; ++number)
    ASSERT_EQ(look("a/busy" + std::to_string(number)).revision, "r2");
  EXPECT_EQ(look("lost/0").state, SourceState::kUnreachable);
}

TEST_F(FollowerTest, AGatewaysRequestIsAnsweredAtOnce) {
  add_many("a/", 400);
  add("a/quiet", kinds::kQuietAfter);
  agent_.entries["s3://b/a/quiet"] = {.reason = "SourceNotFound"};
  annotate("a/quiet", kinds::kLookAnnotation, "1");
  EXPECT_TRUE(look("a/quiet").is_pending);
  loop_.run_for(seconds(1));
  EXPECT_EQ(look("a/quiet").state, SourceState::kGone);
  EXPECT_FALSE(look("a/quiet").is_pending);
}

TEST_F(FollowerTest, ANewSourceThatComesWithAProposalIsListedAtOnce) {
  proposal_ = "undo";
  add_many("acme/a", 10);
  loop_.run_for(seconds(2));
  EXPECT_EQ(agent_.listings.size(), 10U);
}

TEST_F(FollowerTest, FilesThatARollbackDeclinesNeedNotSettle) {
  add("a/x");
  loop_.run_for(minutes(1));
  agent_.entries["s3://b/a/x"] = {.revision = "r2"};
  annotate("a/x", kinds::kSeenAnnotation, kinds::encode_seen({{sha256_hex("s3://b/a/x")}}));
  EXPECT_EQ(look("a/x").revision, "");
  loop_.run_for(seconds(1));
  EXPECT_EQ(look("a/x").revision, "r2");
}

TEST_F(FollowerTest, AProposalForASourceThatIsGoneWaitsForALook) {
  add("a/x");
  agent_.entries["s3://b/a/x"] = {.reason = "SourceNotFound"};
  loop_.run_for(minutes(2));
  ASSERT_FALSE(look("a/x").is_pending);
  proposal_ = "set";
  EXPECT_TRUE(look("a/x").is_pending);
  loop_.run_for(seconds(1));
  EXPECT_FALSE(look("a/x").is_pending);
  EXPECT_EQ(look("a/x").state, SourceState::kGone);
}

TEST_F(FollowerTest, LooksAsSoonAsAWorkerHasWoken) {
  add("a/x");
  set_agents({});
  for (const kinds::IdleState state : {kinds::IdleState::kIdle, kinds::IdleState::kWaking}) {
    idle_ = state;
    (void)look("a/x");
    loop_.run_for(minutes(1));
  }
  agent_.entries["s3://b/a/x"] = {.reason = "SourceNotFound"};
  set_agents({"http://10.0.0.1:9090"});
  loop_.run_for(seconds(1));
  EXPECT_EQ(look("a/x").state, SourceState::kGone);
}

TEST_F(FollowerTest, OnlyNewWeightsOfUnknownAgeAreTakenAtOnceForAWaitingRequest) {
  add("a/config");
  add("a/weights");
  loop_.run_for(seconds(31));
  agent_.entries["s3://b/a/config"] = {.revision = "r2", .weights = "r1"};
  agent_.entries["s3://b/a/weights"] = {.revision = "r2"};
  for (const auto& [name, model] : models_) annotate(name, kinds::kLookAnnotation, "1");
  loop_.run_for(seconds(1));
  EXPECT_EQ(look("a/weights").revision, "r2");
  loop_.run_for(seconds(30));
  EXPECT_EQ(look("a/config").revision, "r1");
  loop_.run_for(seconds(30));
  EXPECT_EQ(look("a/config").revision, "r2");
}

TEST_F(FollowerTest, ARefusalMeansGoneOnlyWhileANeighbourIsReadable) {
  for (const char* name : {"a/deleted", "a/kept", "revoked/x", "revoked/y"}) add(name);
  loop_.run_for(seconds(31));
  agent_.entries["s3://b/a/deleted"] = {.reason = "SourceDenied"};
  agent_.entries["s3://b/revoked/"] = {.reason = "SourceDenied"};
  loop_.run_for(minutes(2));
  EXPECT_EQ(look("a/deleted").state, SourceState::kGone);
  EXPECT_EQ(look("a/kept").state, SourceState::kSame);
  EXPECT_EQ(look("revoked/x").state, SourceState::kUnreachable);
  EXPECT_EQ(look("revoked/y").state, SourceState::kUnreachable);
}

TEST_F(FollowerTest, ANeighbourMayBeInAnotherTenantsPartOfTheFolder) {
  for (const std::string name : {"deleted", "kept"}) {
    add("a/" + name);
    models_.at("a/" + name).spec.source->within = {"s3://b/a/./" + name};
    (void)look("a/" + name);
  }
  loop_.run_for(seconds(31));
  agent_.entries["s3://b/a/deleted"] = {.reason = "SourceDenied"};
  loop_.run_for(minutes(2));
  EXPECT_EQ(look("a/deleted").state, SourceState::kGone);
  EXPECT_EQ(agent_.listings_outside_terms, 0);
}

TEST_F(FollowerTest, OneWorkersFaultIsNoDeletion) {
  set_agents({"http://10.0.0.1:9090", "http://10.0.0.2:9090", "http://10.0.0.3:9090"});
  agent_.entries["s3://b/a/"] = {.reason = "SourceNotFound"};
  agent_.entries["s3://b/b/"] = {.reason = "SourceDenied"};
  add_many("a/", 10);
  add_many("b/", 10);
  for (const auto& [name, model] : models_) annotate(name, kinds::kLookAnnotation, "1");
  loop_.run_for(seconds(10));
  for (const auto& [name, model] : models_) EXPECT_EQ(look(name).state, SourceState::kSame) << name;
}

TEST_F(FollowerTest, AForgottenModelIsNotRead) {
  add("a/x");
  follower_.forget(models_.at("a/x").metadata.key());
  loop_.run_for(minutes(1));
  EXPECT_TRUE(agent_.listings.empty());
}

}  // namespace
}  // namespace dynamod::controllers::model
