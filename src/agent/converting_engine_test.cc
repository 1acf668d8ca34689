#include "agent/converting_engine.h"

#include <filesystem>
#include <optional>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/convert/conversion_fixture.h"
#include "agent/engine/mock_engine.h"
#include "testing/sim_loop.h"

namespace dynamod::agent {
namespace {

// It fails the loads of converted copies, or reports that it has ended, when a test says so.
class ChoosyEngine final : public engine::EngineWrapper {
 public:
  using EngineWrapper::EngineWrapper;

  Async<> load(std::string name, std::string folder) override {
    if (failure && folder.ends_with("float16")) co_return fail(*failure, "no");
    co_return co_await EngineWrapper::load(name, folder);
  }

  Task<engine::EngineHealth> health() override {
    co_return engine::EngineHealth{.message = "", .cause = cause};
  }

  std::optional<Error::Kind> failure;
  engine::HealthCause cause = engine::HealthCause::kOther;
};

class ConvertingEngineTest : public ::testing::Test {
 protected:
  ConvertingEngineTest() { start_agent(); }

  void start_agent() {
    auto driver = std::make_unique<ChoosyEngine>(vllm);
    choosy = driver.get();
    converting = std::make_unique<ConvertingEngine>(
        std::move(driver), adapter::NarrowType::kFloat16, cache.options(), loop,
        Log(loop, LogLevel::kError, [](std::string_view) {}));
  }

  // Returns the path that the engine has.
  std::string load(const std::string& directory) {
    return loop.await(converting->load("a", directory)) ? vllm.held().at("a") : "";
  }

  std::string add(const adapter::TestAdapter& files) {
    return add_test_adapter(cache, files).value().folder;
  }

  testing::SimLoop loop;
  adapter::TemporaryFolder root;
  adapter::Cache cache{{.root = root.path(), .agent = "a"}};
  std::string plain = add({});
  engine::MockEngine vllm;
  ChoosyEngine* choosy = nullptr;
  std::unique_ptr<ConvertingEngine> converting;
};

TEST_F(ConvertingEngineTest, ListsTheOriginalOfACopyAlsoAfterARestart) {
  const std::string other = load(add({.content = '\2'}));
  EXPECT_THAT(load(plain), ::testing::AllOf(::testing::EndsWith("/float16"), ::testing::Ne(other)));
  start_agent();
  EXPECT_THAT(loop.await(converting->list()).value(),
              ::testing::ElementsAre(engine::HeldAdapter{"a", plain}));
}

TEST_F(ConvertingEngineTest, LoadsTheOriginalWithoutACopy) {
  for (const std::string& directory :
       {add({.extra = R"(,"use_rslora":true)"}), add({.content = '\x70'}), root.path()})
    EXPECT_EQ(load(directory), directory);
}

TEST_F(ConvertingEngineTest, LoadsTheOriginalAfterARefusalButNotAfterSilence) {
  choosy->failure = Error::Kind::kMayHaveArrived;
  EXPECT_EQ(load(plain), "");
  choosy->failure = Error::Kind::kInvalid;
  EXPECT_EQ(load(plain), plain);
}

TEST_F(ConvertingEngineTest, KeepsACopyUntilTheEngineCannotReadIt) {
  const std::string copy = load(plain);
  EXPECT_TRUE(loop.await(converting->unload("a")));
  choosy->cause = engine::HealthCause::kBusy;
  loop.await(converting->remove_copies_after_end(&loop));
  EXPECT_TRUE(std::filesystem::exists(copy));
  choosy->cause = engine::HealthCause::kNotListening;
  loop.await(converting->health());  // An agent without a free descriptor sees the same cause.
  EXPECT_TRUE(std::filesystem::exists(copy));
  loop.await(converting->remove_copies_after_end(&loop));
  EXPECT_FALSE(std::filesystem::exists(copy));
}

}  // namespace
}  // namespace dynamod::agent
