// What writes may leave behind, and when they are answered.
#include "base/task_group.h"
#include "local/apiserver/api_server_fixture.h"
#include "local/apiserver/body.h"

namespace dynamod::apiserver {

namespace {

using ::testing::HasSubstr;

constexpr const char* kMaps = "/api/v1/namespaces/default/configmaps";
constexpr const char* kMap = "/api/v1/namespaces/default/configmaps/a";
constexpr const char* kThings = "/apis/example.dev/v1/things";
constexpr const char* kThing = "/apis/example.dev/v1/things/a";
constexpr const char* kDefinition = R"({
  "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
  "metadata": {"name": "things.example.dev"},
  "spec": {"group": "example.dev", "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"},
    "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema":
      {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}]}})";

std::string map(std::string_view name, std::string_view value = "1") {
  return fmt::format(
      R"({{"kind":"ConfigMap","apiVersion":"v1","metadata":{{"name":"{}"}},"data":{{"k":"{}"}}}})",
      name, value);
}

// With a finalizer, and anything as its spec.
std::string thing(std::string_view name, std::string_view spec) {
  return fmt::format(R"({{"apiVersion":"example.dev/v1","kind":"Thing","metadata":{{"name":"{}",)"
                     R"("finalizers":["example.dev/f"]}},"spec":{}}})",
                     name, spec);
}

// That many objects, each in the other.
std::string nested(std::size_t depth) {
  std::string text;
  for (std::size_t i = 1; i < depth; ++i) text += R"({"x":)";
  return text + "{}" + std::string(depth - 1, '}');
}

}  // namespace

class WriterTest : public ApiServerTest {
 protected:
  WriterTest() {
    const TestAnswer made = ask("POST", kDefinitions, kDefinition);
    EXPECT_EQ(made.status, 201) << made.text;
    settle();
  }

  ~WriterTest() override { loop_.await(tasks_.stop()); }

  // The status of an answer that comes later; 0 until then.
  std::shared_ptr<int> begin(std::string method, std::string target, std::string body) {
    auto status = std::make_shared<int>(0);
    tasks_.spawn(
        "request",
        follow(server_->handle(make_request(std::move(method), std::move(target), std::move(body))),
               status));
    return status;
  }

  TestAnswer merge(std::string target, std::string patch) {
    return ask("PATCH", std::move(target), std::move(patch),
               {{"Content-Type", "application/merge-patch+json"}});
  }

 private:
  static constexpr const char* kDefinitions =
      "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

  static Async<> follow(Async<http::Response> handling, std::shared_ptr<int> status) {
    CO_TRY(const http::Response response, co_await std::move(handling));
    *status = response.status;
    co_return Result<>();
  }

  TaskGroup tasks_{loop_.executor()};
};

TEST_F(WriterTest, TellsOnlyOfWhatIsDurable) {
  ask("POST", kMaps, map("a"));
  const std::string accounts = "/api/v1/namespaces/default/serviceaccounts";

  struct Asked {
    const char* method;
    std::string target;
    std::string body;
    int status;
  };

  const struct {
    Asked write;
    Asked meanwhile;  // while the disk has not answered
  } rows[] = {
      {{"PUT", kMap, map("a", "2"), 200}, {"PUT", kMap, map("a", "2"), 200}},
      {{"POST", kMaps, map("b"), 201}, {"POST", kMaps, map("b"), 409}},
      {{"DELETE", kMap, "", 200}, {"DELETE", kMap, "", 404}},
      {{"POST", accounts, R"({"metadata":{"name":"x"}})", 201},
       {"POST", accounts + "/x/token", R"({"spec":{}})", 404}},
  };

  disk_->latency = std::chrono::seconds(1);
  for (const auto& [write, meanwhile] : rows) {
    for (const bool full : {true, false}) {
      SCOPED_TRACE(fmt::format("{} {}, full: {}", write.method, write.target, full));
      disk_->full = full;
      const auto first = begin(write.method, write.target, write.body);
      const auto is_decided = [&] { return store_->next_revision() > store_->revision() + 1; };
      ASSERT_TRUE(loop_.run_until(is_decided));
      const auto second = begin(meanwhile.method, meanwhile.target, meanwhile.body);
      loop_.settle();
      EXPECT_EQ(*second, 0);
      ASSERT_TRUE(loop_.run_until([&] { return *first != 0 && *second != 0; }));
      EXPECT_EQ(*first, full ? 507 : write.status);
      EXPECT_EQ(*second, full ? 507 : meanwhile.status);
    }
  }
}

