// A store that reads oci://, gs:// and az:// with a model's Secret, on an agent that has
// credentials of its own for all three.
#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/secrets/secrets_fixture.h"

namespace dynamod::adapter {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

// The users "own" and "team" can read everything; nobody else can.
class StoreCloudSecretsTest : public ::testing::TestWithParam<std::string>, public TermsWorld {
 protected:
  StoreCloudSecretsTest() {
    serve_everywhere();
    web.custom = [this, open = web.custom](const std::string& place, const http::Request& request) {
      const std::string sent = request.headers.get("Authorization");
      if (place.starts_with("login.test/") || sent == header_of("own") || sent == header_of("team"))
        return open(place, request);
      http::Response refusal = http::text_response(401, "");
      refusal.headers.set("WWW-Authenticate", challenge);
      return std::optional(std::move(refusal));
    };
    for (const std::string user : {"own", "team", "stranger"}) {
      web.files["login.test/" + user + "/oauth2/v2.0/token"] =
          fmt::format(R"({{"access_token":"token-of-{}"}})", user);
    }
    SecretValues own = credentials_of("own");
    write_text(folder.path() + "/.docker/config.json", own.at(kDockerConfigKey));
    write_text(folder.path() + "/key.json", own.at(kGoogleCredentialsKey));
    own["GOOGLE_APPLICATION_CREDENTIALS"] = folder.path() + "/key.json";
    set_own_variables(std::move(own));
    restart_with_clouds();
  }

  static SecretValues credentials_of(const std::string& user, const char* server = "login.test") {
    return {{kDockerConfigKey,
             fmt::format(R"({{"auths":{{"registry.test":{{"username":"{}","password":"p"}}}}}})",
                         user)},
            {kGoogleCredentialsKey,
             fmt::format(R"({{"type":"authorized_user","client_id":"c","client_secret":"s",)"
                         R"("refresh_token":"r","token_uri":"https://{}/{}/oauth2/v2.0/token"}})",
                         server, user)},
            {"AZURE_AUTHORITY_HOST", server},
            {"AZURE_TENANT_ID", user},
            {"AZURE_CLIENT_ID", "c"},
            {"AZURE_CLIENT_SECRET", "s"}};
  }

  static std::string header_of(const std::string& user) {
    return GetParam() == kOciUri ? "Basic " + encode_base64(user + ":p")
                                 : "Bearer token-of-" + user;
  }

  Sources cloud_sources(const SourceSetup& setup) {
    using enum lora::SourceScheme;
    const CloudServices cloud{loop, setup.credentials, *files, setup.hub, web};
    const RegistryServices registry{cloud, setup.web, processes, setup.aws,
                                    setup.aws.services().transport};
    return {{kOci, std::make_shared<OciSource>(registry)},
            {kGs, std::make_shared<GcsSource>(cloud)},
            {kAz, std::make_shared<AzureSource>(cloud)}};
  }

  void restart_with_clouds() {
    loop.await(store->stop());
    store.reset();
    const auto build = [this](const lora::SourceTerms& terms, SecretPtr secret) {
      return build_sources({own_aws, loop, resolving, resolving, {}}, restrictions, terms,
                           std::move(secret),
                           [this](const SourceSetup& setup) { return cloud_sources(setup); });
    };
    store = std::make_unique<Store>(Store::Services{loop.executor(), loop, loop.rng(), loop},
                                    build({}, nullptr),
                                    StoreOptions{.cache = {folder.path() + "/cache", 0, "agent"},
                                                 .download = options,
                                                 .pool = {restrictions, build, &secrets}});
    ASSERT_TRUE(store->open());
  }

  std::string load_with(const SecretValues& values) {
    secrets.put(loop, "mine", values);
    web.calls.clear();
    web.headers.clear();
    return load(GetParam(), {.terms = {.secret = "mine"}});
  }

  [[nodiscard]] std::set<std::string> authorizations() const {
    std::set<std::string> values;
    for (const http::Headers& sent : web.headers) values.insert(sent.get("Authorization"));
    values.erase("");
    return values;
  }

  std::string challenge = "Basic realm=r";
};

TEST_P(StoreCloudSecretsTest, TheSecretReplacesTheAgentsCredentials) {
  EXPECT_EQ(load(GetParam(), {}), "");
  EXPECT_THAT(authorizations(), ElementsAre(header_of("own")));
  EXPECT_EQ(load_with(credentials_of("team")), "");
  EXPECT_THAT(authorizations(), ElementsAre(header_of("team")));
}

TEST_P(StoreCloudSecretsTest, ASecretWithoutKeysForTheSourceIsAnonymous) {
  EXPECT_EQ(load(GetParam(), {}), "");
  EXPECT_THAT(load_with({{"HF_TOKEN", "hf_team"}}),
              AllOf(StartsWith("SourceDenied"), HasSubstr("without credentials")));
  EXPECT_THAT(authorizations(), ElementsAre());
  EXPECT_EQ(web.calls.size(), 1U);  // neither a token server nor a metadata service
}

TEST_P(StoreCloudSecretsTest, RefusedCredentialsDoNotGetTheCachedCopy) {
  EXPECT_EQ(load_with(credentials_of("team")), "");
  EXPECT_THAT(load_with(credentials_of("stranger")), StartsWith("SourceDenied"));
  EXPECT_THAT(authorizations(), Contains(header_of("stranger")));
}

TEST_P(StoreCloudSecretsTest, ATokenServerIsSubjectToTheAddressRule) {
  challenge = R"(Bearer realm="https://localhost/token")";
  EXPECT_THAT(load_with(credentials_of("team", "localhost")), HasSubstr("may not reach loopback"));
  EXPECT_THAT(web.calls, Each(Not(StartsWith("localhost"))));
}

INSTANTIATE_TEST_SUITE_P(Schemes, StoreCloudSecretsTest,
                         ::testing::Values(std::string(kOciUri), "gs://bucket/a",
                                           "az://account/box/a"));

}  // namespace
}  // namespace dynamod::adapter
