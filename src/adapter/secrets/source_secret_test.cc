// Which Secrets and keys are used, and how long a value lasts.
#include "adapter/secrets/source_secret.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/secrets/secrets_fixture.h"

namespace dynamod::adapter {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::Pair;

SourceSecret secret_with(const SecretValues& values) {
  return read_source_secret("s", secret_object("s", values)).value();
}

TEST(SourceSecret, UsesOnlyListedKeysAndForgivesLineEnds) {
  const SourceSecret secret = secret_with({{"HF_TOKEN", "token\r\n"},
                                           {"credentials.json", "{\n}\n"},
                                           {"AWS_REGION", "\n"},
                                           {"AWS_WEB_IDENTITY_TOKEN_FILE", "/token"},
                                           {"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://c.test"},
                                           {"AWS_CONFIG_FILE", "/config"},
                                           {"HF_TOKEN_PATH", "/token"}});
  EXPECT_THAT(secret.env.all(),
              ElementsAre(Pair("HF_TOKEN", "token"), Pair("credentials.json", "{\n}")));
}

TEST(SourceSecret, RefusesWhatCannotBeUsedWithoutQuotingIt) {
  const std::pair<SecretValues, std::string> cases[] = {
      {{{"HF_TOKEN", "value\nX-Header: 1"}}, "control character in HF_TOKEN"},
      {{{"AWS_CA_BUNDLE", "/value.pem"}}, "no certificate in AWS_CA_BUNDLE"},
      {{{"other", "value"}}, "has no supported key"}};
  for (const auto& [values, expected] : cases) {
    const Error error = read_source_secret("s", secret_object("s", values)).error();
    EXPECT_EQ(error.kind, Error::Kind::kForbidden);
    EXPECT_THAT(error.message, AllOf(HasSubstr(expected), Not(HasSubstr("value"))));
  }
}

TEST(SourceSecret, WithoutTheLabelLooksLikeOneThatDoesNotExist) {
  json::object object = secret_object("s", {{"HF_TOKEN", "a\nb"}});
  for (const char* label : {"false", "True", ""}) {
    make_object(make_object(object, "metadata"), "labels")[kSecretLabel] = label;
    EXPECT_EQ(read_source_secret("s", object).error(), secret_not_offered("s"));
  }
}

TEST(SourceSecret, CoversOnlyItsPrefixesAndFailsClosedOnABadList) {
  json::object object = secret_object("s", {{"HF_TOKEN", "t"}});
  restrict_secret(object, " s3://b/team,\nhf://org/ \n");
  const SourceSecret secret = read_source_secret("s", object).value();
  EXPECT_TRUE(secret.check_covers("s3://b/team/a"));
  EXPECT_TRUE(secret.check_covers("hf://org/a"));
  EXPECT_FALSE(secret.check_covers("s3://b/team-2/a"));
  for (const char* list : {"", " , ", "s3://b/team, bucket"}) {
    restrict_secret(object, list);
    EXPECT_THAT(read_source_secret("s", object).error().message, HasSubstr("invalid annotation"));
  }
}

TEST(SourceSecret, ATokenOrAPasswordGoesOnlyToTheServersThatItNames) {
  for (const char* key : {"bearerToken", "username", "password"}) {
    json::object object = secret_object("s", {{key, "v"}, {"HF_TOKEN", "t"}});
    const SourceSecret unbound = read_source_secret("s", object).value();
    for (const char* uri : {"http://a.test/x", "https://a.test/x", "HTTPS://a.test/x"})
      EXPECT_THAT(unbound.check_covers(uri).error().message, HasSubstr("allowed-sources")) << uri;
    EXPECT_TRUE(unbound.check_covers("hf://org/a"));
    restrict_secret(object, "https://a.test/");
    EXPECT_TRUE(read_source_secret("s", object)->check_covers("https://a.test/x"));
  }
  EXPECT_TRUE(secret_with({{"HF_TOKEN", "t"}}).check_covers("https://a.test/x"));
}

TEST(SourceSecret, ItsScopeSurvivesARotationButNotAnotherEndpointOrObject) {
  const SourceSecret first = secret_with({{"HF_TOKEN", "1"}});
  EXPECT_EQ(secret_with({{"HF_TOKEN", "2"}}).scope, first.scope);
  EXPECT_NE(secret_with({{"HF_TOKEN", "2"}}).version, first.version);
  EXPECT_NE(secret_with({{"HF_TOKEN", "1"}, {"HF_ENDPOINT", "https://h.test"}}).scope, first.scope);
  EXPECT_NE(read_source_secret("s", secret_object("again", {{"HF_TOKEN", "1"}}))->scope,
            first.scope);
}

TEST(SourceSecret, RedactsItsValuesButIsNoOracleForGuesses) {
  const SourceSecret secret =
      secret_with({{"password", "hunter22"}, {"HF_ENDPOINT", "https://mirror.test:8443/hub"}});
  EXPECT_EQ(secret.redact("hunter22 at https://mirror.test:8443: no mirror.test", "hf://o/a"),
            "<password> at <HF_ENDPOINT>: no <HF_ENDPOINT>");
  EXPECT_EQ(secret.redact("hf://o/hunter22: none", "hf://o/hunter22"), "hf://o/hunter22: none");
}

TEST(SourceSecret, ARefusalShowsTheCommandsThatGrantAccess) {
  EXPECT_EQ(secret_not_granted("team", "s3",
                               R"(secrets "s3" is forbidden: User "system:serviceaccount:team:w" )"
                               "cannot get resource")
                .message,
            "the agent may not read the Secret; run: kubectl -n team create role read-s3 "
            "--verb=get --resource=secrets --resource-name=s3; kubectl -n team create rolebinding "
            "read-s3-w --role=read-s3 --serviceaccount=team:w");
  EXPECT_THAT(secret_not_granted("team", "s3", "User \"system:serviceaccount:a:$b\"").message,
              HasSubstr("--serviceaccount=team:SERVICEACCOUNT"));
}

class SecretCacheTest : public ::testing::Test {
 protected:
  SecretCacheTest() { secrets.put(loop, "s", {{"HF_TOKEN", "1"}}); }

