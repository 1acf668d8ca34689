// gs:// and az:// beyond the faults that all sources share: listings, credentials and compression.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <zlib.h>

#include "adapter/sources/cloud/azure_account.h"
#include "adapter/sources/cloud/cloud_listings.h"
#include "adapter/sources/sources_fixture.h"

namespace dynamod::adapter {
namespace {

using ::testing::AllOf;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;

using CloudVariables = std::map<std::string, std::string>;

class CloudSourceTest : public ::testing::Test, public SourceWorld {
 protected:
  CloudSourceTest() { serve_everywhere(); }

  void configure(CloudVariables variables) {
    variables.insert(cloud_env.all().begin(), cloud_env.all().end());
    cloud_env = Env(std::move(variables));
    restart();
  }

  void put(const std::string& key, const std::string& content) {
    web.files[gcs_place(key)] = content;
    web.files[azure_place(key)] = content;
  }

  void refuse_with(int status, const std::string& body) {
    web.look_faults = {{.kind = WebFault::Kind::kStatus, .status = status, .body = body}};
  }

  // Token endpoints are files: the script answers every method alike.
  void configure_tokens() {
    write_text(folder.path() + "/key.json",
               R"({"type":"authorized_user","client_id":"c","client_secret":"s",)"
               R"("refresh_token":"r","token_uri":"https://login.test/t/oauth2/v2.0/token"})");
    serve_token("first");
    configure({{"GOOGLE_APPLICATION_CREDENTIALS", folder.path() + "/key.json"},
               {"AZURE_AUTHORITY_HOST", "login.test"},
               {"AZURE_TENANT_ID", "t"},
               {"AZURE_CLIENT_ID", "c"},
               {"AZURE_CLIENT_SECRET", "s"}});
  }

  void serve_token(const std::string& token) {
    web.files["login.test/t/oauth2/v2.0/token"] = R"({"access_token":")" + token + "\"}";
  }

