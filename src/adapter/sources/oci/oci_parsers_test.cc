// Tables for challenges, docker configs, registry hosts and manifests.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/sources/oci/challenge.h"
#include "adapter/sources/oci/docker_config.h"
#include "adapter/sources/oci/manifest.h"
#include "base/document/json.h"
#include "base/text/hash.h"

namespace dynamod::adapter {
namespace {

TEST(RegistryChallenge, PrefersBearerAndReadsQuotedValues) {
  using enum RegistryChallenge::Scheme;
  const std::pair<std::string, std::optional<RegistryChallenge>> rows[] = {
      {R"(Bearer realm="https://t/a",service="s",scope="repository:a:pull,push")",
       RegistryChallenge{kBearer, "https://t/a", "s", "repository:a:pull,push"}},
      {R"(basic realm="a, Bearer \"b\"")", RegistryChallenge{kBasic, R"(a, Bearer "b")"}},
      {R"(Basic realm="r", BEARER Realm = https://t)", RegistryChallenge{kBearer, "https://t"}},
      {R"(Basic, Negotiate abc==, Digest realm="other")", RegistryChallenge{kBasic}},
      {R"(Bearer realm="open)", RegistryChallenge{kBearer, "open"}},
      {"Negotiate", std::nullopt},
      {"= ,,=", std::nullopt},
  };
  for (const auto& [text, challenge] : rows) {
    EXPECT_EQ(parse_registry_challenge({{"Www-Authenticate", text}}), challenge) << text;
  }
}

TEST(RegistryToken, HasALifetimeAndFitsIntoAHeader) {
  EXPECT_EQ(parse_registry_token(R"({"token":"a"})")->lifetime, std::chrono::seconds(60));
  const auto token = parse_registry_token(R"({"access_token":"a","expires_in":999999999999})");
  EXPECT_EQ(token->header, "Bearer a");
  EXPECT_EQ(token->lifetime, std::chrono::hours(1));
  for (const char* text : {"", "[]", R"({"token":"a\r\nX: y"})"}) {
    EXPECT_FALSE(parse_registry_token(text)) << text;
  }
}

TEST(DockerConfig, MatchesKeysAsTheKubeletDoes) {
  const std::tuple<const char*, const char*, bool> rows[] = {
      {"r.test", "oci://R.test/a", true},
      {"https://r.test/v2/", "oci://r.test/a", true},
      {"r.test/team", "oci://r.test/team/a", true},
      {"r.test/team", "oci://r.test/other/a", false},
      {"*.r.test", "oci://eu.r.test/a", true},
      {"*.r.test", "oci://a.eu.r.test/a", false},
      {"*.r.test", "oci://r.test/a", false},
      {"r.*", "oci://r.test:5000/a", false},
      {"r.test", "oci://r.test.example/a", false},
      {"r.test:5000", "oci://r.test/a", false},
      {"[::1]:5000", "oci://[::1]:5000/a", true},
      {"https://index.docker.io/v1/", "oci://docker.io/a", true},
      {"https://index.docker.io/v1/", "oci://r.test/a", false},
  };
  for (const auto& [key, uri, matches] : rows) {
    const std::string text = fmt::format(R"({{"auths":{{"{}":{{"auth":"dTpwOnE="}}}}}})", key);
    const auto match = match_docker_config(text, oci_repository(*lora::parse_source_uri(uri)));
    ASSERT_EQ(match.value().logins.size(), matches ? 1U : 0U) << key << " " << uri;
    if (matches) EXPECT_EQ(match->logins[0].password, "p:q");
  }
}

TEST(DockerConfig, AsksTheCredentialStoreOnlyAboutRegistriesThatItKnows) {
  const auto helper_for = [](const char* host) {
    const char* text =
        R"({"auths":{"r.test":{}},"credsStore":"all","credHelpers":{"h.test":"one"}})";
    return match_docker_config(text, {host, "a"})->helper;
  };
  EXPECT_EQ(helper_for("r.test"), "all");
  EXPECT_EQ(helper_for("gcr.io"), "all");
  EXPECT_EQ(helper_for("h.test"), "one");
  EXPECT_EQ(helper_for("stranger.test"), "");
  for (const char* text : {"secret", R"({"auths":{"r.test":{"auth":"secret"}}})",
                           R"({"credHelpers":{"r.test":"../secret"}})"}) {
    EXPECT_FALSE(match_docker_config(text, {"r.test", "a"}).error().message.contains("secret"));
  }
}

TEST(DockerConfig, AsksACloudsStoreOnlyAboutThatCloud) {
  const std::pair<std::string, std::string> rows[] = {
      {"ecr-login", "123456789012.dkr.ecr.eu-west-1.amazonaws.com"},
      {"gcloud", "gcr.io"},
      {"gcr", "gcr.io"},
      {"acr-env", "team.azurecr.io"}};
  for (const auto& [store, own_host] : rows) {
    const std::string text = R"({"credsStore":")" + store + "\"}";
    for (const auto& [other, host] : rows)
      EXPECT_EQ(match_docker_config(text, {host, "a"})->helper, host == own_host ? store : "")
          << host;
  }
}

TEST(RegistryHost, BelongsToACloudOnlyByItsOwnNames) {
  using enum RegistryCloud;
  const std::pair<const char*, RegistryCloud> rows[] = {
      {"123456789012.dkr.ecr.eu-west-1.amazonaws.com", kAws},
      {"123456789012.dkr.ecr.cn-north-1.amazonaws.com.cn", kAws},
      {"123456789012.dkr-ecr.us-gov-west-1.on.aws", kAws},
      {"123456789012.dkr.ecr.s3.amazonaws.com", kNone},
      {"123456789012.dkr.ecr.s3-eu-west-1.amazonaws.com", kNone},
      {"123456789012.dkr.ecr.s3.eu-west-1.amazonaws.com", kNone},
      {"123456789012.dkr.ecr.eu-west-1.amazonaws.com.test", kNone},
      {"europe-docker.pkg.dev", kGoogle},
      {"eu.gcr.io", kGoogle},
      {"notgcr.io", kNone},
      {"gcr.io:8443", kNone},
      {"team.azurecr.io", kAzure},
      {"team.azurecr.io.test", kNone},
  };
  for (const auto& [host, cloud] : rows) EXPECT_EQ(registry_cloud(host), cloud) << host;
  for (const char* host : {"localhost", "127.1.2.3:5000", "[::1]:5000"}) {
    EXPECT_TRUE(is_loopback_registry(host)) << host;
  }
  for (const char* host : {"localhost.test", "127.0.0.1.test", "10.0.0.1"}) {
    EXPECT_FALSE(is_loopback_registry(host)) << host;
  }
  const OciRepository hub = oci_repository(*lora::parse_source_uri("oci://docker.io/a"));
  EXPECT_EQ(registry_url(hub, "https", "x")->text(), "https://registry-1.docker.io/v2/library/a/x");
}

// The names of the selected files, or the error.
std::string selection_of(const std::vector<std::string>& paths) {
  std::vector<SourceFile> files;
  for (const std::string& path : paths) files.push_back({.name = path, .sha256 = sha256_hex(path)});
  const auto snapshot = select_layers("X", parse_oci_manifest(encode_oci_manifest(files))->layers);
  if (!snapshot) return snapshot.error().message;
  std::string names = snapshot->signature ? "signed " : "";
  for (const SourceFile& file : snapshot->files) names += file.name + " ";
  return names;
}

TEST(SelectLayers, TakesOneAdaptersFilesByTheirLastNames) {
  using ::testing::HasSubstr;
  const std::string config = "adapter_config.json";
  const std::string weights = "adapter_model.safetensors";
  const std::string both = config + " " + weights + " ";
  EXPECT_EQ(selection_of({config, weights, "README.md", "logs.zip", "model.sig"}),
            "signed " + both);
  EXPECT_EQ(selection_of({"../../" + config, "/etc/" + weights}), both);
  EXPECT_EQ(selection_of({config, weights, "checkpoint-1/" + config, "checkpoint-1/model.sig"}),
            both);
  EXPECT_EQ(selection_of({"adapter.tar.gz", "model.sig"}), "layer-0.tar model.sig ");
  EXPECT_THAT(selection_of({"a/" + config, "b/" + config}), HasSubstr("2 adapters"));
  EXPECT_THAT(selection_of({config, "adapter_model.bin"}), HasSubstr("pickle"));
  EXPECT_THAT(selection_of({"model.gguf"}), HasSubstr("is missing; there is model.gguf"));
}

TEST(ParseOciManifest, ReadsTheSameImageOnEveryArchitecture) {
  const auto entry = [](char digit, const std::string& architecture) {
    return R"({"size":1,"digest":"sha256:)" + std::string(64, digit) +
           R"(","platform":{"os":"linux","architecture":")" + architecture + "\"}}";
  };
  EXPECT_EQ(parse_oci_manifest(R"({"manifests":[)" + entry('a', "arm64") + "," +
                               entry('b', "amd64") + "]}")
                ->child_digest,
            "sha256:" + std::string(64, 'b'));
  const auto image = parse_oci_manifest(
      R"({"config":{"mediaType":"application/vnd.oci.image.config.v1+json"},"layers":[)" +
      entry('a', "") + "]}");
  ASSERT_TRUE(image->is_image);
  const Snapshot snapshot = image_layers("X", std::vector(11, image->layers.front())).value();
  EXPECT_TRUE(std::ranges::is_sorted(snapshot.files, {}, &SourceFile::name));
  EXPECT_FALSE(image_layers("X", {}));
  EXPECT_FALSE(image_layers("X", std::vector(129, image->layers.front())));
}

TEST(SelectLayers, SkipsTheCheckpointsOfAModelKit) {
  std::vector<OciLayer> layers;
  json::array parts;
  for (int step = 0; step < 40; ++step) {
    for (const char* name : {"adapter_config.json", "adapter_model.safetensors"}) {
      const std::string path = (step == 7 ? "" : "checkpoint-" + std::to_string(step) + "/") + name;
      layers.push_back({.sha256 = sha256_hex(path), .packing = OciLayer::Packing::kArchive});
      parts.push_back(json::object{{"path", path}, {"digest", "sha256:" + sha256_hex(path)}});
    }
  }
  name_kit_layers(layers, encode_json(json::object{{"model", json::object{{"parts", parts}}}}));
  const Snapshot snapshot = select_layers("X", layers).value();
  ASSERT_EQ(snapshot.files.size(), 2U);
  EXPECT_EQ(snapshot.files.front().sha256, sha256_hex("adapter_config.json"));
}

TEST(ParseOciManifest, RefusesWhatIsNotOneArtifact) {
  const std::string digest = R"("digest":"sha256:)" + std::string(64, 'a') + "\"";
  const std::pair<std::string, const char*> rows[] = {
      {"<html>", "not a JSON object"},
      {R"({"fsLayers":[]})", "container image"},
      {R"({"manifests":[{)" + digest + "},{" + digest + "}]}", "index of 2 artifacts"},
      {R"({"manifests":[{"digest":"../../other"}]})", "not SHA-256"},
      {R"({"layers":[7]})", "not SHA-256"},
      {R"({"layers":[{"size":-1,)" + digest + "}]}", "no valid size"},
  };
  for (const auto& [text, message] : rows) {
    const auto manifest = parse_oci_manifest(text);
    ASSERT_FALSE(manifest) << text;
    EXPECT_THAT(manifest.error().message, ::testing::HasSubstr(message)) << text;
  }
}

}  // namespace
}  // namespace dynamod::adapter
