// oci://, gs:// and az://: their forms, their redaction, and advice for other spellings.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/lora/source_uri.h"

namespace dynamod::lora {
namespace {

using TextPair = std::pair<std::string, std::string>;

const std::string kManifestDigest = "sha256:" + std::string(64, 'a');

TEST(ParseStoreUri, AcceptsEachFormAndShowsItWhole) {
  using enum SourceScheme;
  const std::pair<std::string, SourceUri> rows[] = {
      {"oci://ghcr.io/team/sql", {kOci, "ghcr.io", "team/sql", "", "", ""}},
      {"oci://h:5000/a__b:V1.0", {kOci, "h:5000", "a__b", "V1.0", "", ""}},
      {"oci://h:5000/a@" + kManifestDigest, {kOci, "h:5000", "a", kManifestDigest, "", ""}},
      {"oci://[::1]:5000/a:v@" + kManifestDigest,
       {kOci, "[::1]:5000", "a", kManifestDigest, "", ""}},
      {"gs://my_bucket/my lora@2/", {kGs, "my_bucket", "my lora@2/", "", "", ""}},
      {"az://account1/loras/sql/v1", {kAz, "account1", "loras/sql/v1", "", "", ""}},
  };
  for (const auto& [text, uri] : rows) {
    const auto parsed = parse_source_uri(text);
    ASSERT_TRUE(parsed) << text << ": " << parsed.error().message;
    EXPECT_EQ(*parsed, uri) << text;
    EXPECT_EQ(source_text(text), text);
    EXPECT_EQ(redact_uris_in(text + ": not found"), text + ": not found");
    EXPECT_EQ(source_uri_advice(text), "") << text;
  }
}

TEST(ParseStoreUri, NamesThePartThatIsWrong) {
  const TextPair rows[] = {
      {"oci://", "a registry and a repository"},
      {"oci://model:v1", "a registry and a repository"},
      {"oci://h:port/a", "a registry and a repository"},
      {"oci://user:secret@h/a", "must not have credentials"},
      {"oci://user:1/secret@h/a", "64 hexadecimal digits"},
      {"oci://h/Team/a", "repository of a-z"},
      {"oci://h/a/../b", "repository of a-z"},
      {"oci://h/a/", "repository of a-z"},
      {"oci://h/a?secret", "repository of a-z"},
      {"oci://h/a:", "a tag of"},
      {"oci://h/a:v/../../b", "a tag of"},
      {"oci://h/a@v1", "64 hexadecimal digits"},
      {"gs://key:secret@b/k", "must name a bucket"},
      {"gs://b/", "must name a path"},
      {"gs://b/a/../k", R"("." or "..")"},
      {"az://my-container/a/b", "storage account"},
      {"az://account//a", "must name a container"},
      {"az://account/c", "must name a path"},
      {"az://account/c/a?sig=secret", "belong in a Secret"},
      {"az://account/c/a\\..\\b", "backslash"},
  };
  for (const auto& [text, message] : rows) {
    const auto parsed = parse_source_uri(text);
    ASSERT_FALSE(parsed) << text;
    EXPECT_THAT(parsed.error().message, ::testing::HasSubstr(message)) << text;
    EXPECT_FALSE(parsed.error().message.contains("secret")) << text;
  }
}

TEST(RedactStoreUri, HidesPasswordsBesidePortsAndDigests) {
  const TextPair rows[] = {
      {"oci://u:p@h:5000/a@" + kManifestDigest, "oci://***@h:5000/a@" + kManifestDigest},
      {"oci://u:12/p@h/a:v@" + kManifestDigest, "oci://***@h/a:v@" + kManifestDigest},
      {"oci://u:p@" + kManifestDigest, "oci://***@" + kManifestDigest},
      {"oci://token@h/a:v", "oci://***@h/a:v"},
      {"gs://key:123/k", "gs://***/k"},
      {"az://account/c/a?sig=1", "az://account/c/a?***"},
  };
  for (const auto& [text, shown] : rows) {
    EXPECT_EQ(redact_uri(text), shown);
    EXPECT_EQ(redact_uri(shown), shown);
  }
}

TEST(StoreUriAdvice, RespellsBrowsersAndOtherTools) {
  const TextPair rows[] = {
      {"gcs://b/k", "gs://b/k"},
      {"gs://b/k/adapter_config.json", "gs://b/k"},
      {"https://storage.googleapis.com/b/a%20b", "gs://b/a b"},
      {"https://b.storage.googleapis.com/k", "gs://b/k"},
      {"https://console.cloud.google.com/storage/browser/b/k;tab=objects?project=p", "gs://b/k"},
      {"https://account.blob.core.windows.net/c/k", "az://account/c/k"},
      {"abfss://c@account.dfs.core.windows.net/k", "az://account/c/k"},
      {"az://account.blob.core.windows.net/c/k", "az://account/c/k"},
      {"docker://team/a:v1", "oci://docker.io/team/a:v1"},
      {"oras://h:5000/a@" + kManifestDigest, "oci://h:5000/a@" + kManifestDigest},
      {"ghcr.io/team/a", "oci://ghcr.io/team/a"},
      {"localhost:5000/a:v1", "oci://localhost:5000/a:v1"},
      {"https://ghcr.io/team/a:v1", "oci://ghcr.io/team/a:v1"},
      {"https://hub.docker.com/r/team/a/tags", "oci://docker.io/team/a"},
  };
  for (const auto& [text, uri] : rows) {
    EXPECT_EQ(source_uri_advice(text), "write " + uri + " instead") << text;
  }
  for (const char* text :
       {"https://account.blob.core.windows.net/c/a.zip?sig=x", "docker://user:secret@h/a",
        "user:secret@ghcr.io/a:v1", "abfss://key:secret@account.dfs.core.windows.net/k"}) {
    EXPECT_EQ(source_uri_advice(text), "") << text;
  }
}

}  // namespace
}  // namespace dynamod::lora
