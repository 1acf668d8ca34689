// A store under pinned digests, signatures and allow-lists, with and without cached content.
#include <filesystem>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/secrets/secrets_fixture.h"
#include "adapter/signature/signature_fixture.h"

namespace dynamod::adapter {
namespace {

using ::testing::IsEmpty;
using ::testing::StartsWith;

class StoreTermsTest : public ::testing::Test, public TermsWorld {
 protected:
  StoreTermsTest() { serve_everywhere(); }

  [[nodiscard]] std::string digest() const {
    return "sha256:" + content_digest({{std::string(kAdapterConfigFile), 0, sha256_hex(config)},
                                       {std::string(kWeightsFile), 0, sha256_hex(weights)}});
  }

  // As s3://bucket/signed and https://w.test/signed.tar.
  void serve_signed(const std::string& signature) {
    std::string archive;
    for (const std::string name :
         {"adapter_config.json", "adapter_model.safetensors", "vocab.json", "model.sig"}) {
      const std::string content = recorded(name == "model.sig" ? signature : "adapter/" + name);
      web.files[fmt::format("{}/signed/{}", kBucket, name)] = content;
      archive += tar_entry(name, content);
    }
    web.files["w.test/signed.tar"] = archive + std::string(1024, '\0');
  }

  const std::string other_digest = "sha256:" + std::string(64, '0');
  const lora::SourceTerms trusted{.trust = {recorded("p256.pub")}};
  const lora::SourceTerms distrusted{.trust = {recorded("other.pub")}};
};

TEST_F(StoreTermsTest, AMismatchIsReportedForCachedContentAndDownloadedOnce) {
  const std::string revision = resolve("s3://bucket/a").revision;
  EXPECT_THAT(load("s3://bucket/a", {.terms = {.digest = other_digest}}),
              StartsWith("DigestMismatch"));
  web.sent_bytes = 0;
  for (const std::string& pinned : {std::string(), revision, revision}) {
    EXPECT_EQ(load("s3://bucket/a", {pinned, "uid", {.digest = digest()}}), "");
    EXPECT_THAT(load("s3://bucket/a", {pinned, "uid", {.digest = other_digest}}),
                StartsWith("DigestMismatch"));
  }
  EXPECT_EQ(web.sent_bytes, 0U);
}

TEST_F(StoreTermsTest, AFolderListingTellsAMissingAdapterFromAMissingFolder) {
  const auto list = [this](const std::string& root, const std::string& name) {
    const Pin pin{.terms = {.within = {root}}, .only_lists = true};
    const Result<Resolved> listed = loop.await(store->resolve_for(root + "/" + name, pin));
    return listed ? listed->revision : std::string(to_string(source_reason(listed.error())));
  };
  write_adapter(folder.path() + "/a", {});
  const std::string local = "file://" + folder.path();
  EXPECT_EQ(list("s3://bucket", "a"), resolve("s3://bucket/a").revision);
  EXPECT_EQ(list(local, "a"), resolve(local + "/a").revision);
  EXPECT_EQ(list("s3://bucket", "none"), "SourceNotFound");
  EXPECT_EQ(list(local, "none"), "SourceNotFound");
  EXPECT_EQ(list(local + "/unmounted", "a"), "SourceUnavailable");
  for (const auto& [file, reason] : {std::pair("adapter_config.json", "InvalidAdapter"),
                                     std::pair("adapter_model.safetensors", "SourceNotFound")}) {
    web.files[std::string(kBucket) + "/a/README.md"] = "left over";
    ASSERT_EQ(web.files.erase(std::string(kBucket) + "/a/" + file), 1);
    ASSERT_TRUE(std::filesystem::remove(folder.path() + "/a/" + file));
    EXPECT_EQ(list("s3://bucket", "a"), reason);
    EXPECT_EQ(list(local, "a"), reason);
  }
  web.custom = [](const auto& /*place*/, const auto& /*request*/) {
    return std::optional(http::text_response(404, "<Error><Code>NoSuchBucket</Code></Error>"));
  };
  EXPECT_EQ(list("s3://bucket", "a"), "SourceUnavailable");
}

TEST_F(StoreTermsTest, WithADigestTheContentDecidesAndNotTheRevision) {
  EXPECT_THAT(load("s3://bucket/a", {"files-earlier", "uid"}), StartsWith("SourceChanged"));
  EXPECT_EQ(load("s3://bucket/a", {"files-earlier", "uid", {.digest = digest()}}), "");
  EXPECT_THAT(load("s3://bucket/a", {"files-earlier", "uid"}), StartsWith("SourceChanged"));
}

TEST_F(StoreTermsTest, AResolveDownloadsLargeWeightsOnlyIfNobodyStatesTheirHash) {
  weights = safetensors(
      {{"base_model.model.model.layers.0.self_attn.q_proj.lora_A.weight", {1000, 8}},
       {"base_model.model.model.layers.0.self_attn.q_proj.lora_B.weight", {2200, 1000}}});
  options.part_bytes = kPartBytes;
  restart_agent();
  serve(kStorage);
  serve("w.test/a");
  EXPECT_EQ(resolve("hf://org/a", {.digest = digest()}).digest, digest());
  EXPECT_EQ(resolve("hf://org/a", {.digest = other_digest}).problems.at(0).reason,
            lora::EndpointReason::kDigestMismatch);
  EXPECT_EQ(resolve("hf://org/a", trusted).problems.at(0).reason,
            lora::EndpointReason::kSignatureInvalid);
  EXPECT_LT(web.sent_bytes, weights.size() / 10);
  EXPECT_EQ(resolve("https://w.test/a", {.digest = digest()}).digest, digest());
  EXPECT_GT(web.sent_bytes, weights.size());
}

TEST_F(StoreTermsTest, ASignatureIsCheckedAlsoWhenTheContentIsCached) {
  for (const char* uri : {"s3://bucket/signed", "https://w.test/signed.tar"}) {
    serve_signed("p256.sig");
    const Resolved unsigned_load = resolve(uri);
    const Pin pin{unsigned_load.revision, "uid"};
    const std::string content = "sha256:" + get(uri, pin).value().adapter.digest;
    EXPECT_THAT(load(uri, {pin.revision, "uid", distrusted}), StartsWith("SignatureInvalid"))
        << uri;
    EXPECT_EQ(load(uri, {pin.revision, "uid", trusted}), "") << uri;
    EXPECT_THAT(load(uri, {pin.revision, "uid", distrusted}), StartsWith("SignatureInvalid"))
        << uri;
    restart_agent();
    EXPECT_EQ(resolve(uri, trusted).digest, content) << uri;
    EXPECT_TRUE(get(uri, {.terms = trusted})->was_cached) << uri;
    serve_signed("p384.sig");
    EXPECT_THAT(load(uri, {.terms = trusted}), StartsWith("SignatureInvalid")) << uri;
  }
}

TEST_F(StoreTermsTest, APrefixThatNamesATagAdmitsNoOtherCommitAsARevision) {
  const std::string tagged(40, 'f');
  web.custom = [hub = web.custom, tagged](
                   std::string place,
                   const http::Request& request) -> std::optional<http::Response> {
    if (place.contains("/revision/v1"))
      return http::json_response(200, fmt::format(R"({{"id":"org/a","sha":"{}"}})", tagged));
    if (place.contains(tagged)) place.replace(place.find(tagged), tagged.size(), kCommit);
    return hub(place, request);
  };
  const std::string uri = "hf://org/a@v1";
  EXPECT_EQ(load(uri, {kCommit, "uid", {.allowed = {"hf://org/a"}}}), "");
  EXPECT_THAT(load(uri, {kCommit, "uid", {.allowed = {uri}}}), StartsWith("SourceChanged"));
  EXPECT_EQ(load(uri, {tagged, "uid", {.allowed = {uri}}}), "");

  secrets.put(loop, "team", {{"HF_TOKEN", "hf_team_token"}, {"HF_ENDPOINT", "https://hub.test"}});
  restrict_secret(secrets.objects["team"], uri);
  EXPECT_THAT(load(uri, {kCommit, "uid", {.secret = "team"}}), StartsWith("SourceChanged"));
  EXPECT_EQ(load(uri, {tagged, "uid", {.secret = "team"}}), "");

  restrictions.prefixes = {uri};
  restart_agent();
  EXPECT_THAT(load(uri, {kCommit, "uid"}), StartsWith("SourceChanged"));
}

TEST_F(StoreTermsTest, AnAllowListBindsCachedRevisionsToo) {
  const std::string uri = "https://w.test/team/a";
  web.custom = [](const std::string& place, const http::Request&) -> std::optional<http::Response> {
    if (!place.starts_with("w.test/team/")) return std::nullopt;
    http::Response response = http::text_response(302, "");
    response.headers.set("Location", "/a" + place.substr(place.rfind('/')));
    return response;
  };
  Pin pin{resolve(uri).revision, "uid"};
  ASSERT_EQ(load(uri, pin), "");
  pin.terms.allowed = {"https://w.test/team/"};
  EXPECT_THAT(load(uri, pin), StartsWith("SourceDenied"));
  pin.terms.allowed = {"https://w.test/"};
  EXPECT_EQ(load(uri, pin), "");

  restrictions.prefixes = {"s3://"};
  restart_agent();
  web.calls.clear();
  EXPECT_THAT(load(uri, pin), StartsWith("SourceDenied"));
  EXPECT_THAT(load(uri, {pin.revision, "uid"}), StartsWith("SourceDenied"));
  EXPECT_THAT(web.calls, IsEmpty());
}

}  // namespace
}  // namespace dynamod::adapter
