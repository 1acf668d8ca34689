// Tokens of Google and Azure, from scripted token endpoints and metadata services.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include "adapter/adapter_fixture.h"
#include "adapter/sources/cloud/azure_identity.h"
#include "adapter/sources/cloud/google_identity.h"
#include "base/document/json.h"
#include "base/task_group.h"
#include "base/text/base64url.h"
#include "http/openssl.h"
#include "testing/sim_loop.h"

namespace dynamod::adapter {
namespace {

using namespace std::chrono_literals;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;

// Records requests. Unless `answer` says otherwise, the n-th gets the token "tn" for an hour.
class TokenServer final : public http::Transport {
 public:
  struct Call {
    std::string url;
    http::Headers headers;
    std::string body;

    [[nodiscard]] std::string field(const std::string& name) const {
      const auto fields = decode_query(body);
      return std::map<std::string, std::string>(fields->begin(), fields->end())[name];
    }
  };

  explicit TokenServer(Clock& clock) : clock_(clock) {}

  Async<http::Response> send(Url peer, http::Request request, http::SendOptions) override {
    CO_TRY(std::string body, co_await http::read_all(std::move(request.body), 1 << 20));
    calls.push_back({peer.origin() + request.target, request.headers, std::move(body)});
    co_await clock_.sleep_for(delay);
    std::optional<http::Response> scripted;
    if (answer) scripted = answer(calls.back());
    if (scripted) co_return *std::move(scripted);
    co_return http::json_response(
        200, fmt::format(R"({{"access_token":"t{}","expires_in":3600}})", calls.size()));
  }

  void refuse(int status, const std::string& body) {
    answer = [=](const Call&) { return http::json_response(status, body); };
  }

  std::vector<Call> calls;
  std::function<std::optional<http::Response>(const Call&)> answer;
  Duration delay = 1ms;

 private:
  Clock& clock_;
};

constexpr const char* kUserJson =
    R"({"type":"authorized_user","client_id":"c","client_secret":"s","refresh_token":"hidden"})";

class CloudIdentityTest : public ::testing::Test {
 protected:
  void configure(std::map<std::string, std::string> variables, std::string secret = "") {
    variables.emplace("HOME", folder.path());
    env = Env(std::move(variables));
    const CloudServices services{loop, {env, std::move(secret)}, *files, web, metadata};
    google.emplace(services);
    azure.emplace(services);
  }

  std::string file(const std::string& name, const std::string& content) {
    write_text(folder.path() + "/" + name, content);
    return folder.path() + "/" + name;
  }

  void configure_google(const std::string& json) {
    configure({{"GOOGLE_APPLICATION_CREDENTIALS", file("key.json", json)}});
  }

  // "TOKEN as IDENTITY", "none", or "KIND: MESSAGE".
  std::string outcome(Async<std::optional<AccessToken>> getting) {
    const auto token = loop.await(std::move(getting));
    if (!token) return fmt::format("{}: {}", to_string(token.error().kind), token.error().message);
    return *token ? (*token)->value + " as " + (*token)->identity : "none";
  }

  std::string of_google() { return outcome(google->token()); }

  std::string of_azure() { return outcome(azure->token(kAzureStorageScope)); }

