// Seeded mixtures of requests, kept loads, releases, engine errors and restarts.
#include <deque>

#include "agent/demand/demand_fixture.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t kChurnSlots = 3;
constexpr int kChurnSteps = 250;

class ChurnTest : public DemandTest, public ::testing::WithParamInterface<int> {
 protected:
  struct Running {
    CarriedRequest request;
    Pending pending;
  };

  // Two of the names have one lora_id. Each has two versions.
  CarriedRequest any_model() {
    const std::vector<std::string> names{"a", "b", "c", "d", "adapter-36748", "adapter-51988"};
    const std::string& name = names[rng.between(0, names.size() - 1)];
    return model(name, name + (rng.between(0, 3) == 0 ? "2" : ""));
  }

  void act() {
    const std::uint64_t dice = rng.between(0, 99);
    const CarriedRequest request = any_model();
    engine.latency = rng.between(0, 3) * 50ms;
    if (dice < 45) {
      running.push_back({request, begin(request)});
    } else if (dice < 85) {
      if (!running.empty() && *running.front().pending) running.pop_front();
    } else if (dice < 89) {
      keep(request, "respond-async");
    } else if (dice < 96) {
      begin_call({.method = "DELETE", .target = worker::unload_target(request.model)});
    } else if (dice < 99) {
      engine.load_failures[""] = {dice == 98 ? Error::Kind::kInvalid : Error::Kind::kTimeout, "no"};
    } else if (rng.between(0, 1) == 0) {
      end_all_calls();
      configure(options.naming, kChurnSlots);
    } else {
      end_all_calls();
      engine.held.clear();
      loop.run_for(6s);
    }
  }

  // Waiting calls are cancelled, as when their clients leave.
  void end_all_calls() {
    loop.await(callers.stop());
    std::destroy_at(&callers);
    std::construct_at(&callers, loop.executor());
    running.clear();
  }

  void check_leases() {
    for (const auto& [request, pending] : running) {
      if (!*pending || !**pending) continue;
      const std::string weights = "/adapter_model.safetensors";
      const auto in_engine =
          adapter::read_small(folder_of((**pending)->engine_name()) + weights, 4096);
      ASSERT_TRUE(in_engine) << request.model << " is in flight and not in the engine";
      ASSERT_EQ(*in_engine, *adapter::read_small(request.uri.substr(7) + weights, 4096));
    }
  }

  void check_engine() {
    for (const auto& [name, directory] : engine.held) {
      ASSERT_TRUE(
          std::filesystem::exists(store->cache().agent_file(store->cache().digest_of(directory))));
    }
    if (engine.traits().derives_ids) {
      ASSERT_FALSE(engine.held.contains("adapter-36748") && engine.held.contains("adapter-51988"));
    }
  }

  Rng rng{static_cast<std::uint64_t>(GetParam())};
  std::deque<Running> running;
};

TEST_P(ChurnTest, NoRequestLosesItsWeightsAndNothingIsLeft) {
  if (GetParam() % 3 == 0) configure_dynamo(kChurnSlots);
  if (GetParam() % 3 == 1) configure(Naming::kUnchanged, kChurnSlots);
  if (GetParam() % 3 == 2) configure(Naming::kVersioned, kChurnSlots);
  for (int step = 0; step < kChurnSteps && !HasFatalFailure(); ++step) {
    act();
    loop.run_for(rng.between(0, 4) * 100ms);
    check_leases();
    check_engine();
  }
  end_all_calls();
  loop.run_for(2min);
  const json::object listed = listing();
  const std::size_t kept = object_in(listed, "loras").size();
  EXPECT_EQ(engine.held.size(), kept + array_in(listed, "resident").size());
  EXPECT_LE(engine.held.size(), std::max<std::size_t>(kept, kChurnSlots));
  EXPECT_EQ(adapters->slots().table().copies().requests(), 0U);

  for (const char* name : {"a", "b", "c", "d", "adapter-36748", "adapter-51988"}) {
    unload(name);
    call("POST", "/v1/revocations", fmt::format(R"({{"uids":["uid-{}"]}})", name));
  }
  loop.run_for(10s);
  EXPECT_THAT(engine.held, ::testing::IsEmpty());
  EXPECT_THAT(adapters->slots().table().copies().snapshot(), ::testing::IsEmpty());
  EXPECT_THAT(adapters->slots().table().kept_names(), ::testing::IsEmpty());
}

INSTANTIATE_TEST_SUITE_P(Seeds, ChurnTest, ::testing::Range(0, 6));

}  // namespace
}  // namespace dynamod::agent
