// Requests and their answers, through the whole pipeline but for sockets and disk.
#include "local/apiserver/api_server_fixture.h"

namespace dynamod::apiserver {

namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr const char* kMaps = "/api/v1/namespaces/default/configmaps";
constexpr const char* kMap = "/api/v1/namespaces/default/configmaps/a";

std::string map(std::string_view name, std::string_view value = "1") {
  return fmt::format(R"({{"kind":"ConfigMap","apiVersion":"v1","metadata":{{"name":"{}","labels":)"
                     R"({{"app":"{}"}}}},"data":{{"k":"{}"}}}})",
                     name, name, value);
}

std::vector<std::string> types_of(const std::vector<json::object>& events) {
  std::vector<std::string> types;
  for (const auto& event : events) types.push_back(string_in(event, "type"));
  return types;
}

Async<> run_beside(ApiServer* server, http::Request request) {
  CO_TRY(const http::Response response, co_await server->handle(std::move(request)));
  EXPECT_EQ(response.status, 200);
  co_return Result<>();
}

}  // namespace

struct Row {
  const char* method;
  const char* target;
  int status;
  const char* text;  // a part of the body
};

TEST_F(ApiServerTest, AnswersWhatHasNoObject) {
  const Row rows[] = {
      {"GET", "/healthz", 200, "ok"},
      {"GET", "/readyz?verbose", 200, "[+]bootstrap ok"},
      {"GET", "/version", 200, R"("minor":"36")"},
      {"GET", "/api", 200, R"("versions":["v1"])"},
      {"GET", "/apis", 200, R"("kind":"APIGroupList")"},
      {"GET", "/apis/apps", 200, R"("preferredVersion")"},
      {"GET", "/apis/apps/v1", 200, R"("name":"deployments/scale")"},
      {"GET", "/api/v1", 200, R"("name":"pods/log")"},
      {"GET", "/openapi/v3", 200, R"("api/v1")"},
      {"GET", "/openapi/v3/apis/apps/v1", 200, "io.k8s.api.apps.v1.Deployment"},
      {"GET", "/openapi/v2", 200, "#/definitions/io.k8s.api.apps.v1.DeploymentSpec"},
      {"GET", "/metrics", 200, "apiserver_request_total"},
      {"GET", "/nothing", 404, "404 page not found"},
      {"GET", "/apis/none.dev/v1/things", 404, "404 page not found"},
      {"GET", "/apis/none.dev", 404, "404 page not found"},
  };
  for (const Row& row : rows) {
    const TestAnswer answer = ask(row.method, row.target);
    EXPECT_EQ(answer.status, row.status) << row.target << answer.text;
    EXPECT_THAT(answer.text, HasSubstr(row.text)) << row.target;
  }
}

TEST_F(ApiServerTest, RefusesInKubernetesWords) {
  const Row rows[] = {
      {"GET", kMap, 404, R"(configmaps \"a\" not found)"},
      {"GET", "/apis/apps/v1/namespaces/default/deployments/x", 404,
       R"(deployments.apps \"x\" not found)"},
      {"DELETE", kMap, 404, R"(configmaps \"a\" not found)"},
      {"GET", "/api/v1/pods?fieldSelector=spec.foo%3Dx", 400,
       "field label not supported: spec.foo"},
      {"GET", "/api/v1/pods?labelSelector=a%3D%3D%3Db", 400, "BadRequest"},
      {"GET", "/api/v1/pods?labelSelector=a%3E5,b%3Cx", 400,
       R"(values[0]: Invalid value: \"x\": for 'Gt', 'Lt' operators, the value must be an integer)"},
      {"GET", "/api/v1/pods?continue=!!!", 400, "continue key is not valid"},
      {"GET", "/api/v1/pods?resourceVersion=x", 400, "invalid syntax"},
      {"GET", "/api/v1/pods?watch=true&resourceVersion=x", 400, "invalid syntax"},
      {"GET", "/api/v1/pods?resourceVersionMatch=Foo", 422, "resourceVersionMatch"},
      {"PATCH", "/api/v1/namespaces", 405, "MethodNotAllowed"},
      {"POST", "/api/v1/nodes/x", 405, "MethodNotAllowed"},
      {"GET", "/api/v1/namespaces/default/pods/x/foo", 404,
       "could not find the requested resource"},
  };
  for (const Row& row : rows) {
    const TestAnswer answer = ask(row.method, row.target);
    EXPECT_EQ(answer.status, row.status) << row.target << answer.text;
    EXPECT_THAT(answer.text, HasSubstr(row.text)) << row.target;
  }
}

