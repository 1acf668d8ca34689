// Nothing of the answer changes, only its time.
#include "local/up/graph_answers.h"

#include <algorithm>
#include <utility>

#include "base/document/json_fields.h"
#include "base/with_timeout.h"
#include "kinds/graph/graph_deployment.h"
#include "kube/pod.h"

namespace dynamod::cli {

namespace {

constexpr Duration kPatience = std::chrono::seconds(1);  // usually 50 ms
constexpr std::size_t kAnswerMax = std::size_t{8}
                                   << 20;  // an object of 1.5 MB, and its managedFields

bool may_make_graph(const http::Request& request) {
  const std::string_view path = request.path();
  return (request.method == "POST" || request.method == "PATCH") &&
         path.starts_with("/apis/nvidia.com/") && path.contains("/dynamographdeployments") &&
         !request.query().contains("dryRun=");
}

// All that its components ask for, in either version.
std::size_t pods_of(const json::object& graph) {
  std::int64_t sum = 0;
  const auto add = [&](const json::value& component) {
    if (component.is_object()) sum += integer_in(component.get_object(), "replicas", 1);
  };
  std::ranges::for_each(array_at(graph, "spec.components"), add);
  for (const auto& service : object_at(graph, "spec.services")) add(service.value());
  if (text_in(object_at(graph, "metadata.annotations"), kinds::kGatewayAnnotation) == "true") ++sum;
  return static_cast<std::size_t>(std::max<std::int64_t>(sum, 0));
}

}  // namespace

Async<http::Response> GraphAnswers::handle(http::Request request) {
  const bool concerned = may_make_graph(request);
  CO_TRY(http::Response response, co_await api_.handle(std::move(request)));
  if (!concerned || response.status != 201) co_return response;
  CO_TRY(std::string text, co_await http::read_all(std::move(response.body), kAnswerMax));
  const auto answer = decode_json(text);
  response.body = http::text_body(std::move(text));
  if (!answer || !answer->is_object()) co_return response;
  const json::object& graph = answer->get_object();
  client::ListQuery pods{.ns = std::string(text_at(graph, "metadata.namespace")),
                         .label_selector = std::string(kinds::kGraphDeploymentLabel) + "=" +
                                           std::string(text_at(graph, "metadata.name"))};
  // Pods that do not come in time are no reason to keep the answer back.
  (void)co_await with_timeout(clock_, kPatience, "wait for pods",
                              wait_for_pods(std::move(pods), pods_of(graph)));
  co_return response;
}

Async<> GraphAnswers::wait_for_pods(client::ListQuery pods, std::size_t number) {
  if (number == 0) co_return Result<>{};
  // It begins with those that are there.
  const client::WatchQuery query{
      .objects = std::move(pods), .resource_version = "0", .limit = kPatience};
  CO_TRY(client::WatchStream stream, co_await client_.watch(kube::Pod::kType, query));
  while (number > 0) {
    CO_TRY(const auto event, co_await stream.next());
    if (!event) break;
    if (event->type == kube::WatchEvent::Type::kAdded) --number;
  }
  co_return Result<>{};
}

}  // namespace dynamod::cli