TEST_F(WriterTest, KeepsNothingThatIsTooDeepToBeReadAgain) {
  EXPECT_EQ(ask("POST", kThings, thing("deep", nested(kJsonDepthMax - 20))).status, 201);
  // The object itself could be read, but not the names of its fields in managedFields.
  const TestAnswer refused = ask("POST", kThings, thing("deeper", nested(kJsonDepthMax - 2)));
  EXPECT_EQ(refused.status, 422) << refused.text;
  EXPECT_THAT(refused.at("message"), HasSubstr("levels deep"));
  for (const char* form : {"Table", "PartialObjectMetadataList"}) {
    const std::string accepted = fmt::format("application/json;as={};v=v1;g=meta.k8s.io", form);
    EXPECT_EQ(ask("GET", kThings, "", {{"Accept", accepted}}).status, 200) << form;
  }
}

TEST_F(WriterTest, KeepsNothingThatIsNotUtf8) {
  const TestAnswer named = ask("POST", std::string(kMaps) + "?fieldManager=a%FF", map("a"));
  EXPECT_EQ(named.at("metadata.managedFields[0].manager"), "a\xEF\xBF\xBD");
  const std::string most(127, 'a');  // of 128 bytes
  const TestAnswer sent = ask("POST", kMaps, map("b"), {{"User-Agent", most + "\xC3\xA4/1.0"}});
  EXPECT_EQ(sent.at("metadata.managedFields[0].manager"), most);
  const TestAnswer role =
      ask("PUT", "/apis/rbac.authorization.k8s.io/v1/clusterroles/%FF",
          R"({"kind":"ClusterRole","apiVersion":"rbac.authorization.k8s.io/v1"})");
  EXPECT_EQ(role.status, 422) << role.text;
  EXPECT_THAT(role.at("message"), HasSubstr("not UTF-8"));
}

TEST_F(WriterTest, ObjectsHaveALimitAndCanBeDeletedThere) {
  ask("POST", kThings, thing("a", "{}"));
  const auto pad = [this](std::string_view field, std::size_t bytes) {
    return merge(kThing,
                 fmt::format(R"({{"spec":{{"{}":"{}"}}}})", field, std::string(bytes, 'x')));
  };
  const auto size = [this] { return store_->find("things.example.dev", {"", "a"})->bytes.size(); };
  EXPECT_EQ(pad("a", kBodySizeMax / 2).status, 200);
  EXPECT_EQ(pad("b", kBodySizeMax / 4).status, 200);
  const std::size_t room = kBodySizeMax - size();
  const TestAnswer refused = pad("b", kBodySizeMax / 4 + room + 1);
  EXPECT_EQ(refused.status, 413) << refused.text.substr(0, 1000);
  EXPECT_EQ(refused.at("reason"), "RequestEntityTooLarge");
  EXPECT_EQ(pad("b", kBodySizeMax / 4 + room).status, 200);
  EXPECT_EQ(size(), kBodySizeMax);

  EXPECT_EQ(ask("DELETE", kThing).status, 200);
  EXPECT_EQ(merge(kThing, R"({"metadata":{"finalizers":null}})").status, 200);
  EXPECT_EQ(ask("GET", kThing).status, 404);
}

}  // namespace dynamod::apiserver
