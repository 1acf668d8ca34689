// Where the agent finds the base model's config, how often it looks, and how long a load waits.
#include "agent/base_config.h"

#include <chrono>

#include "adapter/sources/web_fixture.h"
#include "agent/agent_fixture.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(BasePlaces, TrustsTheEngineBeforeTheFlag) {
  const std::array<std::string_view, 3> rows[] = {
      {"org/real", "org/alias", "org/real@main"},
      {"/models/x", "org/x", "/models/x org/x@main"},
      {"", "org/x", "org/x@main"},
      {"/m", "/m", "/m"},
      {"/c/models--org--x/snapshots/abc/", "org/y", "/c/models--org--x/snapshots/abc/ org/x@abc"},
      {"s3://bucket/x", "tiny", ""},
      {"../x", "org/x?y", ""},
      {"a/b/c", "", ""},
  };
  for (const auto& [served, base_model, expected] : rows) {
    std::vector<std::string> names;
    for (const BasePlace& place : base_places(served, base_model)) {
      const bool is_directory = place.kind == BasePlace::Kind::kDirectory;
      names.push_back(is_directory ? place.name : place.name + "@" + place.revision);
    }
    EXPECT_EQ(fmt::format("{}", fmt::join(names, " ")), expected) << served;
  }
}

class BaseConfigFinderTest : public ::testing::Test {
 protected:
  using Api = BaseConfigFinder::EngineApi;

  ~BaseConfigFinderTest() override { loop.await(finder->stop()); }

  void start(Api api, std::string base_model = "") {
    finder.emplace(
        BaseConfigFinder::Services{
            {loop.executor(), loop, loop.rng(), log, metrics}, loop, *files, engine, hub},
        BaseConfigFinder::Options{.api = api,
                                  .engine_url = *parse_url("http://engine"),
                                  .base_model = std::move(base_model),
                                  .hub_access = [this] { return access; },
                                  .on_change =
                                      [this](auto base) {
                                        type = base ? base->type : "";
                                        chat_template = base ? base->chat_template : std::nullopt;
                                      }});
  }

  void serve(const std::string& root) {
    engine.files["engine/v1/models"] = fmt::format(
        R"({{"data":[{{"id":"a","parent":"b","root":"/a"}},{{"id":"b","root":"{}"}}]}})", root);
  }

  // How long a load would wait.
  Duration refresh() {
    const SteadyTime before = loop.now();
    loop.await(finder->refresh());
    return loop.now() - before;
  }

  testing::SimLoop loop;
  adapter::TemporaryFolder directory;
  std::vector<std::string> lines;
  Log log{loop, LogLevel::kInfo, [this](std::string_view line) { lines.emplace_back(line); }};
  Metrics metrics;
  std::unique_ptr<Files> files = make_real_files();
  adapter::ScriptedWeb engine{loop};
  adapter::ScriptedWeb hub{loop};
  adapter::HubAccess access{.endpoint = "http://hub", .token = "secret", .cache = directory.path()};
  std::string type;
  std::optional<adapter::ChatTemplate> chat_template;
  std::optional<BaseConfigFinder> finder;
};

TEST_F(BaseConfigFinderTest, ReadsTheDirectoryThatVllmServes) {
  adapter::write_text(directory.path() + "/config.json", R"({"model_type":"llama"})");
  serve(directory.path());
  start(Api::kVllm, "org/x");
  refresh();
  EXPECT_EQ(type, "llama");
  EXPECT_TRUE(hub.calls.empty());
}

TEST_F(BaseConfigFinderTest, ReadsTheCacheForWhatAnOlderSglangServes) {
  const std::string cached = directory.path() + "/models--org--x";
  adapter::write_text(cached + "/refs/main", "abc\n");
  adapter::write_text(cached + "/snapshots/abc/config.json", R"({"model_type":"qwen3"})");
  engine.files["engine/get_model_info"] = R"({"model_path":"org/x"})";
  start(Api::kSglang);
  refresh();
  EXPECT_EQ(type, "qwen3");
  EXPECT_TRUE(hub.calls.empty());
}

