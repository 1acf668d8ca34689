#include "controllers/model/calls/resolver.h"

#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "testing/sim_loop.h"
#include "testing/sim_net.h"

namespace dynamod::controllers::model {
namespace {

// One agent takes five seconds for each resolve, and two minutes for a URI with the word "hung".
class ResolverTest : public ::testing::Test, public http::Handler {
 protected:
  ResolverTest() {
    net_.listen("10.0.0.1:9090", *this);
    WorkerView worker;
    worker.address = parse_url("http://10.0.0.1:9090").value();
    worker.callable = worker.listed_once = worker.traits.has_agent = true;
    resolver_.set_workers("fleet", {worker});
  }

  ~ResolverTest() override { loop_.await(resolver_.stop()); }

  Async<http::Response> handle(http::Request request) override {
    CO_TRY(const std::string body, co_await http::read_all(std::move(request.body), SIZE_MAX));
    const std::string uri = string_at(decode_json(body).value(), "source.uri");
    asked_.push_back(uri.substr(uri.rfind('/') + 1));
    const bool hangs = uri.contains("hung");
    const Duration delay = std::chrono::seconds(hangs ? 120 : 5);
    co_await loop_.sleep_for(delay);
    if (hangs) co_return http::json_response(500, R"({"reason":"SourceUnavailable"})");
    co_return http::json_response(200, R"({"status":"success","revision":"r1"})");
  }

  void submit(const std::string& name, bool is_unattended, const std::string& bucket = "b") {
    kinds::DynamoModel model;
    model.metadata.name = model.metadata.uid = name;
    model.metadata.generation = 1;
    const ResolveCall call{.version = {.uri = "s3://" + bucket + "/" + name},
                           .is_unattended = is_unattended};
    resolver_.submit("fleet", model, call);
  }

  dynamod::testing::SimLoop loop_;
  dynamod::testing::SimNet net_{loop_};
  Log log_{loop_, LogLevel::kError, [](std::string_view) {}};
  Metrics metrics_;
  worker::WorkerClient client_{net_};
  Resolver resolver_{
      {loop_.executor(), loop_, loop_.rng(), log_, metrics_}, client_, [](const auto&) {}};
  std::vector<std::string> asked_;
};

TEST_F(ResolverTest, NewModelsDoNotWaitForFollowedSources) {
  for (int count = 0; count < 100; ++count) submit("followed-" + std::to_string(count), true);
  loop_.run_for(std::chrono::seconds(1));
  asked_.clear();
  for (const char* name : {"a", "b", "c"}) submit(name, false);
  loop_.run_for(std::chrono::seconds(1));
  EXPECT_THAT(asked_, ::testing::UnorderedElementsAre("a", "b"));
  loop_.run_for(std::chrono::minutes(2));
  EXPECT_EQ(asked_.at(2), "c");
  EXPECT_FALSE(resolver_.is_busy("fleet"));
}

TEST_F(ResolverTest, AStoreThatHangsDelaysNoOther) {
  for (const bool is_unattended : {false, true}) {
    for (int count = 0; count < 100; ++count)
      submit(std::to_string(count + (is_unattended ? 100 : 0)), is_unattended, "hung");
  }
  loop_.run_for(std::chrono::seconds(1));
  asked_.clear();
  submit("new", false);
  submit("overwritten", true);
  loop_.run_for(std::chrono::seconds(1));
  EXPECT_THAT(asked_, ::testing::UnorderedElementsAre("new", "overwritten"));
}

TEST_F(ResolverTest, AdaptersThatKeepFailingDelayNoNeighbour) {
  for (const Duration time :
       {Duration(std::chrono::minutes(10)), Duration(std::chrono::seconds(1))}) {
    for (int count = 0; count < 20; ++count) submit("hung-" + std::to_string(count), true);
    loop_.run_for(time);
  }
  asked_.clear();
  submit("overwritten", true);
  loop_.run_for(std::chrono::seconds(1));
  EXPECT_THAT(asked_, ::testing::ElementsAre("overwritten"));
}

TEST_F(ResolverTest, AForgottenCallKeepsNoFleetBusy) {
  resolver_.set_workers("fleet", {});
  submit("a", false);
  EXPECT_TRUE(resolver_.is_busy("fleet"));
  resolver_.forget({"", "a"});
  EXPECT_FALSE(resolver_.is_busy("fleet"));
}

}  // namespace
}  // namespace dynamod::controllers::model
