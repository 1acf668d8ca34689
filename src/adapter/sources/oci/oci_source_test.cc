// oci:// and pushing, against a scripted registry: layers, revisions, and where credentials go.
#include "adapter/sources/oci/oci_source.h"

#include <array>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/sources/oci/push.h"
#include "adapter/sources/sources_fixture.h"

namespace dynamod::adapter {
namespace {

using namespace std::chrono_literals;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

struct RegistryCall {
  std::string method;
  Url url;
  std::string authorization;
  std::string body;
};

// Records requests. What `answer` leaves alone goes to registry.test of the ScriptedWeb.
class ScriptedRegistry final : public http::Transport {
 public:
  explicit ScriptedRegistry(ScriptedWeb& web) : web_(web) {}

  Async<http::Response> send(Url peer, http::Request request, http::SendOptions options) override {
    CO_TRY(const std::string body, co_await http::read_all(std::move(request.body), 1 << 20));
    peer.target = request.target;
    calls.push_back({request.method, peer, request.headers.get("Authorization"), body});
    if (is_plain && peer.scheme == "https") {
      co_return fail(Error::Kind::kUnavailable, "connect: TLS: wrong version number");
    }
    std::optional<http::Response> response = answer ? answer(calls.back()) : std::nullopt;
    if (response) co_return *std::move(response);
    peer.host = "registry.test";
    co_return co_await web_.send(std::move(peer), std::move(request), std::move(options));
  }

  // Of all requests to `host`, one after the other.
  [[nodiscard]] std::string sent_to(std::string_view host) const {
    std::string text;
    for (const RegistryCall& call : calls) {
      if (call.url.host != host) continue;
      text += fmt::format("{} {} {}\n", call.url.target, call.authorization, call.body);
    }
    return text;
  }

  std::function<std::optional<http::Response>(const RegistryCall&)> answer;
  std::vector<RegistryCall> calls;
  bool is_plain = false;

 private:
  ScriptedWeb& web_;
};

http::Response with_header(int status, const char* name, std::string value) {
  http::Response response = http::text_response(status, "");
  response.headers.set(name, std::move(value));
  return response;
}

std::string basic_of(const std::string& login) {
  return "Basic " + encode_base64(login);
}

std::string docker_config_of(const std::string& key, const std::string& login) {
  return fmt::format(R"({{"auths":{{"{}":{{"auth":"{}"}}}}}})", key, encode_base64(login));
}

class OciSourceTest : public ::testing::Test, public SourceWorld {
 public:
  OciSourceTest() {
    digest = serve_artifact(web, {{"adapter_config.json", config}, {kWeights, weights}});
    use({});
  }

  ~OciSourceTest() override { restart(); }  // the store refers to `registry`

  RegistryServices services() {
    return {.cloud = {loop, {variables, secret}, *files, registry, registry},
            .registry = registry,
            .processes = processes,
            .aws = identity,
            .aws_transport = registry,
            .plain_http = plain_http};
  }

  // A new process with an empty cache.
  void use(std::map<std::string, std::string> settings) {
    loop.await(store->stop());
    store.reset();
    ASSERT_TRUE(remove_tree(folder.path() + "/cache"));
    variables = Env(std::move(settings));
    Sources sources{{lora::SourceScheme::kOci, std::make_shared<OciSource>(services())}};
    store = std::make_unique<Store>(
        Store::Services{loop.executor(), loop, loop.rng(), loop}, std::move(sources),
        StoreOptions{.cache = {folder.path() + "/cache", 0, "agent"}, .download = options});
    ASSERT_TRUE(store->open());
  }

  void use_config(const std::string& text) {
    write_text(folder.path() + "/docker/config.json", text);
    use({{"DOCKER_CONFIG", folder.path() + "/docker"}});
  }

  // A token server at `realm` for requests that have `grant`. A token is good for `uses` requests.
  void require_tokens(const std::string& realm, const std::string& grant, int uses = 1000) {
    registry.answer = [=, this](const RegistryCall& call) -> std::optional<http::Response> {
      if (call.url.text().starts_with(realm)) {
        if (!(call.authorization + call.body).contains(grant)) return http::text_response(401, "");
        uses_left = uses;
        return http::json_response(200, fmt::format(R"({{"token":"t{}"}})", ++tokens));
      }
      if (call.authorization == fmt::format("Bearer t{}", tokens) && uses_left-- > 0) return {};
      return with_header(401, "WWW-Authenticate", "Bearer service=s,realm=\"" + realm + "\"");
    };
  }