TEST_F(BaseConfigFinderTest, AsksTheHubOnceUntilTheEngineServesAnotherModel) {
  hub.files["hub/org/x/resolve/main/config.json"] = R"({"model_type":"gemma"})";
  serve("org/x");
  start(Api::kVllm);
  for (int load = 0; load < 3; ++load) {
    refresh();
    loop.run_for(1h);
  }
  EXPECT_EQ(type, "gemma");
  EXPECT_THAT(hub.calls, ElementsAre(HasSubstr("/config.json"), HasSubstr("chat_template.jinja"),
                                     HasSubstr("tokenizer_config.json")));
  EXPECT_EQ(hub.headers.front().get("Authorization"), "Bearer secret");
  serve("org/other");
  refresh();
  EXPECT_EQ(type, "");
}

TEST_F(BaseConfigFinderTest, FindsTheChatTemplateOnTheHub) {
  hub.files["hub/org/x/resolve/main/config.json"] = R"({"model_type":"gemma"})";
  hub.files["hub/org/x/resolve/main/tokenizer_config.json"] = R"({"chat_template":"a"})";
  start(Api::kNone, "org/x");
  refresh();
  EXPECT_EQ(chat_template, adapter::parse_chat_template("a"));
}

TEST_F(BaseConfigFinderTest, FindsAChatTemplateThatTheEngineDownloadsLater) {
  const std::string snapshot = directory.path() + "/models--org--x/snapshots/main";
  adapter::write_text(snapshot + "/config.json", R"({"model_type":"qwen3"})");
  start(Api::kNone, "org/x");
  finder->start();
  loop.run_for(1s);
  EXPECT_FALSE(chat_template);
  adapter::write_text(snapshot + "/chat_template.jinja", "a");
  refresh();
  EXPECT_EQ(chat_template, adapter::parse_chat_template("a"));
  EXPECT_TRUE(hub.calls.empty());
}

TEST_F(BaseConfigFinderTest, FindsTheConfigWithoutALoadOrAnEngine) {
  hub.files["hub/org/x/resolve/main/config.json"] = R"({"model_type":"gemma"})";
  start(Api::kVllm, "org/x");
  finder->start();
  loop.run_for(1s);
  EXPECT_EQ(type, "gemma");
}

TEST_F(BaseConfigFinderTest, TheFirstLoadSearchesAgainIfTheEngineWasNotUpAtTheStart) {
  adapter::write_text(directory.path() + "/config.json", R"({"model_type":"llama"})");
  start(Api::kVllm);
  finder->start();
  loop.run_for(1s);
  serve(directory.path());
  refresh();
  EXPECT_EQ(type, "llama");
  EXPECT_THAT(lines, ElementsAre(HasSubstr("are compared")));
}

TEST_F(BaseConfigFinderTest, DelaysOnlyTheFirstLoadAndBacksOffWhileTheHubHangs) {
  hub.custom = [](const std::string&, const http::Request&) {
    return http::text_response(200, "");
  };
  hub.look_faults.push_back({.kind = adapter::WebFault::Kind::kStall, .times = 1000});
  start(Api::kNone, "org/x");
  EXPECT_EQ(refresh(), kBaseSearchWait);
  for (int load = 0; load < 360; ++load) {
    EXPECT_EQ(refresh(), 0s);
    loop.run_for(10s);
  }
  EXPECT_EQ(hub.calls.size(), 7U);
  EXPECT_THAT(lines, ElementsAre(HasSubstr("config.json was not found")));
}

TEST_F(BaseConfigFinderTest, StaysAwayFromTheHubWhenOffline) {
  access.reach = adapter::HubAccess::Reach::kOffline;
  start(Api::kNone, "org/x");
  refresh();
  EXPECT_TRUE(hub.calls.empty());
}

TEST_F(BaseConfigFinderTest, StaysAwayFromTheHubForTheMockEngine) {
  start(Api::kMock, "org/x");
  refresh();
  EXPECT_TRUE(hub.calls.empty());
}

TEST_F(AgentTest, ListsTheNotesOfAnAdapterAlsoAfterARestart) {
  write_adapter(folder.path() + "/pissa", {.extra = R"(,"init_lora_weights":"pissa")"});
  EXPECT_THAT(load("a", uri("pissa")), HasSubstr("success"));
  stop();
  start();
  EXPECT_THAT(list(), HasSubstr(R"("notes":["vLLM ignores init_lora_weights: )"));
  EXPECT_THAT(list(), HasSubstr(R"("rank":2,"answerWarnings":[{"reason":"IgnoredSetting")"));
}

}  // namespace
}  // namespace dynamod::agent
