// What clients have seen is compared with the view's own code, on the gateways' own pages.
#include "sim/gateway/status_check.h"

#include <algorithm>
#include <array>
#include <map>
#include <ranges>

#include "kube/decode.h"
#include "ui/overview/status_text.h"
#include "ui/view/observation.h"

namespace dynamod::sim {

namespace {

using namespace std::chrono_literals;

constexpr Duration kGuaranteedAfter = 30s;
// "For 30 s" means in each third of that time.
constexpr std::size_t kThirds = 3;

Task<std::string> page_of(GatewayProcess* gateway, std::string path) {
  http::Request request{.target = std::move(path)};
  Result<http::Response> response = co_await gateway->pages().handle(std::move(request));
  const Result<std::string> text = co_await http::read_all(std::move(response->body), SIZE_MAX);
  co_return *text;
}

std::string attention_in(const std::string& status) {
  return status.substr(0, status.find("\n\n"));
}

// An item lists ten adapters. The others must stand out in the table of models.
bool is_named(const std::string& status, const std::string& model) {
  const std::string attention = attention_in(status);
  if (attention.contains(" " + model)) return true;
  const std::size_t start = status.find("\n" + model + " ");
  if (!attention.contains(" more.") || start == std::string::npos) return false;
  return !status.substr(start, status.find('\n', start + 1) - start).contains(" Ready ");
}

}  // namespace

StatusCheck::StatusCheck(Environment& environment, const Models& models, const Kubelets& kubelets,
                         const Gateways& gateways)
    : environment_(environment),
      models_(models),
      kubelets_(kubelets),
      gateways_(gateways),
      tasks_(environment.loop.executor()) {
  tasks_.spawn("check the status", run());
}

// A gateway that has ended takes its knowledge with it, and a deleted model its requests.
std::set<std::string> StatusCheck::suffering_models() {
  const SteadyTime now = environment_.loop.now();
  const auto& requests = environment_.requests;
  const auto is_old = [now](const SeenRequest& one) {
    return one.ended && *one.ended <= now - kGuaranteedAfter;
  };
  while (first_recent_ < requests.size() && is_old(requests[first_recent_])) ++first_recent_;
  std::set<std::string> running;
  for (const auto& gateway : gateways_) {
    if (!gateway->is_dead()) running.insert(gateway->name());
  }
  std::map<std::string, std::array<int, kThirds>> balances;  // bad ones less good ones
  for (const SeenRequest& one : requests | std::views::drop(first_recent_)) {
    if (is_old(one) || !running.contains(one.gateway)) continue;
    if (models_.is_live(one.model) && one.begun < models_.created_at(one.model)) continue;
    auto& balance = balances[one.model];
    if (one.ended) {
      const auto third =
          static_cast<std::size_t>((now - *one.ended) / (kGuaranteedAfter / kThirds));
      balance.at(third) += one.was_answered ? -1 : 1;
    } else if (now - one.begun >= kGuaranteedAfter && !one.is_long) {
      for (int& third : balance) ++third;
    }
  }
  std::set<std::string> names;
  for (const auto& [name, balance] : balances) {
    if (std::ranges::min(balance) >= 2) names.insert(name);
  }
  return names;
}

Task<std::string> StatusCheck::attention() {
  co_return attention_in(co_await status());
}

Task<std::string> StatusCheck::status() {
  view::Observation observation{.time = environment_.loop.wall(),
                                .connection = {view::Connection::State::kConnected},
                                .workers = view::Pods()};
  for (const std::string& name : models_.live_names())
    observation.models.push_back(std::make_shared<kinds::DynamoModel>(models_.get(name)));
  for (const WorkerPod* worker : kubelets_.running()) {
    const auto pod = environment_.api.find("pods", kNamespace, worker->name());
    std::vector<kube::Problem> ignored;
    if (pod)
      observation.workers->push_back(
          std::make_shared<kube::Pod>(kube::from_json<kube::Pod>(*pod, ignored)));
  }
  view::Readings readings;
  for (const auto& gateway : gateways_) {
    if (gateway->is_dead()) continue;
    auto pod = std::make_shared<kube::Pod>();
    pod->metadata.ns = kNamespace;
    pod->metadata.name = gateway->name();
    pod->status.conditions = {{.type = "Ready", .status = kube::ConditionStatus::kTrue}};
    const std::string metrics = co_await page_of(gateway.get(), "/metrics");
    const std::string activity = co_await page_of(gateway.get(), "/activity");
    readings[pod->metadata.key()] = {
        .state = view::Reading::State::kAnswered,
        .samples = {*view::read_gateway_sample(metrics, environment_.loop.now())},
        .activity = *telemetry::parse_activity(activity)};
    observation.gateways.push_back(std::move(pod));
  }
  co_return overview::status_text(view::build_view(observation, readings),
                                  {.ns = kNamespace, .wide = true});
}

Async<> StatusCheck::run() {
  for (;;) {
    co_await environment_.loop.sleep_for(5s);
    const std::set<std::string> suffering = suffering_models();
    if (suffering.empty()) continue;
    const std::string text = co_await status();
    std::set<std::string> shown{kBaseModel};
    for (const std::string& name : models_.live_names()) {
      const kinds::DynamoModel model = models_.get(name);
      shown.insert(model.spec.model_name);
    }
    for (const std::string& name : suffering) {
      if (!shown.contains(name)) continue;  // it is deleted or renamed
      checked_.insert(name);
      if (!is_named(text, name))
        environment_.violate("the clients of " + name + " suffer, and the status says: " + text);
    }
  }
}

}  // namespace dynamod::sim
