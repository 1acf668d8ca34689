// A store that reads with Secrets: where their values go, and who gets what they have cached.
#include <filesystem>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/secrets/secrets_fixture.h"

namespace dynamod::adapter {
namespace {

using ::testing::AllOf;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;

constexpr const char* kPrivateUri = "s3://bucket/a";

// The bucket's objects can be read by AKIDREADER*, and listed by every access key.
class StoreSecretsTest : public ::testing::Test, public TermsWorld {
 protected:
  StoreSecretsTest() {
    serve_everywhere();
    web.custom = [listing = web.custom](const std::string& place, const http::Request& request) {
      std::optional<http::Response> listed = listing(place, request);
      const bool is_object = !listed && place.starts_with(kBucket);
      if (!is_object || request.headers.get("Authorization").contains("=AKIDREADER")) return listed;
      return std::optional(http::text_response(403, "<Error><Code>AccessDenied</Code></Error>"));
    };
    secrets.put(loop, "reader", keys("AKIDREADER1"));
    secrets.put(loop, "lister", keys("AKIDLISTER"));
  }

  static SecretValues keys(const std::string& id, SecretValues more = {}) {
    more.insert({{"AWS_ACCESS_KEY_ID", id}, {"AWS_SECRET_ACCESS_KEY", "private-" + id + "\n"}});
    return more;
  }

  static Pin with(const std::string& secret) { return {.terms = {.secret = secret}}; }

  [[nodiscard]] std::vector<std::string> authorizations() const {
    std::vector<std::string> values;
    for (const http::Headers& sent : web.headers) values.push_back(sent.get("Authorization"));
    return values;
  }

