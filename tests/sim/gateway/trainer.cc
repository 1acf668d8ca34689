#include "sim/gateway/trainer.h"

#include <utility>

#include <fmt/format.h>

namespace dynamod::sim {

namespace {

using namespace std::chrono_literals;

constexpr const char* kPublishedName = "policy";
// The gateway ends a call after 5 minutes, and may then have to restore the previous version.
constexpr Duration kTrainerCallTimeMax = 6min;

}  // namespace

// Without keys, only a caller on loopback may publish.
SimTrainer::SimTrainer(Environment& environment, Models& models, const Gateways& gateways,
                       Traffic& traffic)
    : environment_(environment),
      models_(models),
      gateways_(gateways),
      traffic_(traffic),
      transport_(environment.net.client("127.0.0.1")),
      tasks_(environment.loop.executor()) {}

void SimTrainer::publish(int steps, Content last_step) {
  if (!std::exchange(is_busy_, true)) tasks_.spawn("trainer", run(steps, last_step));
}

void SimTrainer::unload() {
  publish(0, Content::kGood);
}

void SimTrainer::check_recovery() {
  environment_.loop.await(tasks_.wait_idle());
  if (published_) {
    const std::string answer =
        traffic_.ask(*environment_.loop.await(ready_gateway()), kPublishedName);
    if (answer != *published_) environment_.violate("a published version is lost: " + answer);
  }
  if (!has_called_) return;
  const Result<> done = environment_.loop.await(publish_step(Content::kGood));
  if (!done) environment_.violate("publishing fails without a fault: " + done.error().message);
  has_called_ = false;
}

void SimTrainer::check_unload() {
  if (!published_) return;
  const Result<> done = environment_.loop.await(unload_name());
  if (!done) environment_.violate("an unload fails without a fault: " + done.error().message);
}

// Without steps, it unloads the name.
Async<> SimTrainer::run(int steps, Content last_step) {
  if (steps == 0) (void)co_await unload_name();
  for (int step = 1; step <= steps; ++step) {
    const Content content = step == steps ? last_step : Content::kGood;
    (void)co_await publish_step(content);
    co_await environment_.loop.sleep_for(environment_.between(0s, 2s));
  }
  is_busy_ = false;
  co_return Result<>();
}

Async<> SimTrainer::publish_step(Content content) {
  GatewayProcess* const gateway = co_await ready_gateway();
  const std::string uri = models_.upload_checkpoint(kPublishedName, content);
  CO_CHECK(co_await call(gateway, "/v1/load_lora_adapter", uri));
  if (content != Content::kGood) {
    environment_.violate("a bad checkpoint is published: " + uri);
    co_return Result<>();
  }
  published_ = models_.latest_digest(kPublishedName);
  const Question question{kPublishedName};
  CO_TRY(const std::string weights, co_await traffic_.exchange(gateway, question));
  if (weights != *published_) environment_.violate("an earlier version answers instead of " + uri);
  co_return Result<>();
}

Async<> SimTrainer::unload_name() {
  GatewayProcess* const gateway = co_await ready_gateway();
  CO_CHECK(co_await call(gateway, "/v1/unload_lora_adapter", ""));
  const Question question{kPublishedName};
  const Result<std::string> weights = co_await traffic_.exchange(gateway, question);
  if (weights) environment_.violate("a name answers after its unload");
  co_return Result<>();
}

Async<> SimTrainer::call(GatewayProcess* gateway, std::string path, std::string uri) {
  has_called_ = true;
  const std::optional<std::string> before = std::exchange(published_, std::nullopt);
  const std::string label = fmt::format("{} {} through {}", path, uri, gateway->name());
  environment_.note("the trainer calls " + label);
  json::object body{{"lora_name", kPublishedName}};
  if (!uri.empty()) body["lora_path"] = uri;
  http::Request request{.method = "POST",
                        .target = path,
                        .headers = {{"Content-Type", "application/json"}},
                        .body = http::text_body(encode_json(body))};
  const http::SendOptions options{.deadline = kTrainerCallTimeMax};
  const Result<http::Response> response =
      co_await transport_->send(url_of(gateway->address()), std::move(request), options);
  if (!response && response.error().is_timeout()) environment_.violate(label + " never ends");
  if (!response) co_return std::unexpected(response.error());
  CO_TRY(const std::optional<std::string> text, co_await response->body->next());
  const std::string answer = fmt::format("{} {}", response->status, text.value_or(""));
  environment_.note("the trainer gets " + answer);
  if (response->status == 400) published_ = before;
  if (response->status != 200) co_return fail(Error::Kind::kUnavailable, answer);
  co_return Result<>();
}

Task<GatewayProcess*> SimTrainer::ready_gateway() {
  for (;;) {
    GatewayProcess* const gateway = gateways_[environment_.below(gateways_.size())].get();
    if (gateway->is_ready()) co_return gateway;
    co_await environment_.loop.sleep_for(10ms);
  }
}

}  // namespace dynamod::sim
