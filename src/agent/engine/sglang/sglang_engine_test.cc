// The SGLang driver against an engine that evicts its least recently used adapter.
#include "agent/engine/sglang/sglang_engine.h"

#include <algorithm>
#include <filesystem>
#include <map>

#include "agent/engine/engine_fixture.h"

namespace dynamod::engine {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class SglangEvictionTest : public DriverTest {
 protected:
  SglangEvictionTest() { start_agent(); }

  http::Response answer(const http::Request& request, const json::value& body) override {
    if (request.target == "/health") return http::text_response(200, "");
    if (request.target == "/v1/models") return models(resident);
    if (request.target == "/server_info") return http::json_response(200, settings);
    const std::string name = string_at(body, "lora_name");
    if (request.target == "/load_lora_adapter") {
      reloadable[name] = string_at(body, "lora_path");
      use(name);
    } else if (std::erase_if(resident, [&](const auto& held) { return held.name == name; }) == 0) {
      return http::text_response(400, "does not exist");
    }
    return http::json_response(200, "{}");
  }

  // A request for the adapter. Returns whether the engine can serve it.
  bool use(const std::string& name) {
    if (!reloadable.contains(name) || !std::filesystem::is_symlink(reloadable[name])) return false;
    std::erase_if(resident, [&](const auto& held) { return held.name == name; });
    resident.push_back({name, reloadable[name]});
    if (resident.size() > 2) resident.erase(resident.begin());
    return true;
  }

  void start_agent() {
    engine = std::make_unique<SglangEngine>(net, url, SglangPaths{*folders, directory, "/c"});
  }

  void restart_engine() {
    resident.clear();
    reloadable.clear();
  }

  void load(std::initializer_list<std::string> names) {
    for (const std::string& name : names) ASSERT_TRUE(loop.await(engine->load(name, "/c/" + name)));
  }

  std::vector<std::string> listed() {
    std::vector<std::string> names;
    const auto adapters = loop.await(engine->list());
    for (const HeldAdapter& held : adapters.value()) {
      EXPECT_EQ(held.folder, "/c/" + held.name);
      names.push_back(held.name);
    }
    std::ranges::sort(names);
    return names;
  }

  std::vector<HeldAdapter> resident;  // least recently used first
  std::map<std::string, std::string> reloadable;
  std::string settings = R"({"max_host_loras":2})";
  std::unique_ptr<SglangEngine> engine;
};

TEST_F(SglangEvictionTest, AnEvictedAdapterStaysListedUntilItIsUnloaded) {
  load({"a", "b", "c"});
  EXPECT_THAT(listed(), ElementsAre("a", "b", "c"));
  EXPECT_TRUE(use("a"));
  EXPECT_THAT(listed(), ElementsAre("a", "b", "c"));
  EXPECT_TRUE(loop.await(engine->unload("b")));  // which is evicted
  EXPECT_THAT(listed(), ElementsAre("a", "c"));
  EXPECT_FALSE(use("b"));
  EXPECT_THAT(files(), SizeIs(2));
}

TEST_F(SglangEvictionTest, AListThatUnloadsHaveEmptiedIsNoRestart) {
  load({"a", "b", "c"});
  listed();
  EXPECT_TRUE(loop.await(engine->unload("b")));
  EXPECT_TRUE(loop.await(engine->unload("c")));
  EXPECT_THAT(listed(), ElementsAre("a"));
}

TEST_F(SglangEvictionTest, AShorterListIsARestart) {
  load({"a", "b", "c"});
  listed();
  restart_engine();
  load({"d"});
  EXPECT_THAT(listed(), ElementsAre("d"));
  EXPECT_THAT(files(), SizeIs(1));
  restart_engine();
  EXPECT_THAT(listed(), IsEmpty());
}

TEST_F(SglangEvictionTest, ARefusedConnectionIsARestart) {
  load({"a", "b", "c"});
  EXPECT_TRUE(loop.await(engine->unload("c")));
  stop_listening();
  restart_engine();
  EXPECT_EQ(loop.await(engine->health()).cause, HealthCause::kNotListening);
  listen();
  EXPECT_THAT(listed(), IsEmpty());
  EXPECT_THAT(files(), IsEmpty());
}

TEST_F(SglangEvictionTest, AnEngineWithoutALimitNeverEvicts) {
  for (const char* unlimited : {R"({"max_host_loras":null})", R"({"max_loaded_loras":null})"}) {
    settings = unlimited;
    load({"a"});
    restart_engine();
    load({"b"});
    EXPECT_THAT(listed(), ElementsAre("b"));
    restart_engine();
  }
}

TEST_F(SglangEvictionTest, TheNextAgentKnowsWhatIsEvicted) {
  load({"a", "b", "c"});
  start_agent();
  EXPECT_THAT(listed(), ElementsAre("a", "b", "c"));
  EXPECT_TRUE(use("a"));
  restart_engine();
  start_agent();
  EXPECT_THAT(listed(), IsEmpty());
  EXPECT_THAT(files(), IsEmpty());
}

// The list is what the engine would serve, whatever the order of events.
TEST_F(SglangEvictionTest, TheListMatchesTheEngineInRandomHistories) {
  for (int step = 0; step < 600; ++step) {
    const std::string name(1, static_cast<char>('a' + loop.rng().next() % 5));
    const std::uint64_t choice = loop.rng().next() % 20;
    if (choice < 12) ASSERT_TRUE(loop.await(engine->unload(name)));
    if (choice < 9) load({name});
    if (choice >= 12 && choice < 18) use(name);
    if (choice == 18 && !resident.empty()) start_agent();
    if (choice == 19 && !resident.empty()) restart_engine();
    const std::vector<std::string> names = listed();
    std::vector<std::string> served;
    for (const auto& [adapter, path] : reloadable) {
      if (std::filesystem::is_symlink(path)) served.push_back(adapter);
    }
    ASSERT_EQ(names, served) << "step " << step;
  }
}

}  // namespace
}  // namespace dynamod::engine
