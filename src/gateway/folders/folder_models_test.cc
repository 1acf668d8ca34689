// Requests for names under a folder, in virtual time. The test takes the part of the operator.
#include "gateway/folders/folder_models.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/document/json_fields.h"
#include "base/text/timestamp.h"
#include "gateway/folders/folder_fixture.h"
#include "gateway/folders/source_lookups.h"
#include "kinds/model/following.h"

namespace dynamod::gateway {
namespace {

using std::chrono::minutes;

TEST_F(FolderModelsTest, ManyFirstRequestsCreateOneModel) {
  start_with_worker();
  std::vector<ClientCall*> calls(100);
  for (ClientCall*& call : calls) call = &begin(chat("acme/x"));
  propagate();
  const json::value model = api.all("dynamomodels").at(0);
  EXPECT_TRUE(equal_json(model.at("spec"), parsed(R"({"modelName":"acme/x","baseModelName":"base",
    "modelType":"lora","placement":{"policy":"OnDemand"},
    "source":{"uri":"s3://b/acme/x","interval":"30s","within":["s3://b/acme/"]}})")))
      << encode_json(model);
  EXPECT_THAT(agents_[0].seen.at(0).body, HasSubstr(R"("within":["s3://b/acme/"])"));
  accept("acme/x");
  for (ClientCall* call : calls) EXPECT_EQ(finish(*call).status, 200);
  EXPECT_EQ(send(chat("acme/x")).status, 200);
  EXPECT_EQ(listings(), 1);
  EXPECT_EQ(api.count("create dynamomodels"), 1);
  EXPECT_THAT(send({.target = "/v1/models"}).body, HasSubstr("acme/x"));
  EXPECT_THAT(scrape(), HasSubstr(R"(folder_lookups_total{result="found"} 1)"));
  EXPECT_THAT(gateway_->shared().router.published(""), ::testing::IsEmpty());
}

TEST_F(FolderModelsTest, AcceptanceWakesTheRequestAtOnce) {
  start_with_worker();
  for (int wait = 100; wait < 400; wait += 7) {
    const std::string name = "acme/" + std::to_string(wait);
    ClientCall& call = begin(chat(name));
    loop.run_for(milliseconds(wait));
    accept(name);
    EXPECT_LT(finish(call).took, milliseconds(wait + 20));
  }
}

TEST_F(FolderModelsTest, AFailedListingLeavesNoObject) {
  start_with_worker();

  const struct {
    const char* reason;
    int status;
    const char* text;
  } cases[] = {{"SourceNotFound", 404, "does not exist"},
               {"SourceUnavailable", 503, "the source cannot be read"},
               {"SourceDenied", 502, "access to the source is denied"},
               {"InvalidAdapter", 502, "InvalidAdapter: acme/x has no weights"}};

  for (const auto& one : cases) {
    agents_[0].usual = failed_listing(one.reason, "s3://b/acme/x has no weights");
    const ClientCall& call = send(chat("acme/x"));
    EXPECT_EQ(call.status, one.status);
    EXPECT_THAT(call.error("message"), HasSubstr(one.text));
    EXPECT_LT(call.took, milliseconds(100));
    EXPECT_EQ(send(chat("acme/x")).status, one.status);
    loop.run_for(kMissMemory);
  }
  EXPECT_EQ(listings(), 4);
  EXPECT_EQ(api.count("create dynamomodels"), 0);
}

TEST_F(FolderModelsTest, TheOperatorsRefusalCountsOnlyForThePresentFiles) {
  start_with_worker();
  agents_[0].usual.pieces = {R"({"revision":"half"})"};
  ClientCall& call = begin_and_wait(chat("acme/x"));
  report("acme/x", "Ready", "InvalidAdapter", "s3://b/acme/x is cut");
  loop.run_for(seconds(1));
  handle_request("acme/x");
  EXPECT_EQ(finish(call).status, 502);
  EXPECT_THAT(call.error("message"), HasSubstr("InvalidAdapter: acme/x is cut"));
  EXPECT_EQ(call.headers.get("x-should-retry"), "");

  loop.run_for(kMissMemory);
  agents_[0].usual.pieces = {R"({"revision":"r1"})"};
  ClientCall& next = begin_and_wait(chat("acme/x"));
  EXPECT_THAT(encode_json(api.all("dynamomodels").at(0)), HasSubstr(R"(reconcile":"..r1")"));
  write_status("acme/x", {{"accepted", accepted("acme/x")}, {"conditions", nullptr}});
  EXPECT_EQ(finish(next).status, 200);
}

TEST_F(FolderModelsTest, ADirectoryThatVanishesBeforeItsAcceptanceLeavesNoObject) {
  start_with_worker();
  ClientCall& call = begin_and_wait(chat("acme/x"));
  agents_[0].usual = failed_listing("SourceNotFound");
  report("acme/x", "Ready", "SourceNotFound");
  EXPECT_EQ(finish(call).status, 404);
  loop.run_for(seconds(3));
  EXPECT_FALSE(exists("acme/x"));
}

TEST_F(FolderModelsTest, AsksAnotherWorkerIfOneLacksTheVolume) {
  options_.folders = {kinds::parse_folder("acme/=/mnt").value()};
  add_worker().usual = failed_listing("SourceUnavailable");
  start_with_worker();
  for (const char* name : {"acme/a", "acme/b", "acme/c", "acme/d", "acme/e", "acme/f"}) {
    begin_and_wait(chat(name));
    EXPECT_TRUE(exists(name));
  }
  EXPECT_GT(listings(), 0);
}

TEST_F(FolderModelsTest, FollowsTheWorkersToAnotherBaseModel) {
  options_.base_models = {};
  put_model("acme/x", loop.wall(), "on-the-old-base");
  start();
  loop.run_for(2 * kFolderInterval);
  add_worker(json::object(), "new");
  loop.run_for(kFolderInterval + seconds(3));
  begin_and_wait(chat("acme/x"));
  EXPECT_TRUE(is_parked("on-the-old-base"));
  const json::value model = api.find("dynamomodels", "ns", object_of("acme/x")).value();
  EXPECT_EQ(string_at(model, "spec.baseModelName"), "new");
}

TEST_F(FolderModelsTest, StaysIfItsNameIsDeclaredOnAnotherBaseModel) {
  options_.base_models = {"base", "other"};
  put_model("acme/x", loop.wall(), "from-folder");
  declare("acme/x", parsed(R"({"metadata":{"name":"d"},"spec":{"baseModelName":"other"}})"));
  start();
  loop.run_for(2 * kFolderInterval);
  EXPECT_EQ(api.all("dynamomodels").size(), 2);
  EXPECT_FALSE(is_parked("from-folder"));
}

TEST_F(FolderModelsTest, OnlyAnAllowedValidNameCausesAReadOrDemand) {
  declare("acme/declared", parsed(R"({"metadata":{"name":"d"}})"));
  start_with_worker();
  ASSERT_TRUE(gateway_->shared().keys.replace(R"(version: 1
tenants:
  - {name: named, keys: [named], models: [acme/n-*]}
  - {name: team, keys: [team], selector: team=acme}
  - {name: all, keys: [all], selector: dynamod.dev/from-folder=true})"));
  EXPECT_EQ(send(with_key("wrong", "acme/n-1")).status, 401);
  EXPECT_EQ(send(with_key("named", "acme/x")).status, 404);
  EXPECT_EQ(send(with_key("named", "acme/n-1/../x")).status, 404);
  EXPECT_EQ(send(with_key("team", "acme/x")).status, 404);
  EXPECT_EQ(send(with_key("all", "acme/declared")).status, 404);
  EXPECT_EQ(send({.target = "/v1/models/acme/n-1", .headers = {{"x-api-key", "named"}}}).status,
            404);
  EXPECT_EQ(listings(), 0);
  EXPECT_EQ(demand().requests, 0);
  for (const auto& [key, name] : {std::pair("named", "acme/n-1"), std::pair("all", "acme/x")}) {
    ClientCall& call = begin_and_wait(with_key(key, name));
    accept(name);
    EXPECT_EQ(finish(call).status, 200);
  }
}

TEST_F(FolderModelsTest, ARequestIsDemandWhileItWaitsForAWorker) {
  start();
  ClientCall& call = begin(chat("acme/x"));
  loop.run_for(seconds(10));
  EXPECT_EQ(demand().in_flight, 1);
  EXPECT_EQ(demand().held, 1);
  add_worker();
  loop.run_for(seconds(1));
  accept("acme/x");
  EXPECT_EQ(finish(call).status, 200);
  EXPECT_EQ(demand().requests, 1);
}

TEST_F(FolderModelsTest, AFloodIsBoundedAndDelaysNoOtherClient) {
  start_with_worker();
  agents_[0].usual = failed_listing("SourceNotFound");
  agents_[0].usual.delay = milliseconds(20);
  for (int count = 0; count < 500; ++count)
    begin(with_key("flood", "acme/wrong-" + std::to_string(count)));
  loop.run_for(milliseconds(900));
  EXPECT_EQ(demand().in_flight, 0);
  EXPECT_LT(listings(), 130);
  EXPECT_THAT(scrape(), Not(HasSubstr("wrong-")));
  EXPECT_EQ(api.count("create dynamomodels"), 0);
  agents_[0].usual = Reply();
  serve_first("acme/x");
}

TEST_F(FolderModelsTest, WrongNamesLeaveTheRoomForHeldRequests) {
  start();
  for (std::size_t count = 0; count < placement::kQueuedRequestsMax; ++count) begin(chat("acme/x"));
  loop.run_for(milliseconds(5));
  EXPECT_EQ(send(chat("acme/y")).status, 429);
  const ClientCall& call = begin(chat("base"));
  loop.run_for(milliseconds(5));
  EXPECT_FALSE(call.is_done) << call.body;
}

TEST_F(FolderModelsTest, OutlastsASilentWorkerAndAFailedWrite) {
  add_worker().replies = {{.delay = kNever}};
  start();
  api.add_fault({.verb = "create", .status = 500});
  ClientCall& call = begin(chat("acme/x"));
  ASSERT_TRUE(loop.run_until([this] { return exists("acme/x"); }, seconds(20)));
  accept("acme/x");
  EXPECT_EQ(finish(call).status, 200);
}

TEST_F(FolderModelsTest, SaysWhyItCannotCreateAModel) {
  start_with_worker();
  api.add_fault({.verb = "create", .status = 403});
  EXPECT_THAT(send(chat("acme/x")).error("message"), HasSubstr("the cluster has refused"));
  api.add_fault({.verb = "create", .times = 1000, .status = 500});
  const ClientCall& call = send(chat("acme/y"));
  EXPECT_EQ(call.status, 503);
  EXPECT_THAT(call.error("message"), HasSubstr("Kubernetes' API has failed"));
}

TEST_F(FolderModelsTest, NeedsOneBaseModel) {
  options_.base_models = {};
  start();
  EXPECT_EQ(send(chat("acme/x")).status, 503);
  add_worker();
  add_worker(json::object(), "other");
  propagate();
  EXPECT_THAT(send(chat("acme/x")).error("message"), HasSubstr("several base models"));
  EXPECT_EQ(listings(), 0);
}

TEST_F(FolderModelsTest, AModelWhoseSourceIsGoneStopsServingAndStaysForADay) {
  start_with_worker();
  serve_first("acme/x");
  report("acme/x", "FetchFailed", "SourceNotFound");
  loop.run_for(seconds(1));
  EXPECT_EQ(send(chat("acme/x")).status, 200);
  report_gone("acme/x");
  for (const char* reason : {"SourceNotFound", "SourceDenied"}) {
    agents_[0].usual = failed_listing(reason);
    loop.run_for(kMissMemory);
    EXPECT_EQ(send(chat("acme/x")).status, 404) << reason;
  }
  EXPECT_THAT(send({.target = "/v1/models"}).body, Not(HasSubstr("acme/x")));
  const WallTime since = loop.wall() - kGoneModelLife + minutes(1);
  write_status("acme/x", {{"gone", json::object{{"since", format_time(since)}}}});
  loop.run_for(seconds(50));
  EXPECT_TRUE(exists("acme/x"));
  loop.run_for(seconds(20));
  EXPECT_FALSE(exists("acme/x"));
}

TEST_F(FolderModelsTest, ARequestWaitsForASourceThatHasReturned) {
  start_with_worker();
  serve_first("acme/x");
  report_gone("acme/x");
  agents_[0].usual.pieces = {R"({"revision":"r1"})"};
  loop.run_for(seconds(1));
  ClientCall& call = begin_and_wait(chat("acme/x"));
  EXPECT_FALSE(call.is_done) << call.body;
  EXPECT_THAT(annotation(kinds::kLookAnnotation), HasSubstr("r1"));
  write_status("acme/x", {{"gone", nullptr}});
  EXPECT_EQ(finish(call).status, 200);
}

TEST_F(FolderModelsTest, ARequestWaitsForTheFilesThatReplacedItsVersion) {
  start_with_worker();
  serve_first("acme/x");
  loop.run_for(seconds(1));
  agents_[0].replies = {failed_load("SourceChanged")};
  agents_[0].usual.pieces = {R"({"revision":"r2"})"};
  ClientCall& call = begin_and_wait(chat("acme/x"));
  EXPECT_FALSE(call.is_done) << call.body;
  EXPECT_THAT(annotation(kinds::kLookAnnotation), HasSubstr("r2"));
  EXPECT_EQ(annotation(kinds::kReconcileAnnotation), "");
  write_status("acme/x", {{"accepted", json::object{{"revision", "r2"}}}});
  EXPECT_EQ(finish(call).status, 200);
  EXPECT_EQ(agents_[0].seen.back().headers.get(placement::kRevisionHeader), "r2");

  // The failure may be that of earlier files, so it counts only after the operator has looked
  // again.
  report("acme/x", "FetchFailed", "InvalidAdapter", "the weights are cut");
  loop.run_for(seconds(1));
  agents_[0].replies = {failed_load("SourceChanged")};
  agents_[0].usual.pieces = {R"({"revision":"r3"})"};
  ClientCall& next = begin_and_wait(chat("acme/x"));
  EXPECT_FALSE(next.is_done) << next.body;
  write_status("acme/x", {{"declinedRevision", "r3"}});
  EXPECT_THAT(finish(next).error("message"), HasSubstr("InvalidAdapter: the weights are cut"));
}

TEST_F(FolderModelsTest, ARequestForLostFilesEndsOnceTheOperatorHasDeclinedThePresentOnes) {
  start_with_worker();
  serve_first("acme/x");
  write_status("acme/x", {{"declinedRevision", "r2"}});
  loop.run_for(seconds(1));
  agents_[0].replies = {failed_load("SourceChanged")};
  agents_[0].usual.pieces = {R"({"revision":"r2"})"};
  ClientCall& call = begin_and_wait(chat("acme/x"));
  EXPECT_FALSE(call.is_done) << "another worker may still have the files";
  report("acme/x", "Degraded", "LoadsFailing");
  EXPECT_EQ(finish(call).status, 502);
  EXPECT_EQ(call.error("code"), "SourceChanged");
  EXPECT_LT(call.took, seconds(5));
}

enum class Overdue : std::uint8_t { kAfterQuiet, kForWake, kAfterWake };

// The worker still has the accepted files, as it does with a persistent cache.
class OverdueLookTest : public FolderModelsTest, public ::testing::WithParamInterface<Overdue> {
 protected:
  // Returns a request that has had one second with a usable worker.
  ClientCall& ask_with(Reply listing) {
    const bool is_quiet = GetParam() == Overdue::kAfterQuiet;
    put_model("acme/x", loop.wall() - (is_quiet ? kinds::kQuietAfter : Duration::zero()), "x");
    start();
    if (GetParam() == Overdue::kForWake) demand().idle_state = kinds::IdleState::kWaking;
    if (GetParam() == Overdue::kAfterWake) demand().idle_changed_at = loop.now();
    ClientCall& call = begin_and_wait(chat("acme/x"));
    add_worker().replies = {std::move(listing)};
    loop.run_for(seconds(1));
    return call;
  }

  void change_status(const char* status) {
    api.patch("dynamomodels", "ns", "x", json::object{{"status", parsed(status)}});
    loop.run_for(milliseconds(500));
  }

  [[nodiscard]] std::string sent_revision() const {
    return agents_[0].seen.back().headers.get(placement::kRevisionHeader);
  }
};

INSTANTIATE_TEST_SUITE_P(Occasions, OverdueLookTest,
                         ::testing::Values(Overdue::kAfterQuiet, Overdue::kForWake,
                                           Overdue::kAfterWake));

TEST_P(OverdueLookTest, UnchangedFilesCostOneListingAndNoWrite) {
  EXPECT_EQ(ask_with({.pieces = {R"({"revision":"r1"})"}}).status, 200);
  EXPECT_EQ(send(chat("acme/x")).status, 200);
  EXPECT_EQ(listings(), 1);
  EXPECT_EQ(api.count("patch dynamomodels"), 0);
}

TEST_P(OverdueLookTest, OverwrittenFilesAnswerAndNoRequestOvertakesTheirUpdate) {
  const ClientCall& call = ask_with({.pieces = {R"({"revision":"r2"})"}});
  loop.run_for(seconds(2));
  const ClientCall& next = begin_and_wait(chat("acme/x"));
  EXPECT_FALSE(call.is_done || next.is_done);
  EXPECT_THAT(annotation(kinds::kLookAnnotation), HasSubstr("r2"));
  change_status(R"({"accepted":{"revision":"r2"}})");
  EXPECT_EQ(call.status, 200);
  EXPECT_EQ(next.status, 200);
  EXPECT_EQ(sent_revision(), "r2");
}

TEST_P(OverdueLookTest, TheAcceptedFilesAnswerOnceTheNewOnesAreRefused) {
  const ClientCall& call = ask_with({.pieces = {R"({"revision":"r2"})"}});
  change_status(R"({"declinedRevision":"r2"})");
  EXPECT_EQ(call.status, 200);
  EXPECT_EQ(sent_revision(), "r1");
}

TEST_P(OverdueLookTest, ASlowOperatorDelaysOnlyTheFirstRequests) {
  ClientCall& call = ask_with({.pieces = {R"({"revision":"r2"})"}});
  EXPECT_EQ(finish(call).status, 200);
  EXPECT_LT(call.took, kOverdueWait + seconds(1));
  EXPECT_EQ(sent_revision(), "r1");
  EXPECT_LT(send(chat("acme/x")).took, milliseconds(100));
}

TEST_P(OverdueLookTest, TheAcceptedFilesAnswerIfTheStoreHangs) {
  ClientCall& call = ask_with({.delay = kNever});
  EXPECT_EQ(finish(call).status, 200);
  EXPECT_LT(call.took, kOverdueWait + seconds(1));
}

TEST_P(OverdueLookTest, TheAcceptedFilesAnswerIfTheStoreIsDown) {
  EXPECT_EQ(ask_with(failed_listing("SourceUnavailable")).status, 200);
  EXPECT_EQ(sent_revision(), "r1");
}

TEST_P(OverdueLookTest, ADeletedDirectoryDoesNotAnswerButItsModelStays) {
  EXPECT_EQ(ask_with(failed_listing("SourceNotFound")).status, 404);
  EXPECT_NE(annotation(kinds::kLookAnnotation), "");
}

TEST_F(FolderModelsTest, ADeclaredModelWithAnIntervalWaitsForItsLookAfterAWake) {
  options_.folders.clear();
  declare("x", {{"spec", json::object{{"source", followed_source("x")}}},
                {"status", json::object{{"accepted", accepted("x")}}}});
  start_with_worker();
  EXPECT_EQ(send(chat("x")).status, 200);
  EXPECT_EQ(listings(), 0);
  demand().idle_changed_at = loop.now();
  agents_[0].replies = {failed_listing("SourceNotFound")};
  ClientCall& call = begin_and_wait(chat("x"));
  EXPECT_FALSE(call.is_done) << call.body;
  const json::object gone{{"gone", json::object{{"since", format_time(loop.wall())}}}};
  api.patch("dynamomodels", "ns", "x", json::object{{"status", gone}});
  EXPECT_EQ(finish(call).status, 404);
  EXPECT_THAT(call.error("message"), HasSubstr("deleted at its source"));
  EXPECT_EQ(api.count("patch dynamomodels"), 0);
}

TEST_F(FolderModelsTest, ARequestWaitsOnlyForTheReplacementOfAVersionThatWasNeverLoaded) {
  options_.folders.clear();
  declare("new");
  declare(
      "degraded",
      parsed(
          R"({"status":{"conditions":[{"type":"Degraded","status":"True","reason":"LoadsFailing"}]}})"));
  const json::object version{{"digest", "sha256:" + std::string(64, '1')}};
  declare("loaded", json::object{{"status", json::object{{"accepted", version}}}});
  start_with_worker();
  for (const char* name : {"degraded", "loaded"}) {
    agents_[0].replies = {failed_load("SourceChanged")};
    EXPECT_EQ(begin_and_wait(chat(name)).status, 502) << name;
  }
  agents_[0].replies = {failed_load("SourceChanged")};
  ClientCall& call = begin(chat("new"));
  loop.run_for(seconds(12));
  EXPECT_FALSE(call.is_done) << call.body;
  api.patch("dynamomodels", "ns", "new", parsed(R"({"status":{"accepted":{"revision":"r2"}}})"));
  EXPECT_EQ(finish(call).status, 200);
  EXPECT_EQ(agents_[0].seen.back().headers.get(placement::kRevisionHeader), "r2");
}

TEST_F(FolderModelsTest, AWaitForAFirstVersionEndsWhenThePresentFilesAreRefused) {
  options_.folders.clear();
  declare("new");
  start_with_worker();
  agents_[0].replies = {failed_load("SourceChanged")};
  const ClientCall& call = begin(chat("new"));
  loop.run_for(seconds(2));
  ASSERT_FALSE(call.is_done) << call.body;
  api.patch(
      "dynamomodels", "ns", "new",
      parsed(
          R"({"status":{"conditions":[{"type":"Degraded","status":"True","reason":"LoadsFailing"}]}})"));
  loop.run_for(seconds(3));
  ASSERT_TRUE(call.is_done);
  EXPECT_EQ(call.status, 502);
}

TEST_F(FolderModelsTest, AColdLoadFailsAsAFirstRequestWould) {
  start_with_worker();
  serve_first("acme/x");
  for (const auto& [reason, status] :
       {std::pair("SourceUnavailable", 503), std::pair("SourceNotFound", 404)}) {
    agents_[0].usual = failed_load(reason);
    EXPECT_EQ(send(chat("acme/x")).status, status);
  }
}

TEST_F(FolderModelsTest, AModelThatIsDeclaredLaterWins) {
  start_with_worker();
  serve_first("acme/x");
  declare("acme/x", parsed(R"({"metadata":{"name":"d"},"status":{"accepted":null}})"));
  propagate();
  ClientCall& call = begin_and_wait(chat("acme/x"));
  EXPECT_FALSE(call.is_done);
  const json::object version{
      {"modelName", "acme/x"}, {"sourceHash", sha256_hex(uri_of("acme/x"))}, {"revision", "r1"}};
  api.patch("dynamomodels", "ns", "d",
            json::object{{"status", json::object{{"accepted", version}}}});
  EXPECT_EQ(finish(call).status, 200);
  loop.run_for(seconds(3));
  ASSERT_EQ(api.all("dynamomodels").size(), 1);
  EXPECT_EQ(agents_[0].seen.back().headers.get(placement::kUidHeader),
            string_at(api.find("dynamomodels", "ns", "d").value(), "metadata.uid"));
}

TEST_F(FolderModelsTest, AHeldRequestOutlivesTheDeletionOfItsModel) {
  start_with_worker();
  serve_first("acme/x");
  agents_[0].state.is_ready = false;
  propagate();
  ClientCall& call = begin_and_wait(chat("acme/x"));
  api.remove("dynamomodels", "ns", object_of("acme/x"));
  propagate();
  agents_[0].state.is_ready = true;
  loop.run_for(seconds(1));
  accept("acme/x");
  EXPECT_EQ(finish(call).status, 200);
}

TEST_F(FolderModelsTest, TheLongestUnusedModelMakesRoom) {
  options_.folder_models_max = 10;
  start_with_worker();
  const auto name_of = [](int index) { return "acme/" + std::to_string(index); };
  for (int index = 0; index < 10; ++index)
    put_model(name_of(index), loop.wall() - seconds(10 - index), object_of(name_of(index)));
  // Another gateway uses the second model, which only the worker's copy shows.
  const json::value second = api.find("dynamomodels", "ns", object_of("acme/1")).value();
  agents_[0].state.copies = {
      {.version = {string_at(second, "metadata.uid"), sha256_hex("s3://b/acme/1"), "r1"},
       .name = "acme/1"}};
  loop.run_for(seconds(11));
  agents_[0].replies = {{.delay = kNever}};
  begin_and_wait(chat("acme/0"));
  begin(chat("acme/x"));
  begin_and_wait(chat("acme/y"));
  EXPECT_EQ(api.all("dynamomodels").size(), 10);
  for (const char* name : {"acme/0", "acme/1", "acme/4", "acme/x", "acme/y"})
    EXPECT_TRUE(exists(name)) << name;
  put_model("acme/z", loop.wall(), object_of("acme/z"));
  loop.run_for(seconds(3));
  EXPECT_FALSE(exists("acme/4"));
  EXPECT_EQ(api.all("dynamomodels").size(), 10);

  report_gone("acme/9");
  propagate();
  begin_and_wait(chat("acme/w"));
  EXPECT_FALSE(exists("acme/9"));
  EXPECT_TRUE(exists("acme/5"));
}

TEST_F(FolderModelsTest, ACopyDoesNotSaveAModelThatIsLongUnused) {
  options_.folder_models_max = 2;
  start_with_worker();
  put_model("acme/old", loop.wall() - minutes(30), object_of("acme/old"));
  const std::string uid = string_at(api.all("dynamomodels").at(0), "metadata.uid");
  agents_[0].state.copies = {
      {.version = {uid, sha256_hex("s3://b/acme/old"), "r1"}, .name = "acme/old"}};
  put_model("other/x", loop.wall(), "other");
  loop.run_for(seconds(11));
  begin_and_wait(chat("acme/x"));
  EXPECT_FALSE(exists("acme/old"));
}

TEST_F(FolderModelsTest, AModelInUseCostsFewWritesAndAQuietOneStays) {
  start_with_worker();
  serve_first("acme/x");
  for (int count = 0; count < 20; ++count) {
    loop.run_for(minutes(1));
    EXPECT_EQ(send(chat("acme/x")).status, 200);
  }
  EXPECT_EQ(listings(), 1);
  EXPECT_THAT(api.count("patch dynamomodels"), ::testing::AnyOf(3, 4));
  put_model("acme/quiet", loop.wall() - 30 * kGoneModelLife, object_of("acme/quiet"));
  loop.run_for(3 * kFolderInterval);
  EXPECT_TRUE(exists("acme/quiet"));
}

TEST_F(FolderModelsTest, ParksTheModelOfAnEarlierFlag) {
  put_model("acme/x", loop.wall(), "of-another-uri");
  put_model("other/x", loop.wall(), "of-another-gateway");
  start_with_worker();
  loop.run_for(3 * kFolderInterval);
  EXPECT_TRUE(is_parked("of-another-uri"));
  EXPECT_FALSE(is_parked("of-another-gateway"));
  loop.run_for(minutes(60));
  EXPECT_TRUE(is_parked("of-another-gateway"));
  EXPECT_EQ(send(chat("other/x")).status, 404);
}

TEST_F(FolderModelsTest, ARequestBringsAParkedModelBack) {
  start_with_worker();
  put_model("acme/x", loop.wall(), object_of("acme/x"));
  api.patch(
      "dynamomodels", "ns", object_of("acme/x"),
      parsed(R"({"metadata":{"annotations":{"dynamod.dev/parked":"2026-01-01T00:00:00Z"}}})"));
  propagate();
  EXPECT_EQ(send(chat("acme/x")).status, 200);
  EXPECT_FALSE(is_parked(object_of("acme/x")));
}

TEST_F(FolderModelsTest, ATrainerMayPublishOverAFolder) {
  options_.publish.sources = {parse_publish_source("/run").value()};
  add_worker().state.capabilities.emplace_back("versioned-names");
  start();
  serve_first("acme/x");
  agents_[0].usual.pieces = {R"({"digest":"sha256:)" + std::string(64, '1') + "\"}"};
  http::Request load =
      post(R"({"lora_name":"acme/x","lora_path":"/run/a"})", "/v1/load_lora_adapter");
  load.peer = "127.0.0.1:1";
  const ClientCall& call = begin(std::move(load));
  loop.run_for(seconds(3));
  EXPECT_FALSE(call.is_done) << call.body;
  EXPECT_FALSE(exists("acme/x"));
  EXPECT_EQ(gateway_->shared().router.published("").size(), 1);
}

}  // namespace
}  // namespace dynamod::gateway
