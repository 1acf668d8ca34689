// Finding the Secret, and edits of a Secret and of a file that meet conflicts and faults.
#include "ui/keys/keys_store.h"

#include <filesystem>

#include <gmock/gmock.h>
#include <unistd.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "base/text/hash.h"
#include "kube/runtime/runtime_fixture.h"
#include "ui/keys/keys_secret.h"

namespace dynamod::keys {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class KeysStoreTest : public runtime::RuntimeTest {
 protected:
  // Appends "+". `meanwhile` runs once, between the read and the write.
  Result<EditedKeys> append(KeysStore& store, std::function<void()> meanwhile = {}) {
    const KeysEdit edit = [&](std::string_view text) {
      if (meanwhile) std::exchange(meanwhile, nullptr)();
      return EditedKeys{std::string(text) + "+"};
    };
    return loop.await(edit_keys(informer_services().context(), &store, edit));
  }

  void put(const json::object& data) {
    api.put({{"apiVersion", "v1"},
             {"kind", "Secret"},
             {"metadata", {{"namespace", "ns"}, {"name", "s"}}},
             {"data", data}});
  }

  json::value stored() { return api.find("secrets", "ns", "s").value().at("data"); }

  std::unique_ptr<KeysStore> secret = make_secret_store(peer.client, {"ns", "s"});
};

TEST_F(KeysStoreTest, KeepsWhatAnotherWriterCreatedOrChanged) {
  ASSERT_TRUE(append(*secret, [this] { put({{"other", "eA=="}}); }));
  ASSERT_TRUE(append(*secret, [this] { put({{"keys", encode_base64("+k")}}); }));
  EXPECT_EQ(stored(), (json::object{{"other", "eA=="}, {"keys", encode_base64("+k+")}}));
}

TEST_F(KeysStoreTest, ReadsAgainIfTheAnswerToAWriteIsLost) {
  ASSERT_TRUE(append(*secret));
  api.add_fault(
      {.verb = "patch", .status = 504, .when = testing::ScriptedFault::When::kAfterEffect});
  EXPECT_TRUE(append(*secret));
  api.add_fault({.verb = "patch", .status = 504});
  EXPECT_THAT(append(*secret).error().message, HasSubstr("may have been made"));
  api.add_fault({.verb = "patch", .status = 403});
  EXPECT_THAT(append(*secret).error().message, HasSubstr("permission to patch the Secret ns/s"));
  api.add_fault({.verb = "patch", .times = 1000, .status = 409});
  EXPECT_FALSE(append(*secret));
  EXPECT_EQ(stored().at("keys").as_string(), encode_base64("++"));
}

TEST_F(KeysStoreTest, AFileKeepsItsModeItsLinksAndAConcurrentChange) {
  namespace fs = std::filesystem;
  const fs::path directory = fs::temp_directory_path() / ("keys-" + std::to_string(::getpid()));
  fs::create_directory(directory);
  const std::string path = directory / "keys";
  const auto files = make_real_files();
  EXPECT_TRUE(append(*make_file_store(*files, path)));
  EXPECT_EQ(fs::status(path).permissions(), fs::perms(0600));
  fs::create_symlink("keys", directory / "link");
  const auto link = make_file_store(*files, directory / "link");
  EXPECT_TRUE(append(*link, [&] { EXPECT_TRUE(files->write(path, "k", 0640)); }));
  EXPECT_EQ(files->read(path), "k+");
  EXPECT_EQ(fs::status(path).permissions(), fs::perms(0640));
  EXPECT_TRUE(files->write(path, std::string(gateway::kKeysFileBytesMax, 'k')));
  EXPECT_THAT(append(*link).error().message, HasSubstr("8 MiB"));
  fs::remove_all(directory);
}

TEST(PlanSecretChange, MindsTheLimitsAndKubectlsCopy) {
  const auto plan = [](const char* secret, std::size_t size) {
    return plan_secret_change(decode_yaml(secret).value().as_object(), std::string(size, 'k'));
  };
  EXPECT_THAT(plan("immutable: true", 1).error().message, HasSubstr("immutable"));
  EXPECT_TRUE(plan("data: {keys: eA==}", 1 << 20));
  EXPECT_THAT(plan("data: {other: eA==}", 1 << 20).error().message, HasSubstr("1 MiB"));
  const SecretChange change = plan(R"(metadata: {annotations: {
    kubectl.kubernetes.io/last-applied-configuration: '{"stringData":{"a":"b","keys":"old"}}'}})",
                                   1)
                                  .value();
  EXPECT_EQ(object_at(change.patch, "metadata.annotations").begin()->value(),
            "{\"stringData\":{\"a\":\"b\"}}\n");
  EXPECT_THAT(change.warnings, ElementsAre(HasSubstr("kubectl apply")));
}

TEST(OnlySecret, IsTheOneThatAllGatewaysUse) {
  const auto choose = [](const std::string& graph_secret, const std::string& chart_secret) {
    const auto graphs = decode_yaml(R"(
- metadata: {name: no-gateway, annotations: {dynamod.dev/gateway-api-keys-secret: x}}
- metadata:
    name: g
    annotations:
      dynamod.dev/gateway: "true"
      dynamod.dev/gateway-api-keys-secret: )" +
                                    graph_secret);
    const auto deployments = decode_yaml(R"(
- metadata: {name: chart}
  spec:
    template:
      metadata: {labels: {nvidia.com/dynamo-component-type: gateway}}
      spec:
        volumes:
        - {name: tls, secret: {secretName: x}}
        - name: api-keys
          secret:
            secretName: )" + chart_secret);
    const auto secret = only_secret(
        gateway_secrets(graphs.value().as_array(), deployments.value().as_array()), "ns", {});
    return secret ? *secret : secret.error().message;
  };
  EXPECT_EQ(choose("a", ""), "a");
  EXPECT_EQ(choose("", "a"), "a");
  EXPECT_EQ(choose("a", "a"), "a");
  EXPECT_THAT(choose("a", "b"), AllOf(HasSubstr("--secret a   for graph g"),
                                      HasSubstr("--secret b   for Deployment chart")));
  EXPECT_THAT(choose("", ""), AllOf(HasSubstr("annotate dynamographdeployment g "),
                                    HasSubstr("gateway.apiKeysSecret=api-keys")));
}

}  // namespace
}  // namespace dynamod::keys
