// A request's ID names its tenant, so the engines can say whose requests they have.
#include "sim/gateway/tenant_load.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "base/count_guard.h"
#include "base/with_timeout.h"

namespace dynamod::sim {

using namespace std::chrono_literals;

void LoadTest::SetUp() {
  ClusterTest::SetUp();
  create_kept();
  ASSERT_TRUE(settles(30s));
  for (WorkerPod* pod : kubelets.running())
    pod->engine().routes().limit_sequences(environment.options.sequences);
  for (GatewayProcess* gateway : running_gateways()) {
    ASSERT_TRUE(gateway->keys().replace(
        "version: 1\ntenants: [{name: quiet, keys: [quiet], allowSharedCache: true},"
        " {name: loud, keys: [loud], allowSharedCache: true}]"));
  }
}

void LoadTest::TearDown() {
  environment.loop.await(clients_.stop());
  run_for(1s);
  for (GatewayProcess* gateway : running_gateways()) EXPECT_EQ(gateway->memory().used(), 0);
  ClusterTest::TearDown();
}

void LoadTest::send(const Client& client, int count) {
  for (; count > 0; --count) clients_.spawn("client", ask(client));
}

void LoadTest::offer(const Client& client, double per_second, Duration time) {
  clients_.spawn("arrivals", arrive(client, per_second, environment.loop.now() + time));
}

void LoadTest::keep_open(const Client& client, int count, Duration time) {
  for (; count > 0; --count) {
    const std::size_t number = pool_.size();
    pool_[number] = std::make_shared<Interruption>();
    clients_.spawn("client", repeat(client, number, environment.loop.now() + time));
  }
}

void LoadTest::cancel(unsigned percent) {
  for (auto& [number, open] : pool_) {
    if (environment.chance(percent))
      std::exchange(open, std::make_shared<Interruption>())->interrupt();
  }
}

double LoadTest::capacity() {
  return static_cast<double>(kubelets.running().size() * environment.options.sequences);
}

std::size_t LoadTest::answered() const {
  std::size_t count = 0;
  for (const auto& [group, one] : seen) count += one.answered;
  return count;
}

Async<> LoadTest::arrive(Client client, double per_second, SteadyTime end) {
  const auto gap = std::chrono::round<Duration>(std::chrono::duration<double>(2 / per_second));
  while (environment.loop.now() < end) {
    send(client, 1);
    co_await environment.loop.sleep_for(environment.between({}, gap));
  }
  co_return Result<>();
}

Async<> LoadTest::repeat(Client client, std::size_t number, SteadyTime end) {
  while (environment.loop.now() < end) {
    (void)co_await interruptible(pool_.at(number), ask(client));
    co_await environment.loop.sleep_for(environment.between(1ms, 10ms));
  }
  co_return Result<>();
}

Async<> LoadTest::ask(Client client) {
  for (int attempt = 0;; ++attempt) {
    const SteadyTime began = environment.loop.now();
    const Duration patience =
        environment.between(client.patience, std::max(client.patience, client.patience_max));
    const Result<int> status =
        co_await with_timeout(environment.loop, patience, "", exchange(client));
    Seen& own = seen[client.group.empty() ? client.tenant : client.group];
    if (status == 429) {
      ++own.refused;
      own.slowest_refusal = std::max(own.slowest_refusal, environment.loop.now() - began);
      check_refusal(client.tenant);
    } else {
      ++(!status ? own.abandoned : status == 200 ? own.answered : own.failed);
    }
    if (status == 200 || attempt == client.retries) co_return Result<>();
    const Duration pause = status == 429 ? Duration(2s) : Duration(500ms * (attempt + 1));
    co_await environment.loop.sleep_for(pause);
  }
}

Async<int> LoadTest::exchange(Client client) {
  const CountGuard open(open_[client.tenant]);
  const std::vector<GatewayProcess*> all = running_gateways();
  const json::object body{{"model", client.model},
                          {"prompt", std::to_string(environment.below(1'000'000)) +
                                         std::string(4 * kPromptTokens, 'x')},
                          {"stream", client.streams},
                          {"max_tokens", kTokensPerSecond},
                          {"ignore_eos", true}};
  const std::string id = fmt::format("{}-{}-{}", client.mark, client.tenant, ++sent_);
  http::Request request{
      "POST",
      "/v1/completions",
      {{"x-api-key", client.tenant}, {"x-request-id", id}, {"user-agent", client.user_agent}},
      http::text_body(encode_json(body))};
  const GatewayProcess* chosen = all[environment.below(all.size())];
  const Url gateway = url_of(chosen->address());
  RequestEntry entry(environment, client.model, chosen->name());
  const http::SendOptions options;
  CO_TRY(http::Response response,
         co_await environment.net.send(gateway, std::move(request), options));
  CO_TRY(const std::string text, co_await http::read_all(std::move(response.body), SIZE_MAX));
  if (response.status == 200 && text.contains("\"error\"")) co_return 500;
  if (response.status == 200) entry.note_answer();
  co_return response.status;
}

// No request is refused for overload while its engine has room and nothing of its tenant is queued.
// A request is queued if its client waits for it, and no engine has it.
void LoadTest::check_refusal(const std::string& tenant) {
  std::size_t in_engines = 0;
  for (WorkerPod* pod : kubelets.running())
    in_engines += pod->engine().routes().sequences_with("-" + tenant + "-");
  if (open_[tenant] <= in_engines)
    environment.violate(fmt::format("a request of {} is refused, and none is queued", tenant));
}

}  // namespace dynamod::sim