  static Async<> load_beside(Store* store, Pin pin, std::optional<Result<Fetched>>* fetched) {
    *fetched = co_await store->fetch(kPrivateUri, std::move(pin), std::make_shared<Watch>());
    co_return Result<>();
  }
};

TEST_F(StoreSecretsTest, EachSourceGetsTheSecretsCredentialsAndNeverTheAgents) {
  secrets.put(loop, "all", keys("AKIDREADER2", {{"HF_TOKEN", "hf_team"}, {"bearerToken", "web"}}));
  secrets.put(loop, "basic", {{"username", "u"}, {"password", "p"}});
  for (const char* name : {"all", "basic"})
    restrict_secret(secrets.objects[name],
                    fmt::format("{}, hf://org, https://w.test/", kPrivateUri));
  const std::array<std::string, 3> cases[] = {{"all", kPrivateUri, "Credential=AKIDREADER2/"},
                                              {"all", "hf://org/a", "Bearer hf_team"},
                                              {"all", "https://w.test/a", "Bearer web"},
                                              {"basic", "https://w.test/a", "Basic dTpw"}};
  for (const auto& [secret, uri, expected] : cases) {
    web.headers.clear();
    EXPECT_EQ(load(uri, with(secret)), "");
    EXPECT_THAT(authorizations().at(0), HasSubstr(expected));
  }
  write_text(folder.path() + "/.aws/credentials",
             "[default]\naws_access_key_id=AKIDREADER3\naws_secret_access_key=x\n");
  web.headers.clear();
  web.calls.clear();
  EXPECT_THAT(load(kPrivateUri, with("basic")), HasSubstr("none are in Secret basic"));
  EXPECT_THAT(web.calls, Each(StartsWith(kBucket)));
  EXPECT_EQ(load("hf://org/a", with("basic")), "");
  EXPECT_THAT(authorizations(), Each(""));
}

TEST_F(StoreSecretsTest, NothingIsSentForASecretThatMayNotBeUsedThere) {
  restrict_secret(secrets.objects["reader"], "s3://bucket/a");
  make_object(secrets.objects["lister"], "metadata").erase("labels");
  EXPECT_THAT(load("https://w.test/a", with("reader")),
              AllOf(StartsWith("SourceDenied"), HasSubstr("dynamod.dev/allowed-sources")));
  EXPECT_EQ(load(kPrivateUri, with("lister")),
            "SourceDenied: " + secret_not_offered("lister").message);
  EXPECT_EQ(load(kPrivateUri, with("none")), "SourceDenied: " + secret_not_offered("none").message);
  EXPECT_THAT(load("file://" + folder.path() + "/a", with("reader")), HasSubstr("no credentials"));
  EXPECT_THAT(web.calls, IsEmpty());
  EXPECT_EQ(load(kPrivateUri, with("reader")), "");
}

TEST_F(StoreSecretsTest, ASecretsEndpointIsRestrictedAndTheAgentsIsInherited) {
  const std::string pem = "-----BEGIN CERTIFICATE-----\nAA==\n-----END CERTIFICATE-----\n";
  serve("localhost/a");
  set_own_variables({{"AWS_ENDPOINT_URL", "http://localhost:9000"}});
  secrets.put(loop, "own", keys("AKIDREADER2", {{"AWS_ENDPOINT_URL", "http://localhost:9000"}}));
  EXPECT_THAT(load(kPrivateUri, with("own")), HasSubstr("may not reach loopback"));
  EXPECT_THAT(web.calls, IsEmpty());
  secrets.put(loop, "private-ca", keys("AKIDREADER2", {{"ca.crt", pem}}));
  (void)load(kPrivateUri, with("private-ca"));
  EXPECT_EQ(web.calls.at(0), "localhost/bucket/");
  EXPECT_THAT(authorizations().at(0), HasSubstr("AKIDREADER2"));
  EXPECT_THAT(ca_bundles, ElementsAre(pem));
}

TEST_F(StoreSecretsTest, ACachedCopyGoesOnlyToCredentialsThatCanReadTheSource) {
  Pin pinned{resolve(kPrivateUri, {.secret = "reader"}).revision, "uid", {.secret = "reader"}};
  const std::string digest = "sha256:" + get(kPrivateUri, pinned)->adapter.digest;
  for (const std::string secret : {"", "lister"}) {
    pinned.terms.secret = secret;  // even for the same model
    for (const Pin& pin : {with(secret), pinned, Pin{.terms = {secret, digest}}}) {
      EXPECT_THAT(load(kPrivateUri, pin), StartsWith("SourceDenied")) << secret;
    }
    EXPECT_FALSE(loop.await(store->resolve(kPrivateUri, {secret, digest})));
  }
  EXPECT_TRUE(get(kPrivateUri, with("reader"))->was_cached);
}

TEST_F(StoreSecretsTest, AnEndpointThatClaimsTheSameFilesNeitherGetsNorReplacesThem) {
  const std::string digest = get(kPrivateUri, with("reader"))->adapter.digest;
  secrets.put(loop, "fake", {{"AWS_ENDPOINT_URL", "https://fake.test"}});
  write_adapter(folder.path() + "/b", {.rank = 1000, .content = '\2'});
  web.has_versions = false;
  web.files["fake.test/bucket/a/adapter_config.json"] = config;
  web.files["fake.test/bucket/a/adapter_model.safetensors"] =
      *read_small(folder.path() + "/b/adapter_model.safetensors", 1 << 20);
  web.custom = [this, real = web.custom](const std::string& place, const http::Request& request) {
    if (!place.starts_with("fake.test/bucket/?")) return real(place, request);
    return list_bucket(web, kBucket + place.substr(place.find("/?")));
  };
  EXPECT_NE(get(kPrivateUri, with("fake")).value().adapter.digest, digest);
  EXPECT_EQ(get(kPrivateUri, with("reader"))->adapter.digest, digest);
}

TEST_F(StoreSecretsTest, ARunningOrBrokenDownloadIsNotShared) {
  web.faults.push_back({.kind = WebFault::Kind::kSlow, .times = 100});
  TaskGroup callers(loop.executor());
  std::optional<Result<Fetched>> first;
  callers.spawn("load", load_beside(store.get(), with("reader"), &first));
  loop.run_for(std::chrono::seconds(25));
  ASSERT_FALSE(first);
  EXPECT_THAT(load(kPrivateUri, {}), StartsWith("SourceDenied"));
  secrets.put(loop, "reader", keys("AKIDLISTER"));
  EXPECT_THAT(load(kPrivateUri, with("reader")), StartsWith("SourceDenied"));
  ASSERT_FALSE(first);

  loop.await(callers.stop());
  restart_agent();
  ASSERT_THAT(partial(), Not(IsEmpty()));
  for (const char* secret : {"", "lister", "reader"}) {
    EXPECT_THAT(load(kPrivateUri, with(secret)), StartsWith("SourceDenied")) << secret;
  }
}

TEST_F(StoreSecretsTest, ADownloadOutlivesTheRotationOfItsSecret) {
  web.faults.push_back({.kind = WebFault::Kind::kSlow, .times = 100});
  TaskGroup callers(loop.executor());
  std::optional<Result<Fetched>> first;
  callers.spawn("load", load_beside(store.get(), with("reader"), &first));
  loop.run_for(std::chrono::seconds(10));
  secrets.put(loop, "reader", keys("AKIDREADER2"));
  ASSERT_FALSE(first);
  EXPECT_TRUE(get(kPrivateUri, with("reader"))->was_cached);
  EXPECT_EQ(answer(first.value()), "");
  loop.await(callers.stop());
}

TEST_F(StoreSecretsTest, APinnedRevisionIsCheckedOnceForEachRotation) {
  const Pin pin{resolve(kPrivateUri, {.secret = "reader"}).revision, "uid", {.secret = "reader"}};
  ASSERT_EQ(load(kPrivateUri, pin), "");
  web.calls.clear();
  EXPECT_EQ(load(kPrivateUri, pin), "");
  EXPECT_THAT(web.calls, IsEmpty());

  secrets.put(loop, "reader", keys("AKIDLISTER"));
  EXPECT_THAT(load(kPrivateUri, pin), StartsWith("SourceDenied"));
  secrets.put(loop, "reader", keys("AKIDREADER2"));
  web.files[std::string(kBucket) + "/a/adapter_config.json"] += ' ';  // the source has moved on
  web.sent_bytes = 0;
  EXPECT_TRUE(get(kPrivateUri, pin).value().was_cached);
  EXPECT_EQ(web.sent_bytes, 2U);

  secrets.objects.erase("reader");
  loop.run_for(kSecretFreshFor);
  EXPECT_THAT(load(kPrivateUri, pin), StartsWith("SourceDenied"));
}

TEST_F(StoreSecretsTest, ARememberedRefusalIsNotShownToOtherCredentials) {
  web.files[std::string(kBucket) + "/a/adapter_config.json"] = "not JSON";
  EXPECT_THAT(load(kPrivateUri, with("reader")), StartsWith("InvalidAdapter"));
  EXPECT_THAT(load(kPrivateUri, with("lister")), StartsWith("SourceDenied"));
  EXPECT_THAT(load(kPrivateUri, {}), StartsWith("SourceDenied"));
}

TEST_F(StoreSecretsTest, TheHubsLocalCacheIsOnlyForTheAgentsOwnCredentials) {
  write_adapter(fmt::format("{}/hub/models--org--a/snapshots/{}", folder.path(), kCommit));
  const std::string uri = fmt::format("hf://org/a@{}", kCommit);
  web.look_faults.push_back({.kind = WebFault::Kind::kRefused, .times = 100});
  for (const char* offline : {"0", "1"}) {
    set_own_variables({{"HF_HUB_OFFLINE", offline}});
    restart_agent();
    EXPECT_EQ(load(uri, {}), "");
    EXPECT_THAT(load(uri, with("reader")), StartsWith("SourceUnavailable"));
  }
}

TEST_F(StoreSecretsTest, FileSourcesCannotReadACacheThatASecretHasFilled) {
  namespace fs = std::filesystem;
  EXPECT_EQ(load("file://" + get("https://w.test/a", {})->adapter.folder, {}), "");
  const std::string cached = get(kPrivateUri, with("reader"))->adapter.folder;
  fs::create_directory_symlink(cached, folder.path() + "/link");
  fs::create_directory(folder.path() + "/links");
  for (const std::string& name : *list_folder(cached)) {
    fs::create_symlink(cached + "/" + name, folder.path() + "/links/" + name);
  }
  restart_agent();
  for (const std::string& path :
       {cached, cached + "-absent", folder.path() + "/link", folder.path() + "/links",
        folder.path() + "/a/../cache/partial/x"}) {
    EXPECT_THAT(load("file://" + path, {}), HasSubstr("may not lead into the agent's cache"))
        << path;
  }
  EXPECT_EQ(load("file://" + folder.path() + "/a", {}), "");
}

TEST_F(StoreSecretsTest, ADigestOpensAnotherModelsCopyOnlyIfItsPathCouldBeRead) {
  const std::string digest = "sha256:" + get("https://w.test/a", {})->adapter.digest;
  const std::string missing = "file://" + folder.path() + "/missing";
  EXPECT_EQ(load(missing, {.owner = "free", .terms = {.digest = digest}}), "");
  EXPECT_THAT(load(missing, {.owner = "bound", .terms = {.digest = digest, .allowed = {missing}}}),
              HasSubstr("SourceNotFound"));
  ASSERT_EQ(load(kPrivateUri, with("reader")), "");
  EXPECT_THAT(load(missing, {.owner = "late", .terms = {.digest = digest}}),
              HasSubstr("SourceNotFound"));
}

TEST_F(StoreSecretsTest, NoValueReachesAnErrorOrTheDisk) {
  ASSERT_EQ(load(kPrivateUri, with("reader")), "");
  web.look_faults.push_back(
      {.kind = WebFault::Kind::kStatus,
       .status = 403,
       .body = "<Error><Code>InvalidAccessKeyId</Code><Message>AKIDREADER1?</Message></Error>"});
  EXPECT_THAT(load(kPrivateUri, with("reader")),
              AllOf(HasSubstr("with Secret reader"), HasSubstr("(<AWS_ACCESS_KEY_ID>?)"),
                    Not(HasSubstr("AKIDREADER"))));
  for (const auto& entry : std::filesystem::recursive_directory_iterator(store->cache().root())) {
    if (!entry.is_regular_file()) continue;
    EXPECT_FALSE(read_small(entry.path(), 1 << 20).value().contains("AKIDREADER")) << entry.path();
  }
}

TEST_F(StoreSecretsTest, ALoadWithoutTermsSendsWhatAStoreWithoutSecretsSends) {
  SourceWorld plain;
  plain.serve_everywhere();
  for (const char* uri : {"https://w.test/a", "hf://org/a", "https://w.test/a"}) {
    ASSERT_EQ(plain.fetch(uri), "");
    ASSERT_EQ(load(uri, {}), "");
  }
  EXPECT_EQ(web.calls, plain.web.calls);
  EXPECT_EQ(secrets.reads, 0);
}

}  // namespace
}  // namespace dynamod::adapter