TEST_F(ApiServerTest, NobodyMayDoNothingAndAWrongTokenIsNobody) {
  const auto with = [this](std::string_view token, std::string target) {
    return ask("GET", std::move(target), "", {{"Authorization", fmt::format("Bearer {}", token)}});
  };
  EXPECT_EQ(with("wrong", "/api/v1/pods").status, 401);
  EXPECT_EQ(with("wrong", "/api/v1/pods").at("message"), "Unauthorized");
  const TestAnswer denied = with(kBobToken, "/api/v1/pods");
  EXPECT_EQ(denied.status, 403);
  EXPECT_EQ(denied.at("message"),
            R"(pods is forbidden: User "bob" cannot list resource "pods" in API group "" at the )"
            "cluster scope");
  EXPECT_EQ(denied.at("details.kind"), "pods");
  EXPECT_EQ(ask("GET", "/healthz", "", {{"Authorization", ""}}).status, 200);
  EXPECT_EQ(ask("GET", "/apis", "", {{"Authorization", ""}}).status, 403);
}

TEST_F(ApiServerTest, MetricsNameOnlyWhatIsServed) {
  ask("GET", "/apis/made-up.example/v7/whatever", "", {{"Authorization", ""}});
  ask("GET", "/api/v1/namespaces/default/pods/x/made-up");
  ask("MADEUP", "/api/v1/pods");
  ask("GET", "/api/v1/nodes");
  const std::string text = ask("GET", "/metrics").text;
  EXPECT_THAT(text, ::testing::AllOf(HasSubstr(R"(resource="nodes")"), Not(HasSubstr("made-up")),
                                     Not(HasSubstr("whatever")), Not(HasSubstr("madeup"))));
}

TEST_F(ApiServerTest, StartsWithNamespacesAndTheServiceOfTheApi) {
  for (const char* name : {"default", "kube-system", "kube-public", "kube-node-lease"})
    EXPECT_EQ(ask("GET", fmt::format("/api/v1/namespaces/{}", name)).at("status.phase"), "Active");
  EXPECT_EQ(ask("GET", "/api/v1/namespaces/default/services/kubernetes").at("spec.clusterIP"),
            "10.96.0.1");
}

TEST_F(ApiServerTest, WritesAndReadsAnObject) {
  const TestAnswer made = ask("POST", kMaps, map("a"));
  ASSERT_EQ(made.status, 201) << made.text;
  EXPECT_EQ(made.at("metadata.creationTimestamp"), "2026-01-02T03:00:00Z");
  EXPECT_EQ(made.at("metadata.uid").size(), 36U);
  EXPECT_EQ(ask("GET", kMap).text, made.text);
  EXPECT_EQ(ask("POST", kMaps, map("a")).at("reason"), "AlreadyExists");

  const TestAnswer changed = ask("PUT", kMap, map("a", "2"));
  EXPECT_EQ(changed.status, 200);
  EXPECT_EQ(changed.at("data.k"), "2");
  EXPECT_EQ(changed.at("metadata.uid"), made.at("metadata.uid"));
  EXPECT_NE(changed.at("metadata.resourceVersion"), made.at("metadata.resourceVersion"));

  const TestAnswer gone = ask("DELETE", kMap);
  EXPECT_EQ(gone.at("status"), "Success");
  EXPECT_EQ(gone.at("details.uid"), made.at("metadata.uid"));
  EXPECT_EQ(ask("GET", kMap).status, 404);
}

TEST_F(ApiServerTest, AWriteThatChangesNothingKeepsTheVersion) {
  const TestAnswer made = ask("POST", kMaps, map("a"));
  EXPECT_EQ(ask("PUT", kMap, map("a")).at("metadata.resourceVersion"),
            made.at("metadata.resourceVersion"));
}

TEST_F(ApiServerTest, AStaleVersionIsAConflict) {
  const json::object old = ask("POST", kMaps, map("a")).body();
  ask("PUT", kMap, map("a", "2"));
  const TestAnswer refused = ask("PUT", kMap, encode_json(old));
  EXPECT_EQ(refused.status, 409);
  EXPECT_THAT(refused.at("message"), HasSubstr("the object has been modified"));
}

