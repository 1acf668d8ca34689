// When the engine is asked for its version, and what a load has to declare to it.
#include "agent/engine/version_finder.h"

#include "agent/engine/engine_fixture.h"
#include "agent/engine/sglang/sglang_engine.h"
#include "agent/engine/vllm_engine.h"

namespace dynamod::engine {
namespace {

using ::testing::ElementsAre;

class VersionFinderTest : public DriverTest {
 protected:
  ~VersionFinderTest() override { loop.await(finder.stop()); }

  http::Response answer(const http::Request& request, const json::value& /*body*/) override {
    EXPECT_EQ(request.target, "/version");
    ++requests;
    return http::json_response(200, encode_json(json::object{{"version", version}}));
  }

  void refresh() {
    loop.await(finder.refresh());
    loop.await(loop.sleep_for(std::chrono::seconds(1)));
  }

  std::string version = "0.35.1+cpu";
  int requests = 0;
  std::vector<std::string> found;
  Log log{loop, LogLevel::kError, [](std::string_view /*line*/) {}};
  Metrics metrics;
  VersionFinder finder{{loop.executor(), loop, loop.rng(), log, metrics},
                       net,
                       url,
                       engines::EngineKind::kVllm,
                       [this](engines::EngineVersion seen) { found.push_back(seen.text()); }};
};

TEST_F(VersionFinderTest, TheFirstLoadAfterTheEnginesStartWaitsForIt) {
  stop_listening();
  refresh();
  listen();
  loop.await(finder.refresh());
  EXPECT_THAT(found, ElementsAre("0.35"));
}

TEST_F(VersionFinderTest, AsksAgainOnlyAfterAPause) {
  refresh();
  version = "0.36.0";
  refresh();
  EXPECT_EQ(requests, 1);
  loop.await(loop.sleep_for(kVersionPause));
  refresh();
  EXPECT_THAT(found, ElementsAre("0.35", "0.36"));
}

TEST_F(VersionFinderTest, ABuildWithoutTagsHasNoVersion) {
  version = "0.1.dev1+g1234";
  refresh();
  refresh();
  EXPECT_EQ(requests, 1);
  EXPECT_THAT(found, ::testing::IsEmpty());
}

class LoadFieldsTest : public DriverTest {
 protected:
  http::Response answer(const http::Request& request, const json::value& body) override {
    if (request.method == "GET") return http::json_response(404, "{}");
    json::object fields = body.as_object();
    fields.erase("lora_name");
    fields.erase("lora_path");
    sent.push_back(encode_json(fields));
    if (!needs_pinning || fields.contains("pinned")) return http::json_response(200, "{}");
    return http::json_response(400,
                               R"({"error_message":"DP-attention LoRA requires pinned adapters"})");
  }

  static Async<bool> is_fused(std::string folder) { co_return folder == "/fused"; }

  bool needs_pinning = false;
  std::vector<std::string> sent;
};

TEST_F(LoadFieldsTest, VllmIsToldOfFusedExperts) {
  VllmEngine engine(net, url, {}, is_fused);
  EXPECT_TRUE(loop.await(engine.load("a", "/plain")));
  EXPECT_TRUE(loop.await(engine.load("b", "/fused")));
  EXPECT_THAT(sent, ElementsAre("{}", R"({"is_3d_lora_weight":true})"));
}

TEST_F(LoadFieldsTest, SglangGetsPinnedAdaptersOnceItHasAskedForThem) {
  SglangEngine engine(net, url, {*folders, directory, "/c"});
  EXPECT_TRUE(loop.await(engine.load("a", "/c/a")));
  needs_pinning = true;
  EXPECT_TRUE(loop.await(engine.load("b", "/c/b")));
  EXPECT_TRUE(loop.await(engine.load("c", "/c/c")));
  EXPECT_THAT(sent, ElementsAre("{}", "{}", R"({"pinned":true})", R"({"pinned":true})"));
}

}  // namespace
}  // namespace dynamod::engine