  void require_password(const std::string& login) {
    registry.answer = [login](const RegistryCall& call) -> std::optional<http::Response> {
      if (call.authorization == basic_of(login)) return {};
      return with_header(401, "WWW-Authenticate", "Basic realm=r");
    };
  }

  // `kind` is the end of ModelPack's media type.
  std::string modelpack_layer(const std::string& kind, const std::string& path,
                              const std::string& content) {
    const std::string blob =
        kind.ends_with("tar") ? tar_entry(path, content) + std::string(1024, '\0') : content;
    return layer_of(kind, path, blob);
  }

  std::string layer_of(const std::string& kind, const std::string& path, const std::string& blob) {
    web.files[oci_blob_place(blob)] = blob;
    return fmt::format(R"({{"mediaType":"application/vnd.cncf.model.{}","digest":"sha256:{}",)"
                       R"("size":{},"annotations":{{"org.cncf.model.filepath":"{}"}}}})",
                       kind, sha256_hex(blob), blob.size(), path);
  }

  void serve_layers(const std::vector<std::string>& layers) {
    serve_manifest(web, fmt::format(R"({{"layers":[{}]}})", fmt::join(layers, ",")));
  }

  Result<Fetched> fetched(Pin pin = {}) {
    return loop.await(store->fetch(kOciUri, std::move(pin), std::make_shared<Watch>()));
  }