TEST_F(ApiServerTest, ADryRunAnswersAndWritesNothing) {
  const TestAnswer made = ask("POST", std::string(kMaps) + "?dryRun=All", map("a"));
  EXPECT_EQ(made.status, 201);
  EXPECT_EQ(ask("GET", kMap).status, 404);
}

TEST_F(ApiServerTest, UnknownFieldsAreRefusedOrWarnedOf) {
  const std::string body =
      R"({"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"a"},"foo":1,"data":{},"data":{}})";
  const TestAnswer strict = ask("POST", std::string(kMaps) + "?fieldValidation=Strict", body);
  EXPECT_EQ(strict.status, 400);
  EXPECT_THAT(strict.at("message"), HasSubstr("strict decoding error: "));
  EXPECT_THAT(strict.at("message"), HasSubstr(R"(unknown field "foo")"));
  EXPECT_THAT(strict.at("message"), HasSubstr(R"(duplicate field "data")"));
  const TestAnswer warned = ask("POST", kMaps, body);
  EXPECT_EQ(warned.status, 201);
  EXPECT_THAT(warned.headers.get("Warning"), HasSubstr("299 - "));
  EXPECT_FALSE(warned.body().contains("foo"));
}

TEST_F(ApiServerTest, GeneratesNames) {
  const TestAnswer made =
      ask("POST", kMaps, R"({"kind":"ConfigMap","metadata":{"generateName":"a-"}})");
  EXPECT_EQ(made.status, 201) << made.text;
  EXPECT_THAT(made.at("metadata.name"), ::testing::MatchesRegex("a-[a-z0-9]{5}"));
}

TEST_F(ApiServerTest, NothingIsMadeInANamespaceThatIsNotThere) {
  const TestAnswer made = ask("POST", "/api/v1/namespaces/none/configmaps", map("a"));
  EXPECT_EQ(made.status, 404);
  EXPECT_EQ(made.at("message"), R"(namespaces "none" not found)");
}

TEST_F(ApiServerTest, YamlGoesInAndOut) {
  const TestAnswer made =
      ask("POST", kMaps, "kind: ConfigMap\napiVersion: v1\nmetadata: {name: a}\ndata: {k: v}\n",
          {{"Content-Type", "application/yaml"}, {"Accept", "application/yaml"}});
  EXPECT_EQ(made.status, 201) << made.text;
  EXPECT_EQ(made.headers.get("Content-Type"), "application/yaml");
  EXPECT_THAT(made.text, HasSubstr("kind: ConfigMap\n"));
}

TEST_F(ApiServerTest, TypesThatAreNotSpokenAreNamed) {
  EXPECT_EQ(ask("POST", kMaps, "x", {{"Content-Type", "text/plain"}}).status, 415);
  EXPECT_EQ(ask("GET", kMaps, "", {{"Accept", "text/html"}}).status, 406);
  EXPECT_EQ(ask("PATCH", kMap, "{}", {{"Content-Type", "application/json"}}).status, 415);
}

TEST_F(ApiServerTest, PatchesInThreeWays) {
  ask("POST", kMaps, map("a"));
  const auto patch = [this](std::string_view type, std::string body) {
    return ask("PATCH", kMap, std::move(body),
               {{"Content-Type", fmt::format("application/{}", type)}});
  };
  EXPECT_EQ(patch("merge-patch+json", R"({"data":{"m":"1"}})").at("data.m"), "1");
  EXPECT_EQ(patch("strategic-merge-patch+json", R"({"data":{"s":"1"}})").at("data.s"), "1");
  const TestAnswer last =
      patch("json-patch+json", R"([{"op":"add","path":"/data/j","value":"1"}])");
  EXPECT_EQ(last.at("data.j"), "1") << last.text;
  EXPECT_EQ(last.at("data.m"), "1");
  EXPECT_EQ(last.at("data.s"), "1");
  EXPECT_EQ(patch("json-patch+json", R"([{"op":"test","path":"/data/j","value":"2"}])").status,
            422);
}

TEST_F(ApiServerTest, ListsInPages) {
  for (const char* name : {"a", "b", "c"}) ask("POST", kMaps, map(name));
  const TestAnswer first = ask("GET", std::string(kMaps) + "?limit=2");
  EXPECT_EQ(first.at("items[1].metadata.name"), "b");
  EXPECT_EQ(number_in(first.body(), "metadata.remainingItemCount"), 1);
  ask("POST", kMaps, map("d"));
  const TestAnswer rest =
      ask("GET", fmt::format("{}?limit=2&continue={}", kMaps, first.at("metadata.continue")));
  EXPECT_EQ(rest.body().at("items").as_array().size(), 1U) << "the state of the first page";
  EXPECT_EQ(rest.at("items[0].metadata.name"), "c");
  EXPECT_EQ(rest.at("metadata.resourceVersion"), first.at("metadata.resourceVersion"));
}

