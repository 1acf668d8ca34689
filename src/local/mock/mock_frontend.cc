// Lists the graph's pods for every request, so it needs no watch and is never out of date.
#include "local/mock/mock_frontend.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "agent/mock_completions.h"
#include "base/document/json_fields.h"
#include "kinds/names.h"
#include "kube/pod.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::local {

namespace {

http::SendOptions worker_limits() {
  return {.deadline = std::chrono::seconds(10)};
}

// A worker with a token rate or a full batch takes its time.
http::SendOptions answer_limits() {
  return {.deadline = std::chrono::minutes(10)};
}

// Beside an agent, the worker has moved to the port of this name.
std::uint16_t mock_worker_port(const kube::Pod& pod) {
  for (const kube::Container& container : pod.spec.containers) {
    const auto port = std::ranges::find(container.ports, "worker", &kube::ContainerPort::name);
    if (port != container.ports.end()) return static_cast<std::uint16_t>(port->container_port);
  }
  return engines::kSystemPort;
}

}  // namespace

MockFrontend::MockFrontend(client::KubeClient& client, http::Transport& workers,
                           kube::ObjectKey graph)
    : client_(client), workers_(workers), graph_(std::move(graph)) {}

Async<http::Response> MockFrontend::handle(http::Request request) {
  const std::string path(request.path());
  if (path == "/health" || path == "/live")
    co_return http::json_response(200, R"({"status":"ready","frontend":"mock"})");
  if (path != agent::kModelsPath && agent::find_mock_route(path) == nullptr)
    co_return agent::openai_error(404, "Route not found");
  auto workers = co_await find_workers();
  if (!workers) co_return agent::openai_error(503, workers.error().message);
  if (path == agent::kModelsPath) co_return co_await list_models(*std::move(workers));
  co_return co_await forward(*std::move(workers), std::move(request));
}

// Each call starts with the next worker.
Async<std::vector<Url>> MockFrontend::find_workers() {
  const client::ListQuery query{
      .ns = graph_.ns,
      .label_selector =
          fmt::format("{0}={1},{2}!=frontend,{2}!=gateway", kinds::kGraphDeploymentLabel,
                      graph_.name, kinds::kComponentTypeLabel)};
  CO_TRY(const auto pods, co_await client_.list<kube::Pod>(query));
  std::vector<Url> workers;
  for (const kube::Pod& pod : pods) {
    if (kube::is_ready(pod) && !kube::terminating(pod))
      workers.push_back({"http", pod.status.pod_ip, mock_worker_port(pod), "/"});
  }
  if (!workers.empty()) {
    const auto first = static_cast<std::ptrdiff_t>(next_worker_++ % workers.size());
    std::ranges::rotate(workers, workers.begin() + first);
  }
  co_return workers;
}

Async<http::Response> MockFrontend::list_models(std::vector<Url> workers) {
  std::map<std::string, json::value> by_name;
  for (const Url& worker : workers) {
    http::Request request{.target = std::string(agent::kModelsPath)};
    auto response = co_await workers_.send(worker, std::move(request), worker_limits());
    if (!response) continue;
    const auto body = co_await http::read_all(std::move(response->body), kJsonSizeMax);
    const auto listed = decode_json(body.value_or(""));
    if (!listed || !listed->is_object()) continue;
    for (const json::value& model : array_in(listed->get_object(), "data"))
      by_name.emplace(string_at(model, "id"), model);
  }
  json::array models;
  for (auto& [name, model] : by_name) models.push_back(std::move(model));
  co_return agent::model_list(std::move(models));
}

Async<http::Response> MockFrontend::forward(std::vector<Url> workers, http::Request request) {
  const auto body = co_await http::read_all(std::move(request.body), agent::kCompletionRequestMax);
  if (!body) {
    const bool too_large = body.error().kind == Error::Kind::kTooLarge;
    co_return agent::openai_error(too_large ? 413 : 400, body.error().message);
  }
  http::Response answer =
      agent::openai_error(503, "no worker of graph " + graph_.name + " answers");
  for (const Url& worker : workers) {
    http::Request copy{.method = request.method,
                       .target = std::string(request.path()),
                       .headers = {{"Content-Type", "application/json"}},
                       .body = http::text_body(*body)};
    auto response = co_await workers_.send(worker, std::move(copy), answer_limits());
    if (!response) continue;
    answer = {.status = response->status,
              .headers = {{"Content-Type", response->headers.get("Content-Type")}},
              .body = std::move(response->body)};
    if (answer.status != 404) break;
  }
  co_return answer;
}

}  // namespace dynamod::local