  testing::SimLoop loop;
  TemporaryFolder folder;
  std::unique_ptr<Files> files = make_real_files();
  Env env;
  TokenServer web{loop};
  TokenServer metadata{loop};
  std::optional<GoogleIdentity> google;
  std::optional<AzureIdentity> azure;
};

Async<> count_token(GoogleIdentity* identity, int* ended) {
  (void)co_await identity->token();
  ++*ended;
  co_return Result<>();
}

TEST_F(CloudIdentityTest, ConcurrentCallersShareOneRequestAndItsFailure) {
  for (const bool fails : {false, true}) {
    configure_google(kUserJson);
    web.calls.clear();
    if (fails) web.refuse(503, "");
    int ended = 0;
    TaskGroup tasks(loop.executor());
    for (int i = 0; i < 20; ++i) tasks.spawn("token", count_token(&*google, &ended));
    EXPECT_TRUE(loop.run_until([&] { return ended == 20; }));
    loop.await(tasks.stop());
    EXPECT_THAT(web.calls, SizeIs(1));
  }
}

TEST_F(CloudIdentityTest, ACancelledFetchIsTakenOverByTheNextCaller) {
  configure_google(kUserJson);
  web.delay = 5s;
  int ended = 0;
  TaskGroup first(loop.executor());
  TaskGroup second(loop.executor());
  first.spawn("token", count_token(&*google, &ended));
  loop.run_for(1s);
  second.spawn("token", count_token(&*google, &ended));
  loop.run_for(1s);
  loop.await(first.stop());
  EXPECT_TRUE(loop.run_until([&] { return ended == 1; }));
  loop.await(second.stop());
  EXPECT_THAT(of_google(), HasSubstr("t2 as "));
}

TEST_F(CloudIdentityTest, ATokenIsRenewedEarlyAndOutlastsAFailedRenewal) {
  configure_google(kUserJson);
  EXPECT_THAT(of_google(), HasSubstr("t1 as the user of "));
  EXPECT_EQ(web.calls[0].url, "https://oauth2.googleapis.com/token");
  EXPECT_EQ(web.calls[0].field("refresh_token"), "hidden");
  loop.run_for(54min);
  EXPECT_THAT(of_google(), HasSubstr("t1 as "));
  loop.run_for(2min);
  EXPECT_THAT(of_google(), HasSubstr("t2 as "));
  web.refuse(503, "");
  loop.run_for(56min);
  EXPECT_THAT(of_google(), HasSubstr("t2 as "));
  EXPECT_THAT(of_google(), HasSubstr("t2 as "));
  EXPECT_THAT(web.calls, SizeIs(3));
  loop.run_for(5min);
  EXPECT_THAT(of_google(), HasSubstr("unavailable: get a token for the user of "));
}

TEST_F(CloudIdentityTest, OnlyATokenOfSomeAgeIsForgotten) {
  configure_google(kUserJson);
  EXPECT_THAT(of_google(), HasSubstr("t1 as "));
  EXPECT_FALSE(google->forget());
  loop.run_for(11s);
  EXPECT_TRUE(google->forget());
  EXPECT_THAT(of_google(), HasSubstr("t2 as "));
}

TEST_F(CloudIdentityTest, ASecretIsNeitherRedirectedNorRepeated) {
  configure_google(kUserJson);
  web.refuse(400, R"({"error":"invalid_grant","error_description":"hidden is revoked"})");
  EXPECT_THAT(of_google(), AllOf(HasSubstr("unauthorized: "), HasSubstr("400: invalid_grant: ***"),
                                 Not(HasSubstr("hidden"))));
  web.answer = [](const TokenServer::Call&) {
    return http::Response{.status = 307, .headers = {{"Location", "https://other.test/"}}};
  };
  EXPECT_THAT(of_google(), HasSubstr("answers 307"));
  EXPECT_THAT(web.calls, SizeIs(2));
  web.refuse(200, R"({"access_token":"a\r\nHost: b"})");
  EXPECT_THAT(of_google(), HasSubstr("no valid access token"));
}

std::string service_account_json(EVP_PKEY* key) {
  const http::BioPtr bio(BIO_new(BIO_s_mem()));
  PEM_write_bio_PrivateKey(bio.get(), key, nullptr, nullptr, 0, nullptr, nullptr);
  std::string pem(BIO_ctrl_pending(bio.get()), '\0');
  BIO_read(bio.get(), pem.data(), static_cast<int>(pem.size()));
  return encode_json(json::object{{"type", "service_account"},
                                  {"client_email", "reader@p.iam"},
                                  {"private_key_id", "k1"},
                                  {"private_key", pem},
                                  {"token_uri", "https://oauth.test/token"}});
}

TEST_F(CloudIdentityTest, AServiceAccountKeySignsAnAssertion) {
  const http::KeyPtr key(EVP_RSA_gen(1024));
  configure_google(service_account_json(key.get()));
  EXPECT_THAT(of_google(), HasSubstr("t1 as the service account reader@p.iam of "));
  const std::string jwt = web.calls.at(0).field("assertion");
  const std::string text = jwt.substr(0, jwt.rfind('.'));
  const std::string signature = *decode_base64url(jwt.substr(text.size() + 1));
  EXPECT_EQ(*decode_base64url(text.substr(text.find('.') + 1)),
            R"({"iss":"reader@p.iam","scope":"https://www.googleapis.com/auth/cloud-platform",)"
            R"("aud":"https://oauth.test/token","iat":1767322800,"exp":1767326400})");
  const std::unique_ptr<EVP_MD_CTX, http::OpensslFree<&EVP_MD_CTX_free>> context(EVP_MD_CTX_new());
  ASSERT_EQ(EVP_DigestVerifyInit(context.get(), nullptr, EVP_sha256(), nullptr, key.get()), 1);
  EXPECT_EQ(EVP_DigestVerify(
                context.get(), reinterpret_cast<const unsigned char*>(signature.data()),
                signature.size(), reinterpret_cast<const unsigned char*>(text.data()), text.size()),
            1);
  configure({{kGoogleCredentialsKey, service_account_json(key.get())}}, "team");
  EXPECT_EQ(of_google(), "t2 as the service account of Secret team");
}

std::string external_account_json(const std::string& source) {
  return R"({"type":"external_account","audience":"pool","subject_token_type":"jwt",)"
         R"("service_account_impersonation_url":"https://iam.test/v1/a@p.iam:generateAccessToken",)"
         R"("credential_source":)" +
         source + "}";
}

TEST_F(CloudIdentityTest, AnExternalAccountExchangesItsFileAndImpersonates) {
  configure_google(external_account_json(
      R"({"format":{"type":"json","subject_token_field_name":"id"},"file":")" +
      file("subject", R"({"id":"first"})") + "\"}"));
  web.answer = [](const TokenServer::Call& call) -> std::optional<http::Response> {
    if (!call.url.contains("iam.test")) return std::nullopt;
    return http::json_response(200, R"({"accessToken":"sa","expireTime":"2026-01-02T03:10:00Z"})");
  };
  EXPECT_THAT(of_google(), HasSubstr("sa as the service account a@p.iam, impersonated by the ext"));
  EXPECT_EQ(web.calls.at(0).url, "https://sts.googleapis.com/v1/token");
  EXPECT_EQ(web.calls.at(0).field("subject_token"), "first");
  EXPECT_EQ(web.calls.at(1).headers.get("Authorization"), "Bearer t1");
  file("subject", R"({"id":"second"})");
  loop.run_for(6min);
  EXPECT_THAT(of_google(), HasSubstr("sa as "));
  EXPECT_EQ(web.calls.at(2).field("subject_token"), "second");
}

TEST_F(CloudIdentityTest, BadGoogleCredentialsAreNamedWithoutTheirValues) {
  const std::pair<std::string, const char*> rows[] = {
      {"hidden", "it is not a JSON object"},
      {R"({"type":"hidden"})", "type must be service_account"},
      {R"({"type":"authorized_user","client_id":"hidden"})", "client_secret is missing"},
      {R"({"type":"authorized_user","token_uri":"file:///hidden"})", "token_uri is not an http"},
      {R"({"type":"service_account","client_email":"a","private_key":"hidden"})", "RSA key"},
      {external_account_json(R"({"url":"http://hidden.test"})"), "must name a file"},
      {external_account_json(R"({"executable":{"command":"hidden"}})"), "must name a file"},
      {external_account_json(R"({"file":"/nonexistent/token"})"), "/nonexistent/token"},
  };
  for (const auto& [json, expected] : rows) {
    configure_google(json);
    EXPECT_THAT(of_google(), AllOf(HasSubstr("unauthorized: Google credentials of "),
                                   HasSubstr(expected), Not(HasSubstr("hidden"))));
  }
  EXPECT_THAT(web.calls, IsEmpty());
}

TEST_F(CloudIdentityTest, ASecretReachesNoFileAndNoMetadataService) {
  const std::string token = file("token", "of-the-agent");
  const std::string key = file(".config/gcloud/application_default_credentials.json", kUserJson);
  configure({{"GOOGLE_APPLICATION_CREDENTIALS", key},
             {"AZURE_FEDERATED_TOKEN_FILE", token},
             {"AZURE_CLIENT_ID", "c"},
             {"AZURE_TENANT_ID", "t"}},
            "team");
  EXPECT_EQ(of_google(), "none");
  EXPECT_EQ(of_azure(), "none");
  configure({{kGoogleCredentialsKey, external_account_json(R"({"file":")" + token + "\"}")}}, "s");
  EXPECT_THAT(of_google(), HasSubstr("a Secret must hold a service_account key"));
  EXPECT_THAT(web.calls, IsEmpty());
  EXPECT_THAT(metadata.calls, IsEmpty());
  configure({});
  EXPECT_EQ(of_google(), "t1 as the user of " + key);
}

TEST_F(CloudIdentityTest, GkeWorkloadIdentityComesFromTheMetadataServer) {
  configure({{"GCE_METADATA_HOST", "gke.test:988"}});
  metadata.answer = [](const TokenServer::Call& call) -> std::optional<http::Response> {
    if (call.url.ends_with("/token")) return std::nullopt;
    return http::Response{200, {{"Metadata-Flavor", "Google"}}, http::text_body("a@p.iam\n")};
  };
  EXPECT_EQ(of_google(), "t2 as the service account a@p.iam of the metadata server");
  EXPECT_EQ(metadata.calls.at(1).url,
            "http://gke.test:988/computeMetadata/v1/instance/service-accounts/default/token");
  EXPECT_EQ(metadata.calls.at(1).headers.get("Metadata-Flavor"), "Google");
  EXPECT_THAT(web.calls, IsEmpty());
}

TEST_F(CloudIdentityTest, ASilentMetadataAddressCostsTwoSecondsOnce) {
  configure({});
  metadata.delay = 1h;
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(of_google(), "none");
    EXPECT_EQ(of_azure(), "none");
  }
  EXPECT_EQ(loop.now(), SteadyTime(4s));
  EXPECT_THAT(metadata.calls, SizeIs(2));
}

TEST_F(CloudIdentityTest, AnotherCloudsMetadataServiceMeansNoCredentials) {
  configure({});
  metadata.refuse(401, "");
  EXPECT_EQ(of_google(), "none");
  EXPECT_EQ(of_azure(), "none");
}

TEST_F(CloudIdentityTest, MetadataServicesCanBeTurnedOff) {
  configure({{"NO_GCE_CHECK", "True"}, {"AZURE_TOKEN_CREDENTIALS", "dev"}});
  EXPECT_EQ(of_google(), "none");
  EXPECT_EQ(of_azure(), "none");
  EXPECT_THAT(metadata.calls, IsEmpty());
}

TEST_F(CloudIdentityTest, AzureWorkloadIdentityRereadsItsFileAndKeepsATokenForEachScope) {
  configure({{"AZURE_CLIENT_ID", "c"},
             {"AZURE_TENANT_ID", "t"},
             {"AZURE_AUTHORITY_HOST", "https://login.test/"},
             {"AZURE_FEDERATED_TOKEN_FILE", file("token", "first\n")}});
  EXPECT_EQ(of_azure(), "t1 as the client c of Workload Identity");
  EXPECT_EQ(web.calls.at(0).url, "https://login.test/t/oauth2/v2.0/token");
  EXPECT_EQ(web.calls.at(0).field("client_assertion"), "first");
  file("token", "second");
  EXPECT_THAT(outcome(azure->token(kAzureRegistryScope)), HasSubstr("t2 as "));
  EXPECT_EQ(web.calls.at(1).field("scope"), kAzureRegistryScope);
  EXPECT_EQ(web.calls.at(1).field("client_assertion"), "second");
  EXPECT_THAT(of_azure(), HasSubstr("t1 as "));
}

TEST_F(CloudIdentityTest, AzureWorkloadIdentityUsesTheClustersTokenProxy) {
  configure({{"AZURE_CLIENT_ID", "c"},
             {"AZURE_TENANT_ID", "t"},
             {"AZURE_KUBERNETES_TOKEN_PROXY", "https://kubernetes.default.svc/proxy"},
             {"AZURE_FEDERATED_TOKEN_FILE", file("token", "first")}});
  azure.emplace(CloudServices{loop, {env}, *files, metadata, metadata, &web});
  EXPECT_EQ(of_azure(), "t1 as the client c of Workload Identity");
  EXPECT_EQ(web.calls.at(0).url, "https://kubernetes.default.svc/proxy/t/oauth2/v2.0/token");
  EXPECT_TRUE(metadata.calls.empty());
}

TEST_F(CloudIdentityTest, AnAzureClientSecretNeedsItsTenant) {
  std::map<std::string, std::string> keys = {
      {"AZURE_CLIENT_ID", "c"}, {"AZURE_TENANT_ID", "../x"}, {"AZURE_CLIENT_SECRET", "hidden\n"}};
  configure(keys, "team");
  EXPECT_THAT(of_azure(), HasSubstr("AZURE_TENANT_ID with a tenant's ID"));
  keys["AZURE_TENANT_ID"] = "t";
  configure(keys, "team");
  EXPECT_EQ(of_azure(), "t1 as the client of Secret team");
  EXPECT_EQ(web.calls.at(0).url, "https://login.microsoftonline.com/t/oauth2/v2.0/token");
  EXPECT_EQ(web.calls.at(0).field("client_secret"), "hidden");
}

TEST_F(CloudIdentityTest, AManagedIdentityComesFromTheMetadataService) {
  const std::map<std::string, std::string> variables = {
      {"AZURE_CLIENT_ID", "c"}, {"AZURE_POD_IDENTITY_AUTHORITY_HOST", "http://imds.test"}};
  configure(variables);
  metadata.answer = [](const TokenServer::Call& call) {
    if (call.headers.get("Metadata") != "true") return http::json_response(400, "{}");
    return http::json_response(200, R"({"access_token":"mi","expires_in":"86399"})");
  };
  EXPECT_EQ(of_azure(), "mi as the managed identity c");
  EXPECT_EQ(metadata.calls.at(1).url,
            "http://imds.test/metadata/identity/oauth2/token?api-version=2018-02-01&"
            "resource=https%3A%2F%2Fstorage.azure.com&client_id=c");
  loop.run_for(23h);
  EXPECT_EQ(of_azure(), "mi as the managed identity c");
  EXPECT_THAT(metadata.calls, SizeIs(2));
  configure(variables);
  metadata.refuse(400, R"({"error":"invalid_request","error_description":"Identity not found"})");
  EXPECT_THAT(of_azure(), HasSubstr("400: invalid_request: Identity not found"));
}

}  // namespace
}  // namespace dynamod::adapter