  // The token, or the error's kind.
  std::string token(const std::string& name = "s") {
    const Result<SecretPtr> secret = loop.await(cache.get(name));
    return secret ? (*secret)->env.get("HF_TOKEN") : std::string(to_string(secret.error().kind));
  }

  static Async<> get_beside(SecretCache* cache) {
    CO_CHECK(co_await cache->get("s"));
    co_return Result<>();
  }

  testing::SimLoop loop;
  ScriptedSecrets secrets{loop};
  SecretCache cache{loop, secrets};
};

TEST_F(SecretCacheTest, ABurstCausesOneReadAndARotationIsSeenAfterIt) {
  TaskGroup burst(loop.executor());
  for (int i = 0; i < 10; ++i) burst.spawn("get", get_beside(&cache));
  EXPECT_EQ(token(), "1");
  loop.await(burst.stop());
  EXPECT_EQ(secrets.reads, 1);
  secrets.put(loop, "s", {{"HF_TOKEN", "2"}});
  EXPECT_EQ(token(), "2");
}

TEST_F(SecretCacheTest, BridgesAnOutageForALimitedTime) {
  ASSERT_EQ(token(), "1");
  secrets.latency = std::chrono::hours(1);
  loop.run_for(kSecretStaleFor - std::chrono::seconds(20));
  EXPECT_EQ(token(), "1");
  const SteadyTime before = loop.now();
  EXPECT_EQ(token(), "1");
  EXPECT_EQ(loop.now(), before) << "only one load waits for the API server";
  loop.run_for(std::chrono::seconds(20));
  EXPECT_EQ(token(), "timeout");
}

TEST_F(SecretCacheTest, NeverUsesTheLastValueAfterARefusal) {
  for (const Error::Kind refusal : {Error::Kind::kForbidden, Error::Kind::kNotFound}) {
    for (const auto& [failure, expected] :
         {std::pair(std::optional<Error>(), "1"),
          {Error{refusal, "no"}, "forbidden"},
          {Error{Error::Kind::kUnavailable, "down"}, "unavailable"}}) {
      secrets.failure = failure;
      loop.run_for(kSecretFreshFor);
      EXPECT_EQ(token(), expected);
    }
  }
}

TEST_F(SecretCacheTest, ForgetsTheOldestBeyondItsLimit) {
  ASSERT_EQ(token(), "1");
  for (std::size_t i = 0; i < kCachedSecretsMax; ++i) (void)token("other-" + std::to_string(i));
  secrets.failure = Error{Error::Kind::kUnavailable, "down"};
  EXPECT_EQ(token(), "unavailable");
}

TEST_F(SecretCacheTest, ThePoolDropsOnlySourcesThatNoFetchUses) {
  const auto build = [](const lora::SourceTerms&, const SecretPtr&) { return Sources(); };
  SourcePool pool(loop, {}, {.build = build, .secrets = &secrets});
  const auto acquire = [&](std::size_t number) {
    const lora::SourceTerms terms{.secret = "s",
                                  .allowed = {"s3://", fmt::format("hf://o{}", number)}};
    return loop.await(pool.acquire("s3://b/a", terms));
  };
  std::vector<std::shared_ptr<SourceSet>> running;
  for (std::size_t i = 0; i < kSourceSetsMax; ++i) running.push_back(acquire(i).value());
  EXPECT_EQ(acquire(0).value(), running[0]);
  EXPECT_EQ(acquire(kSourceSetsMax).error().kind, Error::Kind::kRateLimited);
  running.pop_back();
  const std::weak_ptr<SourceSet> unused = acquire(kSourceSetsMax).value();
  secrets.put(loop, "s", {{"HF_TOKEN", "2"}});
  EXPECT_NE(acquire(0).value(), running[0]);
  EXPECT_TRUE(unused.expired());
}

}  // namespace
}  // namespace dynamod::adapter
