// What an agent reports of its loads, its disk and the prompts that it carries.
#include <chrono>
#include <filesystem>
#include <string>

#include "agent/carrier/carrier.h"
#include "agent/demand/demand_fixture.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;

// It is also the engine's HTTP server, which answers with one event after a second.
class WorkTest : public DemandTest, public http::Transport {
 protected:
  Async<http::Response> send(Url /*peer*/, http::Request /*request*/,
                             http::SendOptions /*options*/) override {
    queued_bytes = work().queued_bytes;
    co_await loop.sleep_for(1s);
    co_return http::text_response(200, "data: {}\n\n", "text/event-stream");
  }

  void carry(const std::string& prompt) {
    const Context context{loop.executor(), loop, loop.rng(), log, metrics};
    Carrier carrier({context, whole->leases(), *this, whole->handler()},
                    {.direct_calls = DirectCalls::kServed});
    const std::string body = R"({"stream":true,"prompt":")" + prompt + "\"}";
    auto answer =
        loop.await(carrier.handle({"POST", "/v1/completions", {}, http::text_body(body)}));
    ASSERT_TRUE(answer);
    EXPECT_EQ(loop.await(http::read_all(std::move(answer->body), SIZE_MAX)), "data: {}\n\n");
  }

  placement::WorkReport work() { return adapters->work().meter().snapshot(loop.now()); }

  std::uint64_t queued_bytes = 0;  // when the last request reached the engine
};

TEST_F(WorkTest, MeasuresLoadsAndKnowsWhichFilesAreStillCached) {
  engine.latency = 1s;
  const Pending request = begin(model("a"));
  EXPECT_EQ(work().queued_loads, 1);
  loop.run_for(2s);
  EXPECT_EQ(work().queued_loads, 0);
  EXPECT_EQ(work().speeds.load, 1s);
  EXPECT_LT(work().speeds.download, 1s);
  EXPECT_THAT(work().files.added, ::testing::ElementsAre(placement::files_key(model("a").version)));
  loop.run_for(10s);
  EXPECT_EQ(work().files.added.size(), 1);
  std::filesystem::remove_all(engine.held.begin()->second);
  loop.run_for(10s);
  EXPECT_EQ(work().files.added.size(), 0);
}

TEST_F(WorkTest, MeasuresPrefillsAndForgetsThemWhenTheEngineRestarts) {
  carry(std::string(4096, 'a'));
  carry(std::string(8192, 'a'));
  EXPECT_EQ(queued_bytes, 4096);
  EXPECT_EQ(work().queued_bytes, 0);
  EXPECT_EQ(work().speeds.prefill_bytes_per_second, 4096);
  EXPECT_EQ(work().blocks.added.size(), 8);
  engine.state = engine::EngineState::kStarting;
  loop.run_for(10s);
  EXPECT_EQ(work().blocks.added.size(), 0);
}

TEST_F(WorkTest, OnlySglangForgetsThePromptsOfAnEvictedAdapter) {
  for (const bool is_sglang : {false, true}) {
    engine.engine_kind = is_sglang ? "sglang" : "vllm";
    configure(Naming::kVersioned, 1);
    ask(model("a"));
    const WorkTracker::Prefill prefill(adapters->work(), {placement::kBlockBytes, {1}},
                                       model("a").version, placement::FirstToken::kHidden);
    ask(model("b"));
    EXPECT_EQ(work().blocks.added.empty(), is_sglang);
  }
}

}  // namespace
}  // namespace dynamod::agent