TEST_F(ApiServerTest, ListsBySelectors) {
  for (const char* name : {"a", "b", "c"}) ask("POST", kMaps, map(name));
  const auto names = [this](std::string_view query) {
    std::string found;
    const auto body = ask("GET", fmt::format("{}?{}", kMaps, query)).body();
    for (const auto& item : body.at("items").as_array())
      found += string_in(item.as_object(), "metadata.name");
    return found;
  };
  EXPECT_EQ(names("labelSelector=app%3Db"), "b");
  EXPECT_EQ(names("labelSelector=app+in+(a,c)"), "ac");
  EXPECT_EQ(names("fieldSelector=metadata.name%3Dc"), "c");
  EXPECT_EQ(names("fieldSelector=metadata.name!%3Dc"), "ab");
}

TEST_F(ApiServerTest, AListOfItselfSaysNoKindInItsItems) {
  ask("POST", kMaps, map("a"));
  const auto body = ask("GET", kMaps).body();
  EXPECT_EQ(string_in(body, "kind"), "ConfigMapList");
  EXPECT_FALSE(body.at("items").as_array().front().as_object().contains("kind"));
}

TEST_F(ApiServerTest, ShowsTables) {
  ask("POST", kMaps, map("a"));
  const TestAnswer table =
      ask("GET", kMaps, "", {{"Accept", "application/json;as=Table;v=v1;g=meta.k8s.io"}});
  EXPECT_EQ(table.at("kind"), "Table");
  EXPECT_EQ(table.at("columnDefinitions[0].name"), "Name");
  EXPECT_EQ(table.at("rows[0].cells[0]"), "a");
  EXPECT_EQ(table.at("rows[0].object.kind"), "PartialObjectMetadata");
}

TEST_F(ApiServerTest, ShowsMetadataAlone) {
  ask("POST", kMaps, map("a"));
  const TestAnswer one =
      ask("GET", kMap, "",
          {{"Accept", "application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io"}});
  EXPECT_EQ(one.at("kind"), "PartialObjectMetadata");
  EXPECT_FALSE(one.body().contains("data"));
}

TEST_F(ApiServerTest, WatchesFromAVersion) {
  const TestAnswer list = ask("GET", kMaps);
  auto stream = send(
      "GET",
      fmt::format("{}?watch=true&resourceVersion={}", kMaps, list.at("metadata.resourceVersion")),
      "", {});
  ASSERT_EQ(stream.status, 200);
  ask("POST", kMaps, map("a"));
  ask("PUT", kMap, map("a", "2"));
  const TestAnswer gone = ask("DELETE", kMap);
  const auto seen = events(*stream.body, 3);
  EXPECT_THAT(types_of(seen), ElementsAre("ADDED", "MODIFIED", "DELETED"));
  EXPECT_EQ(string_in(seen[2], "object.data.k"), "2");
}

TEST_F(ApiServerTest, AWatchWithASelectorSeesObjectsComeAndGo) {
  auto stream =
      send("GET", std::string(kMaps) + "?watch=1&labelSelector=app%3Da&resourceVersion=1", "", {});
  ask("POST", kMaps, map("a"));
  ask("POST", kMaps, map("b"));
  ask("PATCH", kMap, R"({"metadata":{"labels":{"app":"z"}}})",
      {{"Content-Type", "application/merge-patch+json"}});
  const auto seen = events(*stream.body, 2);
  EXPECT_THAT(types_of(seen), ElementsAre("ADDED", "DELETED"));
  EXPECT_EQ(string_in(seen[1], "object.metadata.labels.app"), "a") << "as the client saw it last";
}

TEST_F(ApiServerTest, AWatchListEndsItsStartWithABookmark) {
  ask("POST", kMaps, map("a"));
  auto stream = send("GET",
                     std::string(kMaps) +
                         "?watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&"
                         "allowWatchBookmarks=true&resourceVersion=",
                     "", {});
  const auto seen = events(*stream.body, 2);
  EXPECT_THAT(types_of(seen), ElementsAre("ADDED", "BOOKMARK"));
  EXPECT_EQ(encode_json(*find_in(seen[1], "object.metadata.annotations")),
            R"({"k8s.io/initial-events-end":"true"})");
}

