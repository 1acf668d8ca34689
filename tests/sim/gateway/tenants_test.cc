// Tenants beside a flood and a sweep, and under faults: none starves, each request is counted once,
// and none is answered by or told of a model that it may not use.
#include <map>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/with_timeout.h"
#include "sim/gateway/cluster.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;

class TenantSim : public ClusterTest {
 protected:
  static constexpr std::size_t kSweptModels = 24;

  // What a tenant's clients have seen.
  struct Seen {
    std::uint64_t sent = 0;
    std::uint64_t answered = 0;
    std::uint64_t output_tokens = 0;  // of whole answers
    std::uint64_t unfinished = 0;
    std::uint64_t unfinished_tokens = 0;  // that they had asked for
    Duration longest = {};                // until a first byte
  };

  void SetUp() override {
    ClusterTest::SetUp();
    create_on_demand(kSweptModels);
    create_kept();
    models.create("quiet-secret", kOnDemandOnly);
    ASSERT_TRUE(settles(30s));
    for (WorkerPod* pod : kubelets.running()) pod->engine().routes().limit_sequences(4);
    for (GatewayProcess* gateway : running_gateways()) {
      ASSERT_TRUE(gateway->keys().replace(R"(version: 1
tenants:
  - {name: quiet, keys: [quiet], models: [quiet-*]}
  - {name: loud, keys: [loud], models: [all, kept, replicas, acme/base], weight: 2}
  - {name: sweep, keys: [sweep], models: [demand-*]})"));
    }
  }

  void TearDown() override {
    environment.loop.await(clients_.stop());
    ClusterTest::TearDown();
  }

  // Each client sends its requests in turn. One in ten asks for a model of another tenant.
  void start_clients(const std::string& tenant, int count, const std::vector<std::string>& names) {
    for (; count > 0; --count) clients_.spawn(tenant, run_client(tenant, names));
  }

  void start_load() {
    std::vector<std::string> swept;
    for (std::size_t index = 0; index < kSweptModels; ++index)
      swept.push_back(fmt::format("demand-{}", index));
    start_clients("loud", 60, {"all", "kept", "replicas", kBaseModel});
    start_clients("sweep", 20, swept);
    start_clients("quiet", 1, {"quiet-secret"});
  }

  void finish_and_check_counts() {
    is_sending_ = false;
    environment.loop.await(clients_.wait_idle());
    run_for(1s);
    for (const auto& [tenant, seen] : seen_) {
      std::uint64_t requests = 0;
      std::uint64_t estimated = 0;
      std::uint64_t output = 0;
      for (GatewayProcess* gateway : running_gateways()) {
        const auto totals = gateway->keys().accounts().of_tenant(tenant)->totals;
        EXPECT_EQ(totals.in_flight, 0);
        requests += totals.requests;
        estimated += totals.estimated;
        output += totals.output_tokens;
      }
      EXPECT_GT(seen.answered, 0) << tenant;
      EXPECT_EQ(requests, seen.sent) << tenant;
      EXPECT_LE(estimated, seen.unfinished) << tenant;
      EXPECT_GE(output, seen.output_tokens) << tenant;
      // The mock's last event has no token, and an estimate counts it.
      EXPECT_LE(output, seen.output_tokens + seen.unfinished_tokens + seen.unfinished) << tenant;
    }
  }

  std::map<std::string, Seen> seen_;
  unsigned leaving_percent_ = 0;
  bool expects_answers_ = true;

 private:
  Async<> run_client(std::string tenant, std::vector<std::string> names) {
    const std::vector<std::string> foreign =
        tenant == "quiet" ? std::vector<std::string>{"all", "demand-1", "demand-", kBaseModel}
                          : std::vector<std::string>{"quiet-secret", "quiet-secre"};
    while (is_sending_) {
      co_await environment.loop.sleep_for(environment.between(10ms, 200ms));
      const bool is_allowed = !environment.chance(10);
      const std::vector<std::string>& choices = is_allowed ? names : foreign;
      const std::size_t tokens = 4 + environment.below(30);
      const Duration patience =
          environment.chance(leaving_percent_) ? environment.between(50ms, 1s) : Duration(10min);
      auto asking = ask(tenant, choices[environment.below(choices.size())], tokens, is_allowed);
      const Result<> answered =
          co_await with_timeout(environment.loop, patience, "", std::move(asking));
      if (answered) continue;
      ++seen_[tenant].unfinished;
      seen_[tenant].unfinished_tokens += tokens;
      if (expects_answers_) ADD_FAILURE() << tenant << ": " << answered.error().message;
    }
    co_return Result<>();
  }

  Async<> ask(std::string tenant, std::string model, std::size_t tokens, bool is_allowed) {
    const std::vector<GatewayProcess*> all = running_gateways();
    const json::object body{{"model", model},
                            {"prompt", "Hello"},
                            {"stream", environment.chance(70)},
                            {"max_tokens", tokens},
                            {"ignore_eos", true}};
    http::Request request{
        "POST", "/v1/completions", {{"x-api-key", tenant}}, http::text_body(encode_json(body))};
    const Url gateway = url_of(all[environment.below(all.size())]->address());
    const http::SendOptions options{.deadline = 10min};
    const SteadyTime begun = environment.loop.now();
    Seen* const seen = &seen_[tenant];
    ++seen->sent;
    CO_TRY(http::Response response,
           co_await environment.net.send(gateway, std::move(request), options));
    seen->longest = std::max(seen->longest, environment.loop.now() - begun);
    CO_TRY(const std::string text, co_await http::read_all(std::move(response.body), SIZE_MAX));
    if (!is_allowed) {
      EXPECT_EQ(string_at(decode_json(text).value(), "error.message"),
                "The model `" + model + "` does not exist. GET /v1/models lists the models.");
      co_return Result<>();
    }
    if (tenant != "quiet") EXPECT_THAT(text, ::testing::Not(::testing::HasSubstr("quiet")));
    if (response.status != 200 || text.contains("\"error\""))
      co_return fail(Error::Kind::kUnavailable, text);
    ++seen->answered;
    seen->output_tokens += tokens;
    co_return Result<>();
  }

  bool is_sending_ = true;
  TaskGroup clients_{environment.loop.executor()};
};

TEST_P(TenantSim, AFloodAndASweepStarveNoOne) {
  start_load();
  run_for(4s);
  seen_["quiet"].longest = {};
  run_for(8s);
  finish_and_check_counts();
  EXPECT_LT(seen_["quiet"].longest, 5s);
  EXPECT_LT(seen_["loud"].longest, 30s);
  EXPECT_LT(seen_["sweep"].longest, 30s);
}

TEST_P(TenantSim, RetriedAndAbandonedRequestsAreCountedOnce) {
  expects_answers_ = false;
  leaving_percent_ = 15;
  start_load();
  for (int round = 0; round < 3; ++round) {
    run_for(environment.between(1s, 3s));
    const std::vector<WorkerPod*> pods = kubelets.running();
    WorkerPod& pod = *pods[environment.below(pods.size())];
    if (round == 0) pod.engine().routes().set(Ailment::kErrors);
    if (round == 1) pod.kill_engine();
    if (round == 2) pod.kill_agent();
  }
  heal();
  run_for(8s);
  finish_and_check_counts();
}

DYNAMOD_SIM_WORKLOAD(TenantSim);

}  // namespace
}  // namespace dynamod::sim
