// What is special about S3, Hugging Face and web servers. What goes wrong at all sources alike is
// in source_faults_test.cc.
#include <deque>
#include <optional>
#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/sources/sources_fixture.h"

namespace dynamod::adapter {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;

class SourcesTest : public ::testing::Test, public SourceWorld {};

TEST_F(SourcesTest, ServersWithoutRangesAreReadInOneGo) {
  serve("w.test/a");
  web.has_ranges = false;
  web.faults = {{}, {.kind = WebFault::Kind::kReset, .at = 40'000}};
  EXPECT_EQ(fetch("http://w.test/a"), "");
}

// Memory for what comes next is taken beside the writing, in any order.
TEST_F(SourcesTest, ALargeFileComesWhole) {
  constexpr std::uint64_t kSize = std::uint64_t{13} << 20;
  options.part_bytes = std::uint64_t{6} << 20;
  write_adapter(folder.path() + "/a", {.rank = 200'000});
  weights = *read_small(folder.path() + "/a/adapter_model.safetensors", kSize);
  serve("w.test/a");
  web.has_digests = true;
  for (const std::uint64_t breaks_at : {0U, 2'000'000U, 5'000'000U}) {
    restart();
    web.faults = {{}, {.kind = WebFault::Kind::kReset, .at = breaks_at}};
    EXPECT_EQ(fetch("http://w.test/a"), "") << breaks_at;
    ASSERT_TRUE(remove_tree(folder.path() + "/cache"));
  }
}

// Each stream has its buffers, so their number is what bounds memory.
TEST_F(SourcesTest, DownloadsShareTheStreams) {
  options = {.part_bytes = 4096, .streams = 8};
  restart();
  web.faults = {{.kind = WebFault::Kind::kSlow, .times = 10'000}};
  std::deque<std::optional<Result<Fetched>>> fetched;
  TaskGroup tasks(loop.executor());
  for (const std::string place : {"w.test/a", "w.test/b", "w.test/c", "w.test/d"}) {
    serve(place);
    tasks.spawn(place, fetch_beside(store.get(), "http://" + place, std::make_shared<Watch>(),
                                    &fetched.emplace_back()));
  }
  loop.run_for(std::chrono::seconds(8));  // those that began first have ended a part
  EXPECT_EQ(web.open_bodies, options.streams);
  loop.await(tasks.wait_idle());
  for (const auto& one : fetched) EXPECT_EQ(answer(*one), "");
}

// Nothing says whether a second part, or what is on disk, is of the same version as the first.
TEST_F(SourcesTest, WithoutVersionsNothingIsJoined) {
  serve("w.test/a");
  web.has_versions = false;
  web.faults = {{},
                {.kind = WebFault::Kind::kReset, .at = 40'000},
                {.kind = WebFault::Kind::kRefused, .times = 100}};
  EXPECT_THAT(fetch("http://w.test/a"), HasSubstr("refused"));
  web.faults.clear();
  restart();
  web.files["w.test/a/adapter_model.safetensors"].replace(weights.size() - 60'000, 60'000, 60'000,
                                                          '\2');
  const auto fetched = loop.await(store->fetch("http://w.test/a", std::make_shared<Watch>()));
  ASSERT_TRUE(fetched) << fetched.error().message;
  EXPECT_EQ(*read_small(fetched->adapter.folder + "/adapter_model.safetensors", 1 << 20),
            web.files["w.test/a/adapter_model.safetensors"]);
}

TEST_F(SourcesTest, WithoutVersionsAQueryMayNameTheContent) {
  const std::string other = weights.substr(0, weights.size() - 1) + '\2';
  web.has_versions = false;
  web.custom = [&](const std::string& place,
                   const http::Request&) -> std::optional<http::Response> {
    web.files["w.test/a/adapter_config.json"] = config;
    web.files["w.test/a/adapter_model.safetensors"] = place.ends_with("?id=1") ? weights : other;
    return std::nullopt;
  };
  std::optional<Result<Fetched>> one;
  std::optional<Result<Fetched>> two;
  TaskGroup tasks(loop.executor());
  const auto watch = std::make_shared<Watch>();
  tasks.spawn("one", fetch_beside(store.get(), "http://w.test/a?id=1", watch, &one));
  tasks.spawn("two", fetch_beside(store.get(), "http://w.test/a?id=2", watch, &two));
  ASSERT_TRUE(loop.run_until([&] { return one && two; }));
  ASSERT_TRUE(*one && *two);
  EXPECT_NE((*one)->adapter.digest, (*two)->adapter.digest);
  loop.await(tasks.stop());
}

// Adapters of one rank are of one size, and those of one upload of one date.
TEST_F(SourcesTest, ADateIsNoNameOfTheContent) {
  web.has_versions = false;
  std::set<std::string> digests;
  const std::pair<const char*, const char*> rows[] = {{"http://w.test/a?v=1", ""},
                                                      {"http://w.test/a?v=2", ""},
                                                      {"http://other@w.test/a?v=2", ""},
                                                      {"http://w.test/a?v=2", "W/\"new\""}};
  for (const auto& [uri, tag] : rows) {
    ++weights.back();
    serve("w.test/a");
    web.file_headers = {{"Last-Modified", "Fri, 02 Jan 2026 03:04:05 GMT"}, {"ETag", tag}};
    const auto fetched = loop.await(store->fetch(uri, std::make_shared<Watch>()));
    ASSERT_TRUE(fetched) << fetched.error().message;
    EXPECT_TRUE(digests.insert(fetched->adapter.digest).second) << uri << " " << tag;
  }
}

TEST_F(SourcesTest, AServerThatTalksNonsenseIsNoFaultOfTheAdapter) {
  for (const std::string& body : {std::string("<html/>"), std::string("[]"), std::string(100, '['),
                                  std::string(kTextAnswerMax + 1, ' ')}) {
    web.custom = [&body](const std::string&, const http::Request&) {
      return http::text_response(200, body);
    };
    for (const char* uri : {"s3://bucket/a", "hf://org/a"}) {
      EXPECT_THAT(fetch(uri), StartsWith("SourceUnavailable: ")) << uri << body.substr(0, 9);
    }
  }
}

TEST_F(SourcesTest, AWrongSettingIsNamed) {
  hub.endpoint = "hf-mirror.com";
  EXPECT_THAT(fetch("hf://org/a"), StartsWith("SourceUnavailable: HF_ENDPOINT: "));
  env = Env({{"AWS_ENDPOINT_URL", "minio:9000"}, {"HOME", folder.path()}});
  EXPECT_THAT(fetch("s3://bucket/a"), StartsWith("SourceUnavailable: AWS_ENDPOINT_URL"));
  env = Env(
      {{"AWS_WEB_IDENTITY_TOKEN_FILE", "/none"}, {"AWS_ROLE_ARN", "r"}, {"HOME", folder.path()}});
  EXPECT_THAT(fetch("s3://bucket/a"), StartsWith("SourceDenied: credentials for S3: "));
  EXPECT_THAT(fetch("s3://bucket/a.tar?versionId=1"), HasSubstr("names a versionId"));
}

TEST_F(SourcesTest, AWebServersFolderSaysWhatIsWrongWithTheWeights) {
  web.files["w.test/a/adapter_config.json"] = config;
  web.files["w.test/a/adapter_model.bin"] = "x";
  EXPECT_THAT(fetch("http://w.test/a"), HasSubstr("has its weights as pickle"));
  web.files["w.test/a/adapter_model.safetensors"] = "";
  EXPECT_THAT(fetch("http://w.test/a"),
              StartsWith("InvalidAdapter: adapter_model.safetensors: 0 bytes"));
}

TEST(ResolveLocation, FindsASchemeOnlyAtTheStart) {
  const Url base = *parse_url("http://h/a/b");
  EXPECT_EQ(resolve_location(base, "/x?from=https://y")->text(), "http://h/x?from=https://y");
  EXPECT_EQ(resolve_location(base, "https://y/x")->text(), "https://y/x");
}

TEST(ResolveLocation, ResolvesRelativeReferences) {
  const Url base = *parse_url("http://h/a/b/c?old=/1");
  const std::pair<const char*, const char*> rows[] = {{"?new", "/a/b/c?new"},
                                                      {"#part", "/a/b/c?old=/1"},
                                                      {"x", "/a/b/x"},
                                                      {"./x/", "/a/b/x/"},
                                                      {".", "/a/b/"},
                                                      {"..", "/a/"},
                                                      {"../x?y=/../z", "/a/x?y=/../z"},
                                                      {"../../../../x", "/x"},
                                                      {"x/../y", "/a/b/y"},
                                                      {"x//../y", "/a/b/x/y"},
                                                      {"..x/%2E", "/a/b/..x/%2E"},
                                                      {"/signed/../key", "/signed/../key"}};
  for (const auto& [location, target] : rows)
    EXPECT_EQ(resolve_location(base, location)->text(), base.origin() + target) << location;
}

TEST_F(SourcesTest, ASizeThatNoAdapterHasIsRefused) {
  std::string size;
  web.custom = [&size](const std::string& place, const http::Request&) {
    if (place.starts_with("hub.test")) {
      return http::json_response(
          200,
          fmt::format(R"({{"sha":"ab","siblings":[{{"rfilename":"adapter_config.json",)"
                      R"("size":{0}}},{{"rfilename":"adapter_model.safetensors","size":{0}}}]}})",
                      size));
    }
    if (place.starts_with(kBucket)) {
      std::string objects;
      for (const std::string_view name : {kAdapterConfigFile, kWeightsFile}) {
        objects += fmt::format("<Contents><Key>a/{}</Key><Size>{}</Size></Contents>", name, size);
      }
      return http::text_response(200, "<ListBucketResult>" + objects + "</ListBucketResult>");
    }
    http::Response response{.status = 206};
    response.headers.set("Content-Range", "bytes 0-0/" + size);
    return response;
  };
  const std::pair<const char*, const char*> rows[] = {
      {"http://w.test/a", "18446744073709551615"}, {"http://w.test/a", "9223372036854775808"},
      {"http://w.test/a.tar", "1125899906842625"}, {"s3://bucket/a", "18446744073709551615"},
      {"hf://org/a", "9223372036854775807"},
  };
  for (const auto& [uri, said] : rows) {
    size = said;
    const std::string answer = fetch(uri);
    // A config has a smaller limit of its own.
    const bool is_archive = std::string_view(uri).ends_with(".tar");
    EXPECT_THAT(answer, StartsWith("InvalidAdapter: ")) << uri;
    EXPECT_THAT(answer, HasSubstr(size + (is_archive ? " bytes: no adapter is that large"
                                                     : " bytes, more than the limit")));
  }
}

// An MD5 is of what the answer has: of the whole file only where there are no ranges.
TEST(DescribeFile, TakesTheDigestOfTheWhole) {
  const http::Headers headers = {{"Content-Length", "9"},
                                 {"Content-Range", "bytes 0-0/9"},
                                 {"Content-MD5", "JfnnlDI7RTiF9RgfG2JNCw=="}};
  const auto whole = describe_file({.status = 200, .headers = headers});
  ASSERT_TRUE(whole);
  DigestCheck check(whole->offered, 9);
  check.add("123456789");
  EXPECT_EQ(check.difference(), "");
  EXPECT_EQ(whole->offered.kind, OfferedDigest::Kind::kMd5);
  const auto part = describe_file({.status = 206, .headers = headers});
  ASSERT_TRUE(part);
  EXPECT_EQ(part->offered.kind, OfferedDigest::Kind::kNone);
}

TEST_F(SourcesTest, SecretsGoToTheirHostAlone) {
  serve("other.test/a");
  web.custom = [](const std::string& place, const http::Request&) -> std::optional<http::Response> {
    if (!place.starts_with("w.test")) return std::nullopt;
    http::Response response = http::text_response(302, "");
    response.headers.set("Location", "http://other.test" + place.substr(6));
    return response;
  };
  EXPECT_EQ(fetch("http://user:pass@w.test/a"), "");
  for (std::size_t i = 0; i < web.calls.size(); ++i) {
    const bool is_home = web.calls[i].starts_with("w.test");
    EXPECT_EQ(web.headers[i].get("Authorization"), is_home ? "Basic dXNlcjpwYXNz" : "");
  }
}

TEST_F(SourcesTest, AFolderThatIsNoneSaysWhatToName) {
  EXPECT_THAT(fetch("http://w.test/none"),
              HasSubstr("name the directory that holds them, or an archive"));
  web.files["w.test/x.tar.gz"] = "this is no archive";
  EXPECT_THAT(fetch("http://w.test/x.tar.gz"), HasSubstr("the archive cannot be read"));
  EXPECT_THAT(partial(), IsEmpty());
}

TEST_F(SourcesTest, AnArchiveIsUnpackedWhereverItsFilesPoint) {
  web.files["w.test/a.tar"] = tar_entry("../../a/adapter_config.json", config) +
                              tar_entry("/a/adapter_model.safetensors", weights) +
                              tar_entry("/a/notes.txt", "left where they are") +
                              std::string(1024, '\0');
  EXPECT_EQ(fetch("http://w.test/a.tar"), "");
  EXPECT_EQ(store->cache().list()->front().files.size(), 2U);
  serve("w.test/a");
  EXPECT_EQ(fetch("http://w.test/a"), "");
  EXPECT_EQ(visible().size(), 1U);  // the same content
}

TEST_F(SourcesTest, AnAdapterIsFoundAmongAHundredThousandFiles) {
  serve_everywhere();
  for (int i = 0; i < 100'000; ++i) {
    web.files[fmt::format("{}/a/{:06}", kBucket, i)] = "";
    web.files[fmt::format("{}/{:06}", kStorage, i)] = "";
  }
  web.files[std::string(kBucket) + "/a/../adapter_config.json"] = "of somebody else";
  EXPECT_EQ(fetch("s3://bucket/a"), "");
  EXPECT_EQ(web.calls.size(),
            101U + 1 + 1 + 4);  // pages; a digest; the config; parts of the weights
  EXPECT_EQ(fetch("hf://org/a"), "");
  EXPECT_EQ(
      std::ranges::count(web.calls, fmt::format("hub.test/api/models/org/a/tree/{}", kCommit)),
      101);
}

// --- S3 ---

TEST_F(SourcesTest, S3ListsAndReadsSigned) {
  serve_everywhere();
  serve(std::string(kBucket) + "/team/a + b");
  serve(std::string(kBucket) + "/team/a%20%2B%20b");  // as it stands on the wire
  EXPECT_EQ(fetch("s3://bucket/team/a + b"), "");
  EXPECT_THAT(
      web.headers.front().get("Authorization"),
      StartsWith("AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20260102/us-east-1/s3/aws4_request"));
}

Async<> fetch_candidate_beside(Store* store, Candidate candidate,
                               std::optional<Result<Fetched>>* fetched) {
  *fetched = co_await store->fetch_candidate(std::move(candidate), std::make_shared<Watch>());
  co_return Result<>();
}

TEST_F(SourcesTest, S3ListsAllAdaptersOfAPrefixAtOnce) {
  options.part_bytes = kPartBytes;
  restart();
  serve_everywhere();
  const std::string team = std::string(kBucket) + "/team/";
  for (char c = 'a'; c <= 't'; ++c) {
    weights.back() = c;
    serve(team + c);
  }
  serve(team + "a/checkpoint-1");
  web.files[team + "base/vocab.json"] = "{}";
  for (int i = 0; i < 1000; ++i) web.files[fmt::format("{}k/{}.png", team, i)] = "";
  const auto candidates = loop.await(store->expand("s3://bucket/team/*"));
  ASSERT_TRUE(candidates) << candidates.error().message;
  ASSERT_EQ(candidates->size(), 20U);
  EXPECT_EQ(candidates->front().uri, "s3://bucket/team/a");
  std::deque<std::optional<Result<Fetched>>> fetched;
  TaskGroup tasks(loop.executor());
  for (const Candidate& candidate : *candidates) {
    tasks.spawn("fetch", fetch_candidate_beside(store.get(), candidate, &fetched.emplace_back()));
  }
  loop.await(tasks.wait_idle());
  for (const auto& one : fetched) EXPECT_EQ(answer(*one), "");
  EXPECT_EQ(visible().size(), 20U);
  EXPECT_EQ(web.calls.size(), 2U + 2 * 20);  // pages, files
  web.sent_bytes = 0;
  EXPECT_EQ(fetch("s3://bucket/team/b/"), "");
  EXPECT_EQ(web.sent_bytes, 0U);
}

TEST_F(SourcesTest, ASampleIsOnePageOfAnyDepth) {
  serve_everywhere();
  const std::string team = std::string(kBucket) + "/team/";
  for (const std::string& directory : {team + "a", team + "b/c", team + "z"}) serve(directory);
  serve(std::string(kBucket) + "/teams");
  for (int i = 0; i < 1000; ++i) web.files[fmt::format("{}k/{}.png", team, i)] = "";
  const std::vector<std::string> first{"s3://bucket/team/a", "s3://bucket/team/b/c"};
  EXPECT_EQ(loop.await(store->sample("s3://bucket/team")).value(), first);
  EXPECT_EQ(web.calls.size(), 1U);
  EXPECT_EQ(loop.await(store->sample("s3://bucket/team/")).value(), first);
  EXPECT_EQ(loop.await(store->sample("s3://bucket")).value().back(), first.back());
  EXPECT_TRUE(loop.await(store->sample("s3://bucket/none/")).value().empty());
  EXPECT_TRUE(loop.await(store->sample("http://w.test/team/")).value().empty());
}

TEST_F(SourcesTest, WhatAListDoesNotSayIsLookedAt) {
  serve_everywhere();  // the weights have several parts
  web.files[std::string(kBucket) + "/half/adapter_config.json"] = config;
  const auto candidates = loop.await(store->expand("s3://bucket/*"));
  ASSERT_TRUE(candidates) << candidates.error().message;
  ASSERT_EQ(candidates->size(), 2U);
  for (const Candidate& candidate : *candidates) EXPECT_FALSE(candidate.snapshot) << candidate.uri;
  EXPECT_EQ(loop.await(store->expand("s3://bucket/a/*")).error().message,
            "s3://bucket/a/: no directory there has an adapter_config.json");
  EXPECT_THAT(loop.await(store->expand("http://w.test/*")).error().message,
              HasSubstr("is for s3://, gs:// and az://"));
}

TEST_F(SourcesTest, S3sOwnChecksumIsCompared) {
  const std::string tar = tar_entry("adapter_config.json", config) +
                          tar_entry("adapter_model.safetensors", weights) + std::string(1024, '\0');
  serve(std::string(kBucket) + "/a");
  web.files[std::string(kBucket) + "/a.tar"] = tar;
  std::string digest;
  int failures = 0;
  int failure = 503;
  web.custom = [&](const std::string& place,
                   const http::Request& request) -> std::optional<http::Response> {
    if (request.method != "HEAD") return list_bucket(web, place);
    if (--failures >= 0) return http::text_response(failure, "");
    http::Response response;
    response.headers.set("x-amz-checksum-sha256", encode_base64(digest));
    return response;
  };
  for (const auto& [uri, content] :
       {std::pair("s3://bucket/a", weights), {"s3://bucket/a.tar", tar}}) {
    digest = sha256("something else");
    failures = 1;  // which say nothing about digests
    EXPECT_THAT(fetch(uri), HasSubstr("it was damaged on the way or in the store"));
    digest = sha256(content);
    EXPECT_EQ(fetch(uri), "");
  }
  failures = 100;
  failure = 501;  // a server that has no digests
  EXPECT_EQ(fetch("s3://bucket/a"), "");
}

TEST_F(SourcesTest, S3SaysWhoWasRefusedAndWhatIsThere) {
  web.faults = {
      {.kind = WebFault::Kind::kStatus,
       .status = 403,
       .body = "<Error><Code>AccessDenied</Code><Message>Access Denied</Message></Error>"}};
  const std::string denied = fetch("s3://bucket/a");
  EXPECT_THAT(denied, StartsWith("SourceDenied: s3://bucket/a/: AccessDenied (Access Denied)"));
  EXPECT_THAT(denied, HasSubstr("access key AKIDEXAMPLE of the environment"));
  EXPECT_THAT(denied, Not(HasSubstr("secret")));
  web.faults = {{.kind = WebFault::Kind::kStatus,
                 .status = 404,
                 .body = "<Error><Code>NoSuchBucket</Code><Message>none</Message></Error>"}};
  EXPECT_THAT(fetch("s3://bucket/a"), StartsWith("SourceNotFound: s3://bucket/a/: NoSuchBucket"));
  web.files["bucket.s3.us-east-1.amazonaws.com/a/checkpoint-1"] = "x";
  web.custom = [this](const std::string& place, const http::Request&) {
    return list_bucket(web, place);
  };
  EXPECT_THAT(fetch("s3://bucket/a"), HasSubstr("there is checkpoint-1"));
  EXPECT_THAT(fetch("s3://bucket/b"),
              StartsWith("SourceNotFound: s3://bucket/b/: nothing is there; s3://bucket/ has a/"));
}

TEST_F(SourcesTest, S3PassesOverWhatIsOutsideOfThePrefix) {
  web.custom = [](const std::string&, const http::Request&) {
    return http::text_response(
        200,
        "<ListBucketResult><CommonPrefixes><Prefix>x/</Prefix></CommonPrefixes>"
        "<Contents><Key>other/adapter_config.json</Key><Size>1</Size></Contents>"
        "<Contents><Key>other/adapter_model.safetensors</Key><Size>1</Size></Contents>"
        "</ListBucketResult>");
  };
  EXPECT_THAT(fetch("s3://bucket/team/a"),
              StartsWith("SourceNotFound: s3://bucket/team/a/: nothing is there"));
  EXPECT_THAT(fetch("s3://bucket/third"), StartsWith("SourceNotFound"));  // as long as "other"
}

TEST_F(SourcesTest, S3AsksForNewCredentialsWhenTheOldHaveEnded) {
  serve_everywhere();
  web.faults = {{.kind = WebFault::Kind::kStatus,
                 .status = 400,
                 .body = "<Error><Code>ExpiredToken</Code><Message>expired</Message></Error>"}};
  EXPECT_EQ(fetch("s3://bucket/a"), "");
}

TEST_F(SourcesTest, S3FindsTheBucketsRegion) {
  serve("bucket.s3.eu-west-1.amazonaws.com/a");
  web.custom = [this](const std::string& place,
                      const http::Request&) -> std::optional<http::Response> {
    if (place.starts_with("bucket.s3.eu-west-1")) return list_bucket(web, place);
    http::Response response =
        http::text_response(301, "<Error><Code>PermanentRedirect</Code></Error>");
    response.headers.set("x-amz-bucket-region", "eu-west-1");
    return response;
  };
  EXPECT_EQ(fetch("s3://bucket/a"), "");
}

// --- Hugging Face ---

TEST_F(SourcesTest, HubIsReadAtOneCommitAndItsStorageGetsNoToken) {
  serve_everywhere();
  const auto fetched = loop.await(store->fetch("hf://org/a@v1", std::make_shared<Watch>()));
  ASSERT_TRUE(fetched) << fetched.error().message;
  EXPECT_EQ(fetched->adapter.revision, kCommit);
  EXPECT_EQ(web.calls.front(), "hub.test/api/models/org/a/revision/v1");
  for (std::size_t i = 0; i < web.calls.size(); ++i) {
    const bool is_hub = web.calls[i].starts_with("hub.test/");
    EXPECT_EQ(web.headers[i].get("Authorization"), is_hub ? "Bearer hf_secret" : "");
  }
}

TEST_F(SourcesTest, ARevisionIsThatOfWhoAsks) {
  serve_everywhere();
  const std::pair<const char*, std::string> rows[] = {
      {"http://w.test/a", ""}, {"hf://org/a", kCommit}, {"http://w.test/a", ""}};
  for (const auto& [uri, revision] : rows) {
    const auto fetched = loop.await(store->fetch(uri, std::make_shared<Watch>()));
    ASSERT_TRUE(fetched) << fetched.error().message;
    EXPECT_EQ(fetched->adapter.revision, revision) << uri;
  }
  EXPECT_EQ(visible().size(), 1U);  // the same content
}

// As git names files that are not large.
TEST_F(SourcesTest, HubsSmallFilesAreComparedWithTheirGitId) {
  const auto listing = parse_hub_description(
      R"({"sha":"ab","siblings":[{"rfilename":"adapter_config.json","size":9,)"
      R"("blobId":"e2e107ac61ac259b87c544f6e7a4eb03422c6c21"}]})");
  ASSERT_TRUE(listing);
  DigestCheck check(listing->files.front().offered, 9);
  check.add("123456789");
  EXPECT_EQ(check.difference(), "");
}

// They say at once what the hub says by pages, and not always how long it is.
TEST_F(SourcesTest, HubsMirrorsMayBeSimpler) {
  serve(kStorage);
  web.custom = [this](const std::string& place, const http::Request&) {
    if (!place.starts_with("hub.test/api/")) return answer_as_hub(web, place);
    return std::optional(http::json_response(
        200, fmt::format(R"({{"sha":"{}","siblings":[{{"rfilename":"adapter_config.json"}},)"
                         R"({{"rfilename":"adapter_model.safetensors"}}]}})",
                         kCommit)));
  };
  EXPECT_EQ(fetch("hf://org/a"), "");
}

TEST_F(SourcesTest, HubsRedirectTellsADigestThatItsListLacks) {
  serve(kStorage);
  web.custom = [this](const std::string& place, const http::Request&) {
    auto answer = answer_as_hub(web, place);
    if (answer && place.ends_with(".safetensors")) {
      answer->headers.set("X-Linked-ETag", "\"" + sha256_hex(weights) + "\"");
    }
    if (!place.starts_with("hub.test/api/")) return answer;
    return std::optional(http::json_response(
        200,
        fmt::format(R"({{"sha":"{}","siblings":[{{"rfilename":"adapter_config.json","size":{}}},)"
                    R"({{"rfilename":"adapter_model.safetensors","size":{}}}]}})",
                    kCommit, config.size(), weights.size())));
  };
  web.files[std::string(kStorage) + "/adapter_model.safetensors"].back() ^= 1;
  for (int time = 0; time < 2; ++time) {  // the second goes straight to the storage
    EXPECT_THAT(fetch("hf://org/a"), HasSubstr("it was damaged on the way or in the store"));
  }
  serve(kStorage);
  EXPECT_EQ(fetch("hf://org/a"), "");
}

// As `hf auth login` and mounted secrets renew it.
TEST_F(SourcesTest, HubGetsTheTokenThatIsThereNow) {
  serve_everywhere();
  EXPECT_EQ(fetch("hf://org/a"), "");
  hub.token = "hf_new";
  web.headers.clear();
  EXPECT_EQ(fetch("hf://org/a"), "");
  EXPECT_EQ(web.headers.front().get("Authorization"), "Bearer hf_new");
}

TEST_F(SourcesTest, HubSaysWhoMustDoWhat) {
  const std::vector<std::tuple<int, std::string, std::string>> rows = {
      {403, "GatedRepo", "SourceDenied: hf://org/a@main: its owner must grant access first"},
      {401, "RepoNotFound",
       "SourceNotFound: hf://org/a@main: there is no such repository, or it is private: the token "
       "of HF_TOKEN"},
      {404, "RevisionNotFound", "SourceNotFound: hf://org/a@main: there is no such revision"},
  };
  for (const auto& [status, code, answer] : rows) {
    WebFault fault{.kind = WebFault::Kind::kStatus, .status = status};
    fault.headers.set("X-Error-Code", code);
    web.faults = {fault};
    EXPECT_THAT(fetch("hf://org/a"), StartsWith(answer));
  }
}

TEST_F(SourcesTest, HubsCacheServesOffline) {
  hub.reach = HubAccess::Reach::kOffline;
  EXPECT_THAT(fetch("hf://org/a"),
              HasSubstr("HF_HUB_OFFLINE is enabled and hf://org/a@main is not fully cached"));
  const std::string repository = folder.path() + "/hub/models--org--a";
  write_text(repository + "/refs/main", kCommit);
  write_adapter(repository + "/snapshots/" + kCommit);
  EXPECT_EQ(fetch("hf://org/a"), "");
  EXPECT_THAT(web.calls, IsEmpty());
}

TEST_F(SourcesTest, ARefusalInUseIsRememberedAmongManyOthers) {
  const auto bytes_for = [this](std::size_t number) {
    const std::string place = fmt::format("w.test/{}.tar", number);
    web.files[place] = "not an archive";
    web.sent_bytes = 0;
    EXPECT_THAT(fetch("http://" + place), StartsWith("InvalidAdapter"));
    return web.sent_bytes;
  };
  const std::uint64_t download = bytes_for(0);
  for (std::size_t other = 1; other <= kRefusedMax; ++other) {
    ASSERT_EQ(bytes_for(other), download);
    if (other % (kRefusedMax / 2) == 0) ASSERT_LT(bytes_for(0), download);
  }
  EXPECT_EQ(bytes_for(1), download);
}

}  // namespace
}  // namespace dynamod::adapter