// A slow client is told of little at a time; a bookmark never overtakes what it has not heard.
TEST_F(ApiServerTest, AWatchThatCatchesUpIsToldInPieces) {
  constexpr std::size_t kLarge = 50'000;
  auto stream = send(
      "GET", std::string(kMaps) + "?watch=true&resourceVersion=1&allowWatchBookmarks=true", "", {});
  for (const char* name : {"a", "b", "c", "d", "e"})
    ask("POST", kMaps, map(name, std::string(kLarge, 'x')));
  const auto first = loop_.await(stream.body->next());
  ASSERT_TRUE(first && *first);
  EXPECT_LT((*first)->size(), 3 * kLarge);
  EXPECT_THAT(**first, HasSubstr(R"("name":"a")"));
  loop_.run_for(std::chrono::minutes(2));
  const auto rest = events(*stream.body, 4);
  EXPECT_THAT(types_of(rest), ElementsAre("ADDED", "ADDED", "ADDED", "BOOKMARK"));
  EXPECT_EQ(string_in(rest[2], "object.metadata.name"), "e");
}

TEST_F(ApiServerTest, AWatchEndsAfterItsTime) {
  auto stream =
      send("GET", std::string(kMaps) + "?watch=true&timeoutSeconds=5&resourceVersion=1", "", {});
  EXPECT_TRUE(events(*stream.body, 1).empty());
}

TEST_F(ApiServerTest, AVersionOfTheFutureIsATimeout) {
  const TestAnswer ahead = ask("GET", std::string(kMaps) + "?resourceVersion=999999");
  EXPECT_EQ(ahead.status, 504);
  EXPECT_EQ(ahead.at("details.causes[0].reason"), "ResourceVersionTooLarge");
}

TEST_F(ApiServerTest, FinalizersKeepAnObject) {
  ask("POST", kMaps, R"({"kind":"ConfigMap","metadata":{"name":"a","finalizers":["x.dev/y"]}})");
  const TestAnswer dying = ask("DELETE", kMap);
  EXPECT_EQ(dying.status, 200);
  EXPECT_EQ(dying.at("metadata.deletionTimestamp"), "2026-01-02T03:00:00Z") << dying.text;
  ask("PATCH", kMap, R"({"metadata":{"finalizers":null}})",
      {{"Content-Type", "application/merge-patch+json"}});
  EXPECT_EQ(ask("GET", kMap).status, 404);
}

TEST_F(ApiServerTest, DeletesACollectionBySelector) {
  for (const char* name : {"a", "b"}) ask("POST", kMaps, map(name));
  EXPECT_EQ(ask("DELETE", std::string(kMaps) + "?labelSelector=app%3Da").status, 200);
  EXPECT_EQ(ask("GET", kMap).status, 404);
  EXPECT_EQ(ask("GET", std::string(kMaps) + "/b").status, 200);
}

TEST_F(ApiServerTest, DeletesOfACollectionWhatMayGo) {
  for (const char* name : {"a", "b", "c"}) ask("POST", kMaps, map(name));
  const std::string uid = ask("GET", std::string(kMaps) + "/b").at("metadata.uid");
  const TestAnswer refused =
      ask("DELETE", kMaps, fmt::format(R"({{"preconditions":{{"uid":"{}"}}}})", uid));
  EXPECT_EQ(refused.status, 409);
  EXPECT_THAT(refused.at("message"), HasSubstr(R"("a")")) << "the first that stays";
  EXPECT_EQ(ask("GET", kMap).status, 200);
  EXPECT_EQ(ask("GET", std::string(kMaps) + "/b").status, 404);
}

TEST_F(ApiServerTest, AnswersOthersWhileALargeCollectionIsDeleted) {
  for (int i = 100; i < 350; ++i) ask("POST", kMaps, map(fmt::format("m{}", i)));
  const std::size_t all = store_->count("configmaps");
  http::Request request{.method = "DELETE", .target = kMaps};
  request.headers.set("Authorization", "Bearer " + std::string(kAdminToken));
  TaskGroup beside(loop_.executor());
  beside.spawn("delete", run_beside(server_.get(), std::move(request)));
  EXPECT_TRUE(loop_.run_until([&] { return store_->count("configmaps") < all; }));
  EXPECT_EQ(ask("GET", std::string(kMaps) + "/m349").status, 200) << "its turn has not come";
  loop_.await(beside.wait_idle());
  EXPECT_EQ(store_->count("configmaps"), all - 250);
}

