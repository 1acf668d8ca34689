// The verbs of the tests.
#include "controllers/graph/operator_fixture.h"

#include <algorithm>

#include "base/document/json_fields.h"
#include "kinds/crd.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::string_view kRenderedKinds[][2] = {
    {"nvidia.com/v1beta1", "dynamocomponentdeployments"},
    {"nvidia.com/v1beta1", "dynamographdeploymentscalingadapters"},
    {"apps/v1", "deployments"},
    {"v1", "services"},
    {"v1", "serviceaccounts"},
    {"v1", "persistentvolumeclaims"},
    {"networking.k8s.io/v1", "ingresses"},
    {"rbac.authorization.k8s.io/v1", "roles"},
    {"rbac.authorization.k8s.io/v1", "rolebindings"}};

}  // namespace

Async<http::Response> Writes::write(Url peer, http::Request request, http::SendOptions options,
                                    std::string path) {
  const std::size_t resource = path.rfind('/', path.rfind('/') - 1);
  std::string what = request.method + " " + path.substr(resource + 1);
  if (request.method == "POST") {
    constexpr std::size_t kBodyMax = std::size_t{1} << 20;
    CO_TRY(std::string body, co_await http::read_all(std::move(request.body), kBodyMax));
    const auto object = decode_json(body);
    what = "POST " + path.substr(path.rfind('/') + 1) + "/" + string_at(*object, "metadata.name");
    request.body = http::text_body(std::move(body));
  }
  if (what == refused)
    co_return http::json_response(
        422, R"({"kind":"Status","message":"exceeded quota","reason":"Invalid","code":422})");
  times[what] += 1;
  pass();
  auto answer = co_await inner_.send(std::move(peer), std::move(request), options);
  pass();
  co_return answer;
}

void GraphOperatorTest::install_kinds() {
  for (const json::value& definition : kinds::graph_crds(kinds::GraphConversion::kNone)) {
    const auto answer = ask("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
                            encode_json(definition));
    EXPECT_EQ(answer.status, 201) << answer.text;
  }
  settle();
}

void GraphOperatorTest::apply(const std::string& yaml) {
  const auto object = decode_yaml(yaml);
  ASSERT_TRUE(object) << object.error().message;
  http::Headers headers;
  headers.set("Content-Type", "application/apply-patch+yaml");
  const auto answer = ask(
      "PATCH", graph_path(string_at(*object, "metadata.name")) + "?fieldManager=user&force=true",
      encode_json(*object), headers);
  EXPECT_LT(answer.status, 300) << answer.text;
}

void GraphOperatorTest::rewrite_annotation(const std::string& path, std::string_view key,
                                           std::string_view value) {
  json::object annotations;
  annotations[key] = value;
  patch(path, encode_json(json::object{{"metadata", json::object{{"annotations", annotations}}}}));
}

void GraphOperatorTest::patch(const std::string& path, const std::string& merge_patch) {
  http::Headers headers;
  headers.set("Content-Type", "application/merge-patch+json");
  const auto answer = ask("PATCH", path, merge_patch, headers);
  EXPECT_LT(answer.status, 300) << answer.text;
}

std::vector<std::string> GraphOperatorTest::objects() {
  std::vector<std::string> names;
  for (const auto& [group, resource] : kRenderedKinds) {
    const json::object list = get(path_of(std::string(group), std::string(resource)));
    for (const json::value& item : array_in(list, "items")) {
      const std::string name = string_at(item, "metadata.name");
      if (name != "kubernetes" && name != "default")
        names.push_back(std::string(resource) + "/" + name);
    }
  }
  std::ranges::sort(names);
  return names;
}

std::vector<std::string> GraphOperatorTest::events() {
  std::vector<std::string> found;
  const json::object list = get(path_of("events.k8s.io/v1", "events"));
  for (const json::value& item : array_in(list, "items"))
    found.push_back(string_at(item, "reason") + " " + string_at(item, "regarding.name"));
  std::ranges::sort(found);
  return found;
}

void GraphOperatorTest::remove_all() {
  ask("DELETE", graph_path("g"));
  for (const std::string& object : objects()) {
    for (const std::string group :
         {"nvidia.com/v1beta1", "apps/v1", "v1", "rbac.authorization.k8s.io/v1"})
      ask("DELETE", path_of(group, object));
  }
}

void GraphOperatorTest::serve_pods() {
  const json::object list = get(path_of("apps/v1", "deployments"));
  for (const json::value& item : array_in(list, "items")) {
    const std::int64_t replicas = integer_in(object_at(item.get_object(), "spec"), "replicas", 1);
    const json::object status{
        {"observedGeneration", integer_in(object_at(item.get_object(), "metadata"), "generation")},
        {"replicas", replicas},
        {"updatedReplicas", replicas},
        {"readyReplicas", replicas},
        {"availableReplicas", replicas},
        {"conditions", json::array{json::object{{"type", "Available"}, {"status", "True"}}}}};
    patch(deployment_path(string_at(item, "metadata.name")) + "/status",
          encode_json(json::object{{"status", status}}));
  }
  run();
}

}  // namespace dynamod::controllers::graph