  const std::vector<std::string> roots = {"gs://bucket/", "az://account/box/"};
};

TEST_F(CloudSourceTest, ListsAdaptersAcrossPagesWithTheirSignatures) {
  put("team/a b+c%41/adapter_config.json", config);
  put("team/a b+c%41/adapter_model.safetensors", weights);
  put("team/a b+c%41/model.sig", "signed");
  put("team/other/README.md", "none");
  for (const std::string& root : roots) {
    const auto candidates = loop.await(store->expand(root + "team/*"));
    ASSERT_TRUE(candidates && candidates->size() == 1) << root;
    EXPECT_EQ(candidates->front().uri, root + "team/a b+c%41");
    const Snapshot& snapshot = candidates->front().snapshot.value();
    EXPECT_EQ(snapshot.files.size(), 2);
    EXPECT_EQ(snapshot.signature.value().size, 6);
    EXPECT_EQ(fetch(candidates->front().uri), "");
  }
}

TEST_F(CloudSourceTest, AnErrorSaysWhatIsThere) {
  put("team/other/README.md", "none");
  for (const std::string& root : roots) {
    EXPECT_THAT(fetch(root + "team/x"),
                StartsWith(fmt::format("SourceNotFound: {0}team/x/: nothing is there; {0}team/ has "
                                       "other/",
                                       root)));
    EXPECT_THAT(fetch(root + "team/other"), HasSubstr("is missing; there is README.md"));
    EXPECT_THAT(fetch(root + "none.tar.gz"), StartsWith("SourceNotFound: " + root + "none.tar.gz"));
  }
}

TEST_F(CloudSourceTest, ANameLongerThanAnyStoreAllowsIsNotKept) {
  put("team/other/README.md", "none");
  put("team/other/" + std::string(5000, 'x'), "none");
  for (const std::string& root : roots) {
    EXPECT_THAT(fetch(root + "team/other"), ::testing::EndsWith("there is README.md"));
  }
}

TEST_F(CloudSourceTest, AnEndlessListingEnds) {
  web.custom = [](const std::string&, const http::Request&) {
    return http::json_response(200, R"({"nextPageToken":"again"})");
  };
  EXPECT_THAT(loop.await(store->expand("gs://bucket/*")).error().message,
              HasSubstr("more than 200 pages"));
}

TEST_F(CloudSourceTest, ARefusalNamesTheIdentity) {
  refuse_with(401, R"({"error":{"message":"Anonymous caller."}})");
  EXPECT_THAT(fetch("gs://bucket/a"),
              StartsWith("SourceDenied: gs://bucket/a/: the server answers 401 Unauthorized: "
                         "Anonymous caller. Asked without credentials: none are in GOOGLE_"));
  refuse_with(409, "<Error><Code>PublicAccessNotPermitted</Code></Error>");
  EXPECT_THAT(fetch("az://account/box/a"),
              AllOf(StartsWith("SourceDenied: "), HasSubstr("Asked without credentials")));
  configure_tokens();
  refuse_with(403, "");
  EXPECT_THAT(fetch("gs://bucket/a"), HasSubstr("Asked as the user of " + folder.path()));
  refuse_with(403, "");
  EXPECT_THAT(fetch("az://account/box/a"), HasSubstr("as the client c of AZURE_CLIENT_SECRET"));
}

TEST_F(CloudSourceTest, ARevokedTokenIsReplacedWithinTheFetch) {
  for (const std::string& root : roots) {
    configure_tokens();
    EXPECT_EQ(fetch(root + "a"), "");
    EXPECT_EQ(web.headers.back().get("Authorization"), "Bearer first");
    loop.run_for(std::chrono::minutes(1));
    serve_token("second");
    refuse_with(401, "");
    EXPECT_EQ(fetch(root + "a"), "");
    EXPECT_EQ(web.headers.back().get("Authorization"), "Bearer second");
  }
}

TEST_F(CloudSourceTest, ARefusedTokenIsNotSentTwice) {
  configure_tokens();
  EXPECT_EQ(fetch("gs://bucket/a"), "");
  loop.run_for(std::chrono::minutes(1));
  web.calls.clear();
  refuse_with(403, "");
  EXPECT_THAT(fetch("gs://bucket/a"), StartsWith("SourceDenied: "));
  EXPECT_THAT(web.calls, ElementsAre(StartsWith("storage."), StartsWith("login.")));
}

TEST_F(CloudSourceTest, NoTokenGoesToAnEmulatorOrOverPlainHttp) {
  configure_tokens();
  configure({{"STORAGE_EMULATOR_HOST", "gcs.test:4443"},
             {"AZURE_STORAGE_CONNECTION_STRING", "BlobEndpoint=http://azurite.test/account"}});
  for (const std::string& root : roots) EXPECT_THAT(fetch(root + "a"), HasSubstr("404"));
  EXPECT_THAT(web.calls, ElementsAre("gcs.test/storage/v1/b/bucket/o", "azurite.test/account/box"));
  for (const http::Headers& sent : web.headers) EXPECT_EQ(sent.get("Authorization"), "");
}

TEST_F(CloudSourceTest, ASasGoesOnlyToItsAccountAndIntoNoError) {
  configure(
      {{"AZURE_STORAGE_ACCOUNT", "account"}, {"AZURE_STORAGE_SAS_TOKEN", "?sp=r&sig=hi%2Bd"}});
  EXPECT_EQ(fetch("az://account/box/a"), "");
  EXPECT_THAT(web.targets, Each(HasSubstr("sp=r&sig=hi%2Bd")));
  for (const std::string quoted : {"hi+d", "hi%2Bd", "sig=hi%2bd"}) {
    refuse_with(403, "<Error><Code>No</Code><Message>bad " + quoted + "</Message></Error>");
    EXPECT_THAT(fetch("az://account/box/a"),
                ::testing::ContainsRegex(
                    R"(No \(bad (sig=)?\*{3}\)\. Asked with the SAS in AZURE_STORAGE_SAS_TOKEN)"));
  }
  web.targets.clear();
  EXPECT_THAT(fetch("az://other/box/a"), HasSubstr("404"));
  EXPECT_THAT(web.targets, ElementsAre(Not(HasSubstr("sig="))));
}

TEST_F(CloudSourceTest, AzureReadsAreConditionalOnTheListedETag) {
  EXPECT_EQ(fetch("az://account/box/a"), "");
  EXPECT_EQ(web.headers.back().get("If-Match"), "\"" + etag_of(weights) + "\"");
}

TEST_F(CloudSourceTest, AnAzureUriInVllmsFormGetsAHint) {
  cloud_env = Env({{"AZURE_STORAGE_ACCOUNT_NAME", "account"}, {"AZURE_TOKEN_CREDENTIALS", "dev"}});
  EXPECT_THAT(fetch("az://box/loras/a"), HasSubstr("write az://account/box/loras/a"));
}

std::string gzipped(std::string content) {
  z_stream stream{};
  deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY);
  std::string packed(deflateBound(&stream, content.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(content.data());
  stream.avail_in = static_cast<uInt>(content.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  deflate(&stream, Z_FINISH);
  packed.resize(stream.total_out);
  deflateEnd(&stream);
  return packed;
}

TEST_F(CloudSourceTest, CompressedObjectsYieldTheirContent) {
  put("z/adapter_config.json", gzipped(config));
  put("z/adapter_model.safetensors", gzipped(weights));
  web.faults = {{}, {}, {}, {.kind = WebFault::Kind::kTruncate, .at = 150}};
  const auto compressed = loop.await(store->fetch("gs://bucket/z", std::make_shared<Watch>()));
  ASSERT_EQ(answer(compressed), "");
  EXPECT_EQ(web.headers.back().get("Accept-Encoding"), "gzip");
  const auto plain = loop.await(store->fetch("gs://bucket/a", std::make_shared<Watch>()));
  EXPECT_EQ(compressed->adapter.digest, plain->adapter.digest);
}

TEST_F(CloudSourceTest, DamagedCompressedObjectsAreRefused) {
  std::string wrong_crc = gzipped(weights);
  wrong_crc[wrong_crc.size() - 6] ^= 1;
  put("z/adapter_config.json", config);
  for (const std::string& stored : {wrong_crc, gzipped(weights) + gzipped(weights)}) {
    put("z/adapter_model.safetensors", stored);
    EXPECT_THAT(fetch("gs://bucket/z"), HasSubstr("is damaged or not one gzip stream"));
    EXPECT_THAT(visible(), IsEmpty());
  }
}

TEST(CloudListings, PreferTheCrcAndFallBackToTheGeneration) {
  const auto composite =
      parse_gcs_object(R"({"name":"a/b#c","size":"9","generation":"17","crc32c":"4waSgw=="})");
  EXPECT_EQ(composite->version, "17");
  EXPECT_EQ(composite->locator, "a/b#c#17");
  DigestCheck check(composite->offered, 9);
  check.add("123456789");
  EXPECT_EQ(composite->offered.kind, OfferedDigest::Kind::kCrc32c);
  EXPECT_EQ(check.difference(), "");
  EXPECT_FALSE(parse_gcs_page(R"({"items":[{"name":"a","size":"1"}]})"));
  EXPECT_FALSE(parse_gcs_page("<html>"));
}

TEST(CloudListings, SkipAzuresDirectoryEntriesAndDecodeNames) {
  const auto page = parse_azure_page(
      "\xEF\xBB\xBF<?xml version=\"1.0\"?><EnumerationResults><Blobs>"
      "<Blob><Name>a</Name><Properties><ResourceType>directory</ResourceType></Properties></Blob>"
      "<Blob><Name>b</Name><Metadata><hdi_isfolder>true</hdi_isfolder></Metadata></Blob>"
      "<Blob><Name Encoded=\"true\">c%20d</Name><Properties><Etag>0x1</Etag>"
      "<Content-Length>3</Content-Length><Content-MD5/></Properties></Blob>"
      "<BlobPrefix><Name>e%20/</Name></BlobPrefix></Blobs><NextMarker/></EnumerationResults>",
      "box");
  ASSERT_EQ(page->objects.size(), 1);
  EXPECT_EQ(page->objects[0].file,
            (SourceFile{.name = "c d", .size = 3, .version = "0x1", .locator = "box/c d"}));
  EXPECT_THAT(page->directories, ElementsAre("box/e%20/"));
  EXPECT_FALSE(parse_azure_page("<html/>", "box"));
}

// "ENDPOINT KEY SAS", or the error.
std::string account_text(const CloudVariables& variables, const std::string& name) {
  const auto account = find_azure_account(Env(variables), name);
  if (!account) return account.error().message;
  return fmt::format("{} {} {}", account->endpoint.text(), account->key, account->sas);
}

TEST(AzureAccount, TakesSettingsOnlyForItsOwnName) {
  const auto connection = [](const char* text) {
    return CloudVariables{{"AZURE_STORAGE_CONNECTION_STRING", text}};
  };
  const std::pair<CloudVariables, const char*> rows[] = {
      {{}, "https://one.blob.core.windows.net/  "},
      {{{"AZURE_STORAGE_ACCOUNT", "one"}, {"AZURE_STORAGE_KEY", "a2V5\n"}},
       "https://one.blob.core.windows.net/ key "},
      {{{"AZURE_STORAGE_ACCOUNT", "two"}, {"AZURE_STORAGE_KEY", "a2V5"}},
       "https://one.blob.core.windows.net/  "},
      {{{"AZURE_STORAGE_ACCESS_KEY", "a2V5"}},
       "AZURE_STORAGE_ACCESS_KEY needs AZURE_STORAGE_ACCOUNT, the account that it is for"},
      {{{"AZURE_STORAGE_ACCOUNT", "one"}, {"AZURE_STORAGE_SAS_TOKEN", "sig=a\r\nb"}},
       "AZURE_STORAGE_SAS_TOKEN has a SAS that is not a URL query with sig="},
      {connection("accountname=one; AccountKey=a2V5;EndpointSuffix=core.cn;"),
       "https://one.blob.core.cn/ key "},
      {connection("AccountName=two;AccountKey=a2V5;BlobEndpoint=http://a.test/two"),
       "https://one.blob.core.windows.net/  "},
      {connection("BlobEndpoint=http://a.test:1/one;SharedAccessSignature=sig=a"),
       "http://a.test:1/one/  sig=a"},
      {connection("BlobEndpoint=https://one.blob.core.cn/;SharedAccessSignature=sig=a"),
       "https://one.blob.core.cn/  sig=a"},
      {connection("BlobEndpoint=https://two.blob.core.cn/;SharedAccessSignature=sig=a"),
       "https://one.blob.core.windows.net/  "},
      {connection("AccountKey=a2V5"), "AZURE_STORAGE_CONNECTION_STRING needs an AccountName"},
      {connection("AccountName=one;AccountKey=!"),
       "AZURE_STORAGE_CONNECTION_STRING has a key that is not base64"},
      {connection("a2V5"),
       "AZURE_STORAGE_CONNECTION_STRING must have the form Name=value;Name=value"},
      {connection("BlobEndpoint=https://a.test/?sig=a"),
       "BlobEndpoint must be an http or https URL without a user or query"},
  };
  for (const auto& [variables, expected] : rows)
    EXPECT_EQ(account_text(variables, "one"), expected);
}

TEST(AzureAccount, ANameCannotChooseTheHost) {
  for (const char* name :
       {"", "a.test/", "a.test#", "a.test?", "a@b", "a:1", "a.b", "a%2f", "a\\"}) {
    EXPECT_EQ(account_text({}, name), "a storage account's name has only a-z and 0-9") << name;
  }
}

// The expected signature is that of azure-storage-blob's SharedKeyCredentialPolicy.
TEST(AzureAccount, SignsAsTheSdkDoes) {
  http::Headers headers{
      {"Range", "bytes=0-9"}, {"If-Match", "\"e\""}, {"x-ms-version", "2021-12-02"}};
  sign_shared_key(headers, {.name = "one", .key = "key"}, "/box/a%20b",
                  {{"prefix", "c d/"}, {"comp", "list"}}, testing::kSimStart);
  EXPECT_EQ(headers.get("x-ms-date"), "Fri, 02 Jan 2026 03:00:00 GMT");
  EXPECT_EQ(headers.get("Authorization"),
            "SharedKey one:gNuqas7+0Y7p0xXbw6rmDDbefG8yw5sojnX6HS90yms=");
}

}  // namespace
}  // namespace dynamod::adapter