TEST_F(ApiServerTest, DeepBodiesAreNoObjects) {
  std::string deep;
  for (int i = 0; i < 20'000; ++i) deep += R"({"a":)";
  const TestAnswer answer = ask("POST", kMaps, deep + "1" + std::string(20'000, '}'));
  EXPECT_EQ(answer.status, 400);
  EXPECT_THAT(answer.at("message"), HasSubstr("json parse error: exceeded max depth"));
  const std::string yaml(1'000, '[');
  EXPECT_EQ(ask("POST", kMaps, yaml, {{"Content-Type", "application/yaml"}}).status, 400);
}

TEST_F(ApiServerTest, BodiesHaveALimit) {
  const TestAnswer large = ask("POST", kMaps, std::string(kBodySizeMax + 1, ' '));
  EXPECT_EQ(large.status, 413);
  EXPECT_EQ(large.at("reason"), "RequestEntityTooLarge");
}

TEST_F(ApiServerTest, ScalesADeployment) {
  const std::string all = "/apis/apps/v1/namespaces/default/deployments";
  const TestAnswer made = ask(
      "POST", all,
      R"({"kind":"Deployment","apiVersion":"apps/v1","metadata":{"name":"d"},"spec":{"replicas":1,)"
      R"("selector":{"matchLabels":{"a":"b"}},"template":{"metadata":{"labels":{"a":"b"}},"spec":)"
      R"({"containers":[{"name":"c","image":"i"}]}}}})");
  ASSERT_EQ(made.status, 201) << made.text;
  const TestAnswer scale = ask("GET", all + "/d/scale");
  EXPECT_EQ(scale.at("kind"), "Scale");
  EXPECT_EQ(scale.at("status.selector"), "a=b");
  const TestAnswer patched = ask("PATCH", all + "/d/scale", R"({"spec":{"replicas":3}})",
                                 {{"Content-Type", "application/merge-patch+json"}});
  EXPECT_EQ(number_in(patched.body(), "spec.replicas"), 3) << patched.text;
  const auto body = ask("GET", all + "/d").body();
  EXPECT_EQ(number_in(body, "spec.replicas"), 3);
  EXPECT_EQ(number_in(body, "metadata.generation"), 2);
}

TEST_F(ApiServerTest, AFullDiskRefusesWritesAndGoesOnReading) {
  ask("POST", kMaps, map("a"));
  disk_->full = true;
  const TestAnswer refused = ask("POST", kMaps, map("b"));
  EXPECT_EQ(refused.status, 507) << refused.text;
  EXPECT_EQ(ask("DELETE", kMaps).status, 507);
  EXPECT_EQ(ask("GET", kMap).status, 200);
  EXPECT_EQ(ask("GET", std::string(kMaps) + "/b").status, 404);
  disk_->full = false;
  EXPECT_EQ(ask("POST", kMaps, map("b")).status, 201);
}

TEST_F(ApiServerTest, ForgetsEventsAfterAnHour) {
  const std::string events = "/api/v1/namespaces/default/events";
  const TestAnswer made =
      ask("POST", events,
          R"({"kind":"Event","apiVersion":"v1","metadata":{"name":"e"},"involvedObject":)"
          R"({"kind":"Pod","namespace":"default","name":"p"},"reason":"R","type":"Normal"})");
  ASSERT_EQ(made.status, 201) << made.text;
  EXPECT_EQ(ask("GET", "/apis/events.k8s.io/v1/namespaces/default/events/e").at("regarding.name"),
            "p");
  loop_.run_for(std::chrono::minutes(50));
  EXPECT_EQ(ask("GET", events + "/e").status, 200);
  loop_.run_for(std::chrono::minutes(15));
  EXPECT_EQ(ask("GET", events + "/e").status, 404);
}

// Neither a restart nor the order of their names keeps them longer.
TEST_F(ApiServerTest, ForgetsEventsAnHourAfterTheirWriteAcrossRestarts) {
  const std::string events = "/api/v1/namespaces/default/events";
  const auto make = [&](std::string_view name) {
    ask("POST", events,
        fmt::format(R"({{"kind":"Event","apiVersion":"v1","metadata":{{"name":"{}"}},)"
                    R"("involvedObject":{{"kind":"Pod","namespace":"default","name":"p"}}}})",
                    name));
  };
  make("x");
  make("z");
  loop_.run_for(std::chrono::minutes(40));
  make("a");
  ask("PATCH", events + "/x", R"({"count":2})", {{"Content-Type", "application/merge-patch+json"}});
  restart();
  loop_.run_for(std::chrono::minutes(25));
  EXPECT_EQ(ask("GET", events + "/z").status, 404);
  EXPECT_EQ(ask("GET", events + "/a").status, 200);
  EXPECT_EQ(ask("GET", events + "/x").status, 200) << "it was written again";
  loop_.run_for(std::chrono::minutes(40));
  EXPECT_EQ(ask("GET", events + "/a").status, 404);
  EXPECT_EQ(ask("GET", events + "/x").status, 404);
}

TEST_F(ApiServerTest, AppliesAndNamesConflicts) {
  const auto apply = [this](std::string_view query, std::string_view value) {
    return ask(
        "PATCH", fmt::format("{}?{}", kMap, query),
        fmt::format(R"({{"kind":"ConfigMap","apiVersion":"v1","data":{{"k":"{}"}}}})", value),
        {{"Content-Type", "application/apply-patch+yaml"}});
  };
  EXPECT_EQ(apply("fieldManager=one", "1").status, 201);
  EXPECT_EQ(apply("fieldManager=one", "2").at("data.k"), "2");
  const TestAnswer refused = apply("fieldManager=two", "3");
  EXPECT_EQ(refused.status, 409) << refused.text;
  EXPECT_THAT(refused.at("message"), HasSubstr(R"(conflict with "one": .data.k)"));
  EXPECT_EQ(refused.at("details.causes[0].reason"), "FieldManagerConflict");
  EXPECT_EQ(apply("fieldManager=two&force=true", "3").at("data.k"), "3");
  EXPECT_EQ(apply("force=true", "3").status, 422) << "a manager must be named";
}

TEST_F(ApiServerTest, NamesTheManagersOfFields) {
  const TestAnswer made = ask("POST", kMaps, map("a"));
  EXPECT_EQ(made.at("metadata.managedFields[0].manager"), "test");
  EXPECT_EQ(made.at("metadata.managedFields[0].operation"), "Update");
  const TestAnswer patched =
      ask("PATCH", std::string(kMap) + "?fieldManager=other", R"({"data":{"x":"1"}})",
          {{"Content-Type", "application/merge-patch+json"}});
  EXPECT_THAT(patched.text, HasSubstr(R"("manager":"other")"));
  EXPECT_THAT(patched.text, HasSubstr(R"("manager":"test")"));
}

TEST_F(ApiServerTest, AnswersReviews) {
  const TestAnswer review =
      ask("POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
          R"({"kind":"SelfSubjectAccessReview","apiVersion":"authorization.k8s.io/v1","spec":)"
          R"({"resourceAttributes":{"verb":"get","resource":"pods"}}})");
  EXPECT_EQ(review.status, 201) << review.text;
  EXPECT_TRUE(find_in(review.body(), "status.allowed")->as_bool());
}

TEST_F(ApiServerTest, OpenApiVersion2IsThereForKubectl) {
  const http::Headers wanted{
      {"Accept", "application/com.github.proto-openapi.spec.v2@v1.0+protobuf"}};
  const TestAnswer first = ask("GET", "/openapi/v2", "", wanted);
  EXPECT_EQ(first.status, 200);
  EXPECT_EQ(first.headers.get("Content-Type"),
            "application/com.github.proto-openapi.spec.v2.v1.0+protobuf");
  EXPECT_TRUE(
      first.text.starts_with("\x0A\x03"
                             "2.0"));
  http::Headers known = wanted;
  known.set("If-None-Match", first.headers.get("ETag"));
  EXPECT_EQ(ask("GET", "/openapi/v2", "", known).status, 304);
  EXPECT_EQ(ask("GET", "/openapi/v2", "", {{"Accept", "text/html"}}).status, 406);
}

TEST_F(ApiServerTest, AnOpenApiDocumentIsKeptByItsHash) {
  const json::object index = ask("GET", "/openapi/v3").body();
  const std::string address(
      index.at("paths").at("apis/apps/v1").at("serverRelativeURL").as_string());
  const TestAnswer first = ask("GET", address);
  EXPECT_EQ(first.headers.get("Cache-Control"), "public, immutable");
  EXPECT_THAT(first.headers.get("Expires"), ::testing::EndsWith(" GMT"));
  const http::Headers known = {{"If-None-Match", first.headers.get("ETag")}};
  EXPECT_EQ(ask("GET", address, "", known).status, 304);
}

TEST_F(ApiServerTest, BodiesThatAreNotTheKindAreRefusedInTheWordsOfGo) {
  const std::pair<const char*, const char*> rows[] = {
      {"kind: ConfigMap",
       "the object provided is unrecognized (must be of type ConfigMap): couldn't get "
       "version/kind; json parse error: invalid character 'k' looking for beginning of value "
       "(6b696e643a20436f6e6669674d6170)"},
      {"{",
       "the object provided is unrecognized (must be of type ConfigMap): couldn't get "
       "version/kind; json parse error: unexpected end of JSON input ({)"},
      {R"({"kind":"Secret","apiVersion":"v1"})",
       R"(Secret in version "v1" cannot be handled as a ConfigMap: converting (v1.Secret) to )"
       "(core.ConfigMap): unknown conversion"},
      {R"({"kind":"ConfigMap","apiVersion":"apps/v1"})",
       R"(ConfigMap in version "v1" cannot be handled as a ConfigMap: no kind "ConfigMap" is )"
       R"(registered for version "apps/v1" in scheme "pkg/runtime/scheme.go:111")"},
  };
  for (const auto& [body, message] : rows) {
    const TestAnswer refused = ask("POST", kMaps, body);
    EXPECT_EQ(refused.status, 400) << body;
    EXPECT_EQ(refused.at("message"), message);
  }
}

TEST_F(ApiServerTest, PatchesThatLeaveAnotherKindAreInvalid) {
  ask("POST", kMaps, map("a"));
  const auto patch = [this](std::string_view type, std::string body) {
    return ask("PATCH", kMap, std::move(body),
               {{"Content-Type", fmt::format("application/{}", type)}});
  };
  const TestAnswer strategic =
      patch("strategic-merge-patch+json", R"({"metadata":{"labels":"invalid"}})");
  EXPECT_EQ(strategic.status, 422);
  EXPECT_EQ(strategic.at("message"),
            R"( "" is invalid: patch: Invalid value: "map[metadata:map[labels:invalid]]": )"
            "cannot restore map from string");
  const TestAnswer merge = patch("merge-patch+json", R"({"data":3})");
  EXPECT_EQ(merge.status, 422);
  EXPECT_THAT(merge.at("message"), HasSubstr("json: cannot unmarshal number into Go struct field"));
  EXPECT_EQ(patch("merge-patch+json", "x").at("message"),
            "error decoding patch: invalid character 'x' looking for beginning of value");
}

TEST_F(ApiServerTest, WhoMayPatchMayNotCreateByIt) {
  const std::string rbac = "/apis/rbac.authorization.k8s.io/v1/";
  ask("POST", rbac + "clusterroles",
      R"({"metadata":{"name":"p"},"rules":[{"apiGroups":[""],"resources":["configmaps"],)"
      R"("verbs":["patch"]}]})");
  ask("POST", rbac + "clusterrolebindings",
      R"({"metadata":{"name":"p"},"roleRef":{"apiGroup":"rbac.authorization.k8s.io",)"
      R"("kind":"ClusterRole","name":"p"},"subjects":[{"kind":"User","name":"bob"}]})");
  const http::Headers bob{{"Authorization", fmt::format("Bearer {}", kBobToken)},
                          {"Content-Type", "application/apply-patch+yaml"}};
  const std::string target = std::string(kMap) + "?fieldManager=bob";
  const TestAnswer refused = ask("PATCH", target, map("a"), bob);
  EXPECT_EQ(refused.status, 403) << refused.text;
  EXPECT_THAT(refused.at("message"), HasSubstr(R"(User "bob" cannot create resource)"));
  ask("POST", kMaps, R"({"metadata":{"name":"a"}})");
  EXPECT_EQ(ask("PATCH", target, map("a"), bob).status, 200);
}

TEST_F(ApiServerTest, PodsRunAsTheDefaultAccount) {
  const TestAnswer made = ask("POST", "/api/v1/namespaces/default/pods",
                              R"({"metadata":{"name":"p"},"spec":{"containers":[)"
                              R"({"name":"c","image":"i"}]}})");
  EXPECT_EQ(made.at("spec.serviceAccountName"), "default") << made.text;
}

}  // namespace dynamod::apiserver
