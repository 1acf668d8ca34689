// Ten times the capacity, from clients that give up and from clients that wait.
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "base/with_timeout.h"
#include "sim/gateway/cluster.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;

class OverloadSim : public ClusterTest {
 protected:
  static constexpr std::size_t kPromptTokens = 1000;

  struct Client {
    std::string tenant;
    Duration patience = 10min;
    bool streams = false;
    std::string mark = "request";
  };

  // What a tenant's clients have seen.
  struct Seen {
    std::size_t answered = 0;
    std::size_t refused = 0;
    std::size_t failed = 0;
    std::size_t abandoned = 0;
    Duration slowest_refusal = {};
  };

  void SetUp() override {
    ClusterTest::SetUp();
    create_kept();
    ASSERT_TRUE(settles(30s));
    for (WorkerPod* pod : kubelets.running()) pod->engine().routes().limit_sequences(2);
    for (GatewayProcess* gateway : running_gateways()) {
      ASSERT_TRUE(gateway->keys().replace(
          "version: 1\ntenants: [{name: quiet, keys: [quiet]}, {name: loud, keys: [loud]}]"));
    }
  }

  void TearDown() override {
    environment.loop.await(clients_.stop());
    run_for(1s);
    for (GatewayProcess* gateway : running_gateways()) EXPECT_EQ(gateway->memory().used(), 0);
    ClusterTest::TearDown();
  }

  void offer(const Client& client, double per_second, Duration time) {
    clients_.spawn("arrivals", arrive(client, per_second, environment.loop.now() + time));
  }

  void finish() { environment.loop.await(clients_.wait_idle()); }

  // Answers a second, while requests wait for every engine.
  double measure_capacity() {
    for (int count = 0; count < 150; ++count) clients_.spawn("client", ask({"loud"}));
    run_for(2s);
    const std::size_t before = seen_["loud"].answered;
    const SteadyTime began = environment.loop.now();
    EXPECT_TRUE(
        environment.loop.run_until([&] { return seen_["loud"].answered >= before + 80; }, 5min));
    const std::chrono::duration<double> took = environment.loop.now() - began;
    finish();
    seen_.clear();
    return 80 / took.count();
  }

  std::size_t take_arrivals() {
    std::size_t count = 0;
    for (WorkerPod* pod : kubelets.running()) count += pod->engine().routes().take_arrivals();
    return count;
  }

  std::uint64_t billed_input(const std::string& tenant) {
    std::uint64_t tokens = 0;
    for (GatewayProcess* gateway : running_gateways())
      tokens += gateway->keys().accounts().of_tenant(tenant)->totals.input_tokens;
    return tokens;
  }

  Async<> ask(Client client) {
    const SteadyTime began = environment.loop.now();
    const Result<int> status =
        co_await with_timeout(environment.loop, client.patience, "", exchange(client));
    Seen& seen = seen_[client.tenant];
    if (status == 429) {
      ++seen.refused;
      seen.slowest_refusal = std::max(seen.slowest_refusal, environment.loop.now() - began);
    } else {
      ++(!status ? seen.abandoned : status == 200 ? seen.answered : seen.failed);
    }
    co_return Result<>();
  }

  std::map<std::string, Seen> seen_;
  TaskGroup clients_{environment.loop.executor()};

 private:
  std::size_t sent_ = 0;

  Async<> arrive(Client client, double per_second, SteadyTime end) {
    const auto gap = std::chrono::round<Duration>(std::chrono::duration<double>(2 / per_second));
    while (environment.loop.now() < end) {
      clients_.spawn("client", ask(client));
      co_await environment.loop.sleep_for(environment.between({}, gap));
    }
    co_return Result<>();
  }

  Async<int> exchange(Client client) {
    const std::vector<GatewayProcess*> all = running_gateways();
    const json::object body{{"model", "all"},
                            {"prompt", std::to_string(environment.below(1'000'000)) +
                                           std::string(4 * kPromptTokens, 'x')},
                            {"stream", client.streams},
                            {"max_tokens", 40},
                            {"ignore_eos", true}};
    http::Request request{
        "POST",
        "/v1/completions",
        {{"x-api-key", client.tenant}, {"x-request-id", client.mark + std::to_string(++sent_)}},
        http::text_body(encode_json(body))};
    const GatewayProcess* chosen = all[environment.below(all.size())];
    const Url gateway = url_of(chosen->address());
    RequestEntry entry(environment, "all", chosen->name());
    const http::SendOptions options;
    CO_TRY(http::Response response,
           co_await environment.net.send(gateway, std::move(request), options));
    CO_TRY(const std::string text, co_await http::read_all(std::move(response.body), SIZE_MAX));
    if (response.status == 200 && text.contains("\"error\"")) co_return 500;
    if (response.status == 200) entry.note_answer();
    co_return response.status;
  }
};

TEST_P(OverloadSim, MostOfTheCapacityReachesClientsThatGiveUp) {
  const double capacity = measure_capacity();
  const Duration patience = environment.between(4s, 6s);
  offer({"loud", patience, environment.chance(50)}, 10 * capacity, (3 * patience) + 30s);
  offer({"quiet"}, 0.2, (3 * patience) + 30s);
  run_for(3 * patience);
  const std::size_t before = seen_["loud"].answered + seen_["quiet"].answered;
  run_for(30s);
  const std::size_t answered = seen_["loud"].answered + seen_["quiet"].answered - before;
  EXPECT_GE(static_cast<double>(answered), 0.85 * capacity * 30);
  finish();
  EXPECT_LT(seen_["loud"].slowest_refusal, 1s);
  EXPECT_EQ(seen_["loud"].failed + seen_["quiet"].failed + seen_["quiet"].refused, 0);

  run_for(2s);
  seen_.clear();
  offer({"loud"}, 10 * capacity, 1s);
  finish();
  EXPECT_EQ(seen_["loud"].refused + seen_["loud"].failed, 0) << "clients that wait are not shed";
}

TEST_P(OverloadSim, NobodyPaysForWhatNoEngineSaw) {
  (void)measure_capacity();
  for (int count = 0; count < 100; ++count) clients_.spawn("client", ask({"loud"}));
  run_for(1s);
  (void)take_arrivals();
  for (int count = 0; count < 100; ++count) clients_.spawn("client", ask({"quiet", 500ms}));
  run_for(600ms);
  const std::size_t arrived = take_arrivals();
  ASSERT_LT(arrived, 50);
  EXPECT_LE(billed_input("quiet"), arrived * (kPromptTokens + 10));
}

TEST_P(OverloadSim, OneTenantsFailuresCostNoOtherARetry) {
  offer({.tenant = "loud", .mark = kBadRequestMark}, 60, 10s);
  run_for(6s);
  const std::vector<WorkerPod*> pods = kubelets.running();
  pods[environment.below(pods.size())]->engine().routes().set(Ailment::kErrors);
  offer({"quiet"}, 3, 4s);
  finish();
  EXPECT_GT(seen_["quiet"].answered, 0);
  EXPECT_EQ(seen_["quiet"].failed + seen_["quiet"].refused, 0);
  heal();
}

DYNAMOD_SIM_WORKLOAD(OverloadSim);

}  // namespace
}  // namespace dynamod::sim
