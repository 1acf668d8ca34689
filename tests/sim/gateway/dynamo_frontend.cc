// The invariant that one request gets one version's weights is checked here.
#include "sim/gateway/dynamo_frontend.h"

#include <fmt/format.h>

#include "agent/mock_answers.h"
#include "base/document/json_fields.h"

namespace dynamod::sim {

DynamoFrontend::DynamoFrontend(Environment& environment, const Kubelets& kubelets)
    : environment_(environment), kubelets_(kubelets), tasks_(environment.loop.executor()) {
  environment_.net.listen(kFrontendAddress, *this);
  tasks_.spawn("discover", discover());
}

Async<> DynamoFrontend::discover() {
  for (;;) {
    cards_.clear();
    for (WorkerPod* pod : kubelets_.running()) {
      if (!pod->has_engine() || !pod->has_agent()) continue;
      cards_.push_back({pod, kBaseModel});
      for (const auto& [name, directory] : pod->engine().mock().held())
        cards_.push_back({pod, name});
    }
    co_await environment_.loop.sleep_for(
        environment_.between(std::chrono::milliseconds(50), std::chrono::milliseconds(500)));
  }
}

WorkerPod* DynamoFrontend::choose(const std::string& name, bool is_prefill) {
  std::vector<WorkerPod*> holders;
  for (const Card& card : cards_) {
    if (card.name == name && card.pod->is_prefill == is_prefill) holders.push_back(card.pod);
  }
  return holders.empty() ? nullptr : holders[turn_ % holders.size()];
}

Async<http::Response> DynamoFrontend::handle(http::Request request) {
  CO_TRY(std::string body,
         co_await http::read_all(std::move(request.body), agent::kCompletionRequestMax));
  const std::string name = string_at(decode_json(body).value_or(nullptr), "model");
  ++turn_;
  WorkerPod* const decode = choose(name, false);
  const bool has_prefill = environment_.options.fleet == Fleet::kDisaggregated;
  WorkerPod* const prefill = has_prefill ? choose(name, true) : decode;
  if (decode == nullptr && prefill == nullptr) co_return agent::openai_error(404, "not found");
  if (decode == nullptr || prefill == nullptr)
    co_return agent::openai_error(503, "it is not ready");
  if (!decode->has_engine() || !prefill->has_engine()) co_return agent::openai_error(500, "gone");
  if (name != kBaseModel) {
    if (!decode->engine().serves(name) || !prefill->engine().serves(name))
      co_return agent::openai_error(400, "unknown model or LoRA adapter");
    if (decode->engine().mock().held().at(name) != prefill->engine().mock().held().at(name))
      environment_.violate(fmt::format("a request for {} mixes two versions", name));
  }

  request.body = http::text_body(std::move(body));
  const http::SendOptions options;
  Result<http::Response> response =
      co_await environment_.net.send(url_of(decode->engine_address()), std::move(request), options);
  if (!response) co_return agent::openai_error(500, "the worker has gone");
  if (response->status == 404) co_return agent::openai_error(400, "unknown model or LoRA adapter");
  co_return response;
}

}  // namespace dynamod::sim
