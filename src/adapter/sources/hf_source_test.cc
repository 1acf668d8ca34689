// The hub's settings, its rate limits, its cache, and adapters in directories of a repository.
#include "adapter/sources/hf_source.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/listing.h"
#include "adapter/sources/expand_path.h"
#include "adapter/sources/rate_limit.h"
#include "adapter/sources/server_text.h"
#include "adapter/sources/sources_fixture.h"
#include "base/text/timestamp.h"

namespace dynamod::adapter {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

class HfSourceTest : public ::testing::Test, public SourceWorld {
 protected:
  HubAccess access(std::map<std::string, std::string> variables) {
    variables.emplace("HOME", folder.path());
    return hub_access(Env(std::move(variables)), *files);
  }

  void fill_cache(const std::string& directory) {
    write_text(hub.cache + "/models--org--a/refs/main", kCommit);
    write_adapter(hub.cache + "/models--org--a/snapshots/" + kCommit + directory);
  }

  // org/a has an adapter in "runs/v 2". A mirror lists all files in its description.
  void serve_directory(bool is_mirror) {
    serve(fmt::format("hub.test/org/a/resolve/{}/runs/v%202", kCommit));
    web.custom = [is_mirror](const std::string& place,
                             const http::Request&) -> std::optional<http::Response> {
      if (!place.contains("/api/")) return std::nullopt;
      const std::string entries = fmt::format(
          R"([{{"{0}":"runs/v 2/adapter_config.json"}},{{"{0}":"runs/v 2/adapter_model.safetensors"}}])",
          is_mirror ? "rfilename" : "path");
      if (place.contains("/revision/")) {
        return http::json_response(200, fmt::format(R"({{"sha":"{}","siblings":{}}})", kCommit,
                                                    is_mirror ? entries : "[]"));
      }
      if (place.ends_with(kCommit))
        return http::json_response(200, R"([{"type":"directory","path":"runs"}])");
      if (place.ends_with("/runs/v%202")) return http::json_response(200, entries);
      return http::Response{.status = 404,
                            .headers = {{"X-Error-Code", "EntryNotFound"}},
                            .body = http::text_body("")};
    };
  }
};

TEST_F(HfSourceTest, FindsTheCacheAsHuggingfaceHubDoes) {
  const std::string home = folder.path();
  EXPECT_EQ(access({}).cache, home + "/.cache/huggingface/hub");
  EXPECT_EQ(access({{"XDG_CACHE_HOME", "/x"}}).cache, "/x/huggingface/hub");
  EXPECT_EQ(access({{"XDG_CACHE_HOME", "/x"}, {"HF_HOME", "~/hf"}}).cache, home + "/hf/hub");
  EXPECT_EQ(access({{"HF_HOME", "/h"}, {"HUGGINGFACE_HUB_CACHE", "/old"}}).cache, "/old");
  EXPECT_EQ(access({{"HF_HUB_CACHE", "$HOME/new"}, {"HUGGINGFACE_HUB_CACHE", "/old"}}).cache,
            home + "/new");
}

TEST_F(HfSourceTest, ReadsSwitchesInAnyLetterCase) {
  using enum HubAccess::Reach;
  EXPECT_EQ(access({{"HF_HUB_OFFLINE", "Yes"}}).reach, kOffline);
  EXPECT_EQ(access({{"TRANSFORMERS_OFFLINE", "1"}}).reach, kOffline);
  EXPECT_EQ(access({{"HF_HUB_OFFLINE", "0"}, {"TRANSFORMERS_OFFLINE", "1"}}).reach, kOnline);
  EXPECT_EQ(access({{"HUGGINGFACE_CO_STAGING", "on"}}).endpoint, "https://hub-ci.huggingface.co");
}

TEST_F(HfSourceTest, SendsTheTokenThatHuggingfaceHubSends) {
  write_text(folder.path() + "/.cache/huggingface/token", " stored\r\n");
  EXPECT_EQ(access({}).token, "stored");
  EXPECT_EQ(access({{"HF_TOKEN", " new\n"}, {"HUGGING_FACE_HUB_TOKEN", "old"}}).token, "new");
  EXPECT_EQ(access({{"HUGGING_FACE_HUB_TOKEN", "old"}}).token, "old");
  EXPECT_EQ(access({{"HF_TOKEN", "t"}, {"HF_HUB_DISABLE_IMPLICIT_TOKEN", "1"}}).token, "");
  EXPECT_THAT(access({{"HF_TOKEN_PATH", "~"}}).token_advice, HasSubstr("directory"));
  hub = access({{"HF_OIDC_RESOURCE", "org/a"}});
  EXPECT_THAT(fetch("hf://org/a"), HasSubstr("SourceDenied: HF_OIDC_RESOURCE is not supported"));
  EXPECT_THAT(web.calls, IsEmpty());
}

TEST_F(HfSourceTest, ARepositoryMayBeginLikeTheCachesPath) {
  serve_everywhere();
  hub.cache = "/org";
  EXPECT_EQ(fetch("hf://org/a"), "");
}

TEST_F(HfSourceTest, WaitsUntilTheRateLimitResets) {
  serve_everywhere();
  const auto limited = [](const char* header) {
    return WebFault{
        .kind = WebFault::Kind::kStatus, .status = 429, .headers = {{"RateLimit", header}}};
  };
  web.look_faults = {limited(R"("api";r=0;t=300)")};
  web.faults = {limited(R"("resolvers";r=0;t=300)")};
  const SteadyTime start = loop.now();
  EXPECT_EQ(fetch("hf://org/a"), "");
  EXPECT_GE(loop.now() - start, std::chrono::seconds(602));
  web.look_faults = {limited(R"("api";r=0;t=3599)")};
  EXPECT_THAT(fetch("hf://org/a"), HasSubstr("it asks to wait 3600 s"));
}

TEST_F(HfSourceTest, TheTimeOfTheCommitTellsThatAnUploadHasEnded) {
  serve_everywhere();
  web.custom = [this](const std::string& place,
                      const http::Request& request) -> std::optional<http::Response> {
    if (!place.contains("/revision/")) return answer_as_hub(web, place);
    const char* time =
        request.target.contains("expand=lastModified") ? "2026-03-01T10:00:00.000Z" : "";
    return http::json_response(200,
                               fmt::format(R"({{"sha":"{}","lastModified":"{}"}})", kCommit, time));
  };
  HfSource source(web, [this] { return hub; }, nullptr);
  const Snapshot snapshot =
      loop.await(source.look(lora::parse_source_uri("hf://org/a").value())).value();
  const lora::Listing listing =
      listing_of(lora::SourceScheme::kHf, snapshot, parse_time("2026-03-01T10:00:25Z").value());
  EXPECT_EQ(listing.age, std::chrono::seconds(25));
  EXPECT_EQ(listing.weights_age, lora::kListedAgeMax);
}

TEST_F(HfSourceTest, FetchesADirectory) {
  for (const bool is_mirror : {false, true}) {
    serve_directory(is_mirror);
    EXPECT_EQ(fetch("hf://org/a/runs/v%202@v1"), "");
    EXPECT_THAT(fetch("hf://org/a"),
                HasSubstr("there is runs/; name an adapter in a directory as"));
    EXPECT_THAT(fetch("hf://org/a/other"),
                ::testing::StartsWith("SourceNotFound: hf://org/a/other@main: "));
  }
}

TEST_F(HfSourceTest, ReadsADirectoryOfTheCacheOffline) {
  hub.reach = HubAccess::Reach::kOffline;
  fill_cache("/runs/1");
  EXPECT_EQ(fetch("hf://org/a/runs/1"), "");
  EXPECT_THAT(fetch("hf://org/a/runs/2"), HasSubstr("hf://org/a/runs/2@main is not fully cached"));
}

TEST_F(HfSourceTest, TheCacheStandsInForAnUnreachableHubButNotForARefusal) {
  fill_cache("");
  web.faults = {{.kind = WebFault::Kind::kRefused},
                {.kind = WebFault::Kind::kStatus, .status = 401}};
  EXPECT_EQ(fetch("hf://org/a"), "");
  EXPECT_THAT(fetch("hf://org/a"), HasSubstr("SourceDenied"));
}

TEST_F(HfSourceTest, AFailedFetchSaysWhatToWriteInstead) {
  EXPECT_THAT(fetch("https://huggingface.co/org/a/tree/v1/runs"),
              ::testing::EndsWith("; write hf://org/a/runs@v1 instead"));
  serve("huggingface.co/org/a/resolve/main");
  EXPECT_EQ(fetch("https://huggingface.co/org/a/resolve/main"), "");
  web.faults = {{.kind = WebFault::Kind::kStatus,
                 .status = 404,
                 .headers = {{"X-Error-Code", "RevisionNotFound"}}}};
  EXPECT_THAT(fetch("hf://org/a@v1/runs"), HasSubstr("hf://org/model/directory@revision"));
}

TEST(RateLimitReset, IsThatOfTheExhaustedPolicies) {
  const std::pair<const char*, int> rows[] = {
      {R"("api";r=0;t=55)", 55},
      {R"("api" ; t = 7 ; r = 0 ; pk=:YQ==:)", 7},
      {R"("a";r=9;t=80, "b";r=0;t=5, "c";r=0;t=6)", 6},
      {R"("x,\";r=0;t=9";r=1;t=2)", -1},
      {R"("api";r=0;t=99999999999999999999999)", 86'400},
      {R"("api";r=0;t=-1)", -1},
      {R"("api";t=5)", -1},
      {"", -1},
  };
  for (const auto& [header, seconds] : rows) {
    EXPECT_EQ(rate_limit_reset(header).value_or(std::chrono::seconds(-1)).count(), seconds)
        << header;
  }
}

TEST(HubListing, DoesNotGrowWithAnEndlessList) {
  json::array page{json::object{{"path", std::string(2000, 'n')}}};
  for (int i = 0; i < 6000; ++i) {
    page.push_back({{"path", "adapter_config.json"}, {"size", 1}});
    page.push_back({{"path", std::to_string(i)}, {"size", 1}});
  }
  HubListing listing{.commit = "c0", .files = {}, .names = {}};
  ASSERT_TRUE(add_hub_page(encode_json(page), listing));
  EXPECT_EQ(listing.files.size(), 1);
  EXPECT_EQ(listing.names.size(), 10'000);
  EXPECT_EQ(listing.names.front(), "adapter_config.json");
}

TEST(ExpandPath, LeavesWhatIsNotSet) {
  const Env env({{"HOME", "/h"}, {"A", "$B"}, {"B", "b"}});
  EXPECT_EQ(expand_path("~/$A/${B}x/$C/${B/~/$", env), "/h/$B/bx/$C/${B/~/$");
  EXPECT_EQ(expand_path("~other", env), "~other");
}

TEST(ServerText, IsOneBoundedLine) {
  const std::string escaped = server_text("a\n\x1b[1m\xc2\x9b\xe2\x80\xae\xff\\é");
  EXPECT_EQ(escaped, "a\\x0a\\x1b[1m\\x9b\\u202e\uFFFD\\é");
  EXPECT_EQ(server_text(escaped), escaped);
  EXPECT_EQ(server_text("abé", 3), "ab...");
}

TEST_F(HfSourceTest, AsksTheHubAgainWhenItsStorageCannotBeReached) {
  serve_everywhere();
  HfSource source(web, [this] { return hub; }, nullptr);
  const lora::SourceUri uri = lora::parse_source_uri("hf://org/a").value();
  const SourceFile file = loop.await(source.look(uri)).value().files.front();
  const auto first_host = [&] {
    web.calls.clear();
    const bool is_open = loop.await(source.open(uri, file, {0, 2})).has_value();
    return is_open ? web.calls.front().substr(0, web.calls.front().find('/')) : "failed";
  };
  EXPECT_EQ(first_host(), "hub.test");
  EXPECT_EQ(first_host(), kStorage);
  web.faults = {{.kind = WebFault::Kind::kRefused}};
  EXPECT_EQ(first_host(), "failed");
  EXPECT_EQ(first_host(), "hub.test");
}

}  // namespace
}  // namespace dynamod::adapter