  static constexpr const char* kWeights = "adapter_model.safetensors";
  ScriptedRegistry registry{web};
  Env variables;
  std::string secret;
  std::string plain_http;
  std::string digest;
  int tokens = 0;
  int uses_left = 0;
};

TEST_F(OciSourceTest, APinnedRevisionIsFetchedAfterItsTagHasMoved) {
  EXPECT_EQ(loop.await(store->resolve(kOciUri)).value().revision, digest);
  const std::string moved =
      serve_artifact(web, {{"adapter_config.json", config + " "}, {kWeights, weights}});
  const Fetched old = fetched({.revision = digest}).value();
  EXPECT_EQ(read_small(old.adapter.folder + "/adapter_config.json", 1000).value(), config);
  EXPECT_EQ(fetched().value().adapter.revision, moved);
}

TEST_F(OciSourceTest, AnErrorLosesTheCredentialsThatItQuotes) {
  use_config(docker_config_of("registry.test", "user:hunter2"));
  registry.answer = [](const RegistryCall& call) {
    if (call.authorization.empty()) return with_header(401, "WWW-Authenticate", "Basic realm=r");
    return http::json_response(
        400, R"({"errors":[{"message":")" + call.authorization + R"( is user:hunter2"}]})");
  };
  EXPECT_THAT(fetch(kOciUri), HasSubstr("400 Bad Request: Basic *** is user:***"));

  RegistryClient client(services(), RegistryClient::Access::kPush);
  RegistryRequest upload;
  upload.repository = {"registry.test", "a"};
  upload.body = [] -> Async<std::unique_ptr<http::Body>> { co_return http::text_body("blob"); };
  WebAnswer refused = loop.await(client.send(upload)).value();
  EXPECT_THAT(loop.await(registry_error("a", std::move(refused.response))).message,
              HasSubstr("Basic *** is user:***"));
}

TEST_F(OciSourceTest, AManifestMustHaveItsDigest) {
  EXPECT_EQ(fetch(fmt::format("{}:other@{}", kOciUri, digest)), "");
  web.files[oci_manifest_place(digest)] += ' ';
  EXPECT_THAT(fetch(fmt::format("{}@{}", kOciUri, digest)), HasSubstr("instead of " + digest));
  web.file_headers.set("Docker-Content-Digest", "sha256:" + std::string(64, '0'));
  EXPECT_THAT(fetch(kOciUri), HasSubstr("the manifest has the digest " + digest));
}

TEST_F(OciSourceTest, AnIndexOfOneArtifactIsFollowedAndIsTheRevision) {
  const auto wrap = [&](const std::string& child) {
    return serve_manifest(web, R"({"manifests":[{"digest":")" + child + "\"}]}");
  };
  const std::string index = wrap(digest);
  EXPECT_EQ(fetched().value().adapter.revision, index);
  wrap(wrap(wrap(index)));
  EXPECT_THAT(fetch(kOciUri), HasSubstr("more than 3 indexes"));
}

TEST_F(OciSourceTest, AModelPackMayMixRawAndTarLayers) {
  const std::string expected = fetched().value().adapter.digest;
  for (const std::string form : {"raw", "tar"}) {
    serve_layers({modelpack_layer("weight.config.v1.tar", "a/adapter_config.json", config),
                  modelpack_layer("weight.v1." + form, std::string("a/") + kWeights, weights),
                  modelpack_layer("doc.v1." + form, "a/model.sig", "signature"),
                  modelpack_layer("doc.v1.tar", "a/README.md", "unused")});
    const Fetched got = fetched().value();
    EXPECT_EQ(got.adapter.digest, expected);
    EXPECT_EQ(list_folder(got.adapter.folder).value().size(), got.adapter.files.size());
  }
}

TEST_F(OciSourceTest, ALayerCannotReplaceTheFileOfAnother) {
  const std::string both = tar_entry("adapter_config.json", config) + tar_entry(kWeights, "other");
  serve_layers({layer_of("weight.config.v1.tar", "adapter_config.json", both),
                modelpack_layer("weight.v1.raw", kWeights, weights)});
  EXPECT_THAT(fetch(kOciUri), StartsWith("InvalidAdapter: two layers have adapter_model"));
  EXPECT_TRUE(visible().empty());
}

TEST_F(OciSourceTest, ARegistryMayIgnoreRanges) {
  web.has_ranges = false;
  EXPECT_TRUE(loop.await(store->resolve(kOciUri)));
  EXPECT_EQ(fetch(kOciUri), "");
  serve_artifact(web,
                 {{"adapter_config.json", config}, {kWeights, std::string(kPartBytes + 1, 0)}});
  OciSource source(services());
  const Snapshot large = loop.await(source.look(*lora::parse_source_uri(kOciUri))).value();
  EXPECT_EQ(large.files.back().ranges, SourceFile::Ranges::kNo);
}

TEST_F(OciSourceTest, OneTokenServesADownloadUntilItExpires) {
  use_config(docker_config_of("registry.test", "u:p"));
  require_tokens("https://auth.test/token", basic_of("u:p"));
  EXPECT_EQ(fetch(kOciUri), "");
  EXPECT_EQ(tokens, 1);
  EXPECT_THAT(registry.sent_to("auth.test"), HasSubstr("repository%3Ateam%2Fa%3Apull&service=s"));
  loop.run_for(1min);
  EXPECT_EQ(fetch(kOciUri), "");
  EXPECT_EQ(tokens, 2);
}

TEST_F(OciSourceTest, ATokenThatIsRefusedMidwayIsReplaced) {
  require_tokens("https://auth.test/token", "", 3);
  EXPECT_EQ(fetch(kOciUri), "");
  EXPECT_GT(tokens, 1);
}

TEST_F(OciSourceTest, AnIdentityTokenIsExchangedByPost) {
  use_config(R"({"auths":{"registry.test":{"identitytoken":"refresh"}}})");
  require_tokens("https://auth.test/token", "refresh_token=refresh");
  EXPECT_EQ(fetch(kOciUri), "");
}

TEST_F(OciSourceTest, CredentialsAreTriedInOrderAndNeverShown) {
  require_password("u:right");
  EXPECT_THAT(fetch(kOciUri), AllOf(StartsWith("SourceDenied"), HasSubstr("docker login")));
  use_config(docker_config_of("registry.test", "u:wrong"));
  const std::string refusal = fetch(kOciUri);
  EXPECT_THAT(refusal, HasSubstr("401 Unauthorized to the credentials in " + folder.path()));
  EXPECT_FALSE(refusal.contains("wrong"));
  // No restart: the file is read again.
  write_text(folder.path() + "/docker/config.json",
             R"({"auths":{"registry.test":{"username":"u","password":"right"},)"
             R"("registry.test/team":{"username":"u","password":"wrong"}}})");
  EXPECT_EQ(fetch(kOciUri), "");
}

TEST_F(OciSourceTest, TheTargetOfARedirectGetsNoCredentialsEvenIfItAsks) {
  use_config(docker_config_of("registry.test", "u:p"));
  require_password("u:p");
  bool storage_asks = false;
  registry.answer = [&, guard = registry.answer](const RegistryCall& call) {
    std::optional<http::Response> response;
    if (call.url.host == "registry.test") {
      response = guard(call);
      if (response || !call.url.target.contains("/blobs/")) return response;
      response = with_header(307, "Location", "https://storage.test" + call.url.target);
    } else if (storage_asks) {
      response = with_header(401, "WWW-Authenticate", R"(Bearer realm="https://storage.test/t")");
    }
    return response;
  };
  EXPECT_EQ(fetch(kOciUri), "");
  storage_asks = true;
  use_config(docker_config_of("registry.test", "u:p"));
  EXPECT_THAT(fetch(kOciUri), StartsWith("SourceDenied"));
  EXPECT_THAT(registry.sent_to("storage.test"), HasSubstr("/blobs/"));
  EXPECT_FALSE(registry.sent_to("storage.test").contains("Basic"));
}

TEST_F(OciSourceTest, ASecretUsesItsOwnConfigAndNothingOfTheAgents) {
  require_password("u:p");
  write_text(folder.path() + "/docker/config.json", docker_config_of("registry.test", "u:p"));
  secret = "team";
  use({{"DOCKER_CONFIG", folder.path() + "/docker"},
       {kDockerConfigKey, R"({"credHelpers":{"registry.test":"x"}})"}});
  EXPECT_THAT(fetch(kOciUri), HasSubstr("to .dockerconfigjson of Secret team"));
  EXPECT_TRUE(processes.commands.empty());
  use({{kDockerConfigKey, docker_config_of("registry.test", "u:p")}});
  EXPECT_EQ(fetch(kOciUri), "");
}

TEST_F(OciSourceTest, ACredentialHelpersOutputIsUsedAndNeverShown) {
  require_password("u:p");
  use_config(R"({"credHelpers":{"registry.test":"x"}})");
  processes.result = Exited{1, "secret", "secret"};
  EXPECT_EQ(fetch(kOciUri),
            "SourceDenied: oci://registry.test/team/a:latest: docker-credential-x exited with 1: "
            "run it in a shell to see why");
  processes.result = Exited{0, R"({"Username":"u","Secret":"p"})", ""};
  EXPECT_EQ(fetch(kOciUri), "");
}

TEST_F(OciSourceTest, PlainHttpIsOnlyForLoopbackAndListedRegistries) {
  registry.is_plain = true;
  EXPECT_THAT(fetch(kOciUri), HasSubstr("add registry.test to DYNAMOD_PLAIN_HTTP_REGISTRIES"));
  for (const RegistryCall& call : registry.calls) EXPECT_EQ(call.url.scheme, "https");
  EXPECT_EQ(fetch("oci://localhost:5000/team/a"), "");
  plain_http = "other.test, registry.test";
  use({});
  EXPECT_EQ(fetch(kOciUri), "");
}

TEST_F(OciSourceTest, APasswordGoesToNoTokenServerWithPlainHttp) {
  use_config(docker_config_of("registry.test", "u:p"));
  require_tokens("http://auth.test/token", "");
  EXPECT_THAT(fetch(kOciUri), HasSubstr("token server with plain http"));
  EXPECT_EQ(registry.sent_to("auth.test"), "");
}

// The token servers of the three clouds, in front of the registry's script.
class OciCloudTest : public OciSourceTest {
 public:
  void use_clouds() {
    use({{"GCE_METADATA_HOST", "google.test"},
         {"AZURE_AUTHORITY_HOST", "https://azure.test"},
         {"AZURE_TENANT_ID", "tenant"},
         {"AZURE_CLIENT_ID", "client"},
         {"AZURE_CLIENT_SECRET", "secret"}});
    registry.answer = [guard = registry.answer](const RegistryCall& call) {
      std::string body;
      if (call.url.host == "google.test" || call.url.host == "azure.test") {
        body = R"({"access_token":"cloud-token","expires_in":3600})";
      } else if (call.url.host == "api.ecr.eu-west-1.amazonaws.com") {
        EXPECT_THAT(call.authorization, HasSubstr("/eu-west-1/ecr/aws4_request"));
        body = fmt::format(R"({{"authorizationData":[{{"authorizationToken":"{}"}}]}})",
                           encode_base64("AWS:p"));
      } else if (call.url.target == "/oauth2/exchange" && call.body.contains("=cloud-token")) {
        body = R"({"refresh_token":"refresh"})";
      }
      if (body.empty()) return guard(call);
      http::Response response = http::json_response(200, body);
      response.headers.set("Metadata-Flavor", "Google");
      return std::optional(std::move(response));
    };
  }
};

TEST_F(OciCloudTest, EachCloudsRegistryGetsThatCloudsIdentity) {
  require_password("AWS:p");
  use_clouds();
  EXPECT_EQ(fetch("oci://123456789012.dkr.ecr.eu-west-1.amazonaws.com/team/a"), "");
  require_tokens("https://us-docker.pkg.dev/v2/token", basic_of("oauth2accesstoken:cloud-token"));
  use_clouds();
  EXPECT_EQ(fetch("oci://us-docker.pkg.dev/team/a"), "");
  require_tokens("https://team.azurecr.io/oauth2/token", "refresh_token=refresh");
  use_clouds();
  EXPECT_EQ(fetch("oci://team.azurecr.io/team/a"), "");
}

TEST_F(OciCloudTest, APublicRepositoryIsReadAlthoughItRefusesTheIdentity) {
  require_tokens("https://team.azurecr.io/oauth2/token", "");
  use_clouds();
  registry.answer = [guard = registry.answer](const RegistryCall& call) {
    if (call.url.target != "/oauth2/exchange") return guard(call);
    return std::optional(http::text_response(401, ""));
  };
  EXPECT_EQ(fetch("oci://team.azurecr.io/team/a"), "");
}

TEST_F(OciCloudTest, NoOtherRegistryOrTokenServerGetsAnIdentity) {
  require_tokens("https://us-docker.pkg.dev/v2/token", "Basic");
  use_clouds();
  EXPECT_THAT(fetch(kOciUri), HasSubstr("without credentials"));
  EXPECT_EQ(registry.sent_to("google.test") + registry.sent_to("azure.test"), "");
  require_tokens("https://auth.test/token", "");
  use_clouds();
  EXPECT_THAT(fetch("oci://us-docker.pkg.dev/team/a"), HasSubstr("token server on another host"));
  EXPECT_EQ(registry.sent_to("auth.test"), "");
}

TEST_F(OciCloudTest, ATokenInABodyFollowsNoRedirect) {
  for (const std::string path : {"/oauth2/exchange", "/oauth2/token"}) {
    require_tokens("https://team.azurecr.io/oauth2/token", "refresh_token=refresh");
    use_clouds();
    registry.answer = [path, guard = registry.answer](const RegistryCall& call) {
      if (call.url.target != path) return guard(call);
      return std::optional(with_header(307, "Location", "https://other.test/token"));
    };
    EXPECT_THAT(fetch("oci://team.azurecr.io/team/a"), HasSubstr("answers 307")) << path;
    EXPECT_EQ(registry.sent_to("other.test"), "") << path;
  }
}

// As GKE's metadata server in a pod's first seconds, or after a token was revoked.
TEST_F(OciCloudTest, ARefusalAsksTheCloudForAnotherToken) {
  const std::array<std::string, 3> rows[] = {
      {"us-docker.pkg.dev", "google.test", basic_of("oauth2accesstoken:cloud-token")},
      {"team.azurecr.io", "azure.test", "refresh_token=refresh"}};
  for (const auto& [host, cloud, grant] : rows) {
    require_tokens("https://" + host + "/oauth2/token", grant);
    use_clouds();
    const auto ready = registry.answer;
    registry.answer = [ready, early = cloud](const RegistryCall& call) {
      if (call.url.host != early) return ready(call);
      return std::optional(http::json_response(200, R"({"access_token":"revoked"})"));
    };
    EXPECT_THAT(fetch("oci://" + host + "/team/a"), StartsWith("SourceDenied")) << host;
    registry.answer = ready;
    loop.run_for(15s);
    EXPECT_EQ(fetch("oci://" + host + "/team/a"), "") << host;
  }
}

class OciPushTest : public OciSourceTest {
 public:
  OciPushTest() {
    web.files.clear();
    write_text(folder.path() + "/docker/config.json", docker_config_of("registry.test", "u:p"));
    use({{"DOCKER_CONFIG", folder.path() + "/docker"}});
    require_password("u:p");
    registry.answer = [this, guard = registry.answer](const RegistryCall& call) {
      auto refusal = call.url.host == "registry.test" ? guard(call) : std::nullopt;
      return refusal ? std::move(refusal) : accept_upload(call);
    };
  }

  std::optional<http::Response> accept_upload(const RegistryCall& call) {
    if (call.method == "POST") return with_header(202, "Location", upload_url);
    if (call.method != "PUT") return std::nullopt;
    if (call.body == weights && failures-- > 0) return http::text_response(503, "");
    if (call.url.target.contains("/manifests/")) {
      serve_manifest(web, call.body);
    } else {
      EXPECT_EQ(call.url.target, "/upload?state=1&digest=sha256%3A" + sha256_hex(call.body));
      web.files[oci_blob_place(call.body)] = call.body;
    }
    return http::text_response(201, "");
  }

  Result<std::uint64_t> push() {
    FileSource source(loop);
    PushContent content{source, *lora::parse_source_uri("file://" + folder.path() + "/a"), {}};
    content.files = loop.await(source.look(content.uri))->files;
    for (SourceFile& file : content.files) {
      file.sha256 = sha256_hex(file.name == kWeights ? weights : config);
    }
    ArtifactPusher pusher(services(), *lora::parse_source_uri(kOciUri), progress);
    return loop.await(pusher.push(content));
  }

  std::string upload_url = "/upload?state=1";
  int failures = 0;
  std::shared_ptr<Progress> progress = std::make_shared<Progress>();
};

TEST_F(OciPushTest, RetriesABlobAndSkipsThoseThatTheRegistryHas) {
  failures = 2;
  EXPECT_EQ(push().value(), config.size() + weights.size());
  EXPECT_EQ(progress->done_bytes, progress->total_bytes);
  EXPECT_EQ(fetched().value().adapter.revision, digest);
  EXPECT_EQ(push().value(), 0U);
}

TEST_F(OciPushTest, TheTagStaysIfABlobFails) {
  failures = 100;
  EXPECT_THAT(push().error().message, AllOf(HasSubstr(kWeights), HasSubstr("503")));
  EXPECT_FALSE(web.files.contains(oci_manifest_place("latest")));
}

TEST_F(OciPushTest, AnUploadUrlElsewhereGetsNoCredentials) {
  upload_url = "http://storage.test/upload?state=1";
  EXPECT_THAT(push().error().message, HasSubstr("plain http"));
  upload_url = "https://storage.test/upload?state=1";
  EXPECT_TRUE(push());
  EXPECT_FALSE(registry.sent_to("storage.test").contains("Basic"));
}

TEST_F(OciSourceTest, ARegistryInUseKeepsItsSessionAndSchemeAmongManyOthers) {
  registry.is_plain = true;
  registry.answer = [](const RegistryCall& call) -> std::optional<http::Response> {
    if (call.url.target.starts_with("/token")) return http::json_response(200, R"({"token":"t"})");
    if (!call.authorization.empty()) return http::text_response(200, "");
    return with_header(401, "WWW-Authenticate",
                       fmt::format(R"(Bearer realm="{}/token")", call.url.origin()));
  };
  RegistryClient client(services(), RegistryClient::Access::kPull);
  const auto calls_for = [&](std::size_t number) {
    registry.calls.clear();
    const RegistryRequest request{.repository = {fmt::format("localhost:{}", 5000 + number), "a"},
                                  .subject = "a"};
    EXPECT_TRUE(loop.await(client.send(request)));
    return registry.calls.size();
  };
  const std::size_t first_contact = calls_for(0);
  for (std::size_t other = 1; other <= RegistryClient::kSessionsMax; ++other) {
    ASSERT_EQ(calls_for(other), first_contact);
    ASSERT_EQ(calls_for(0), 1U) << other;
  }
  EXPECT_EQ(calls_for(1), first_contact);
}

}  // namespace
}  // namespace dynamod::adapter
