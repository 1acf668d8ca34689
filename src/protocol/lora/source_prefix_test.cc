// Which URIs a prefix covers, however they are spelled.
#include "protocol/lora/source_prefix.h"

#include <filesystem>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/system/rng.h"
#include "base/text/url.h"

namespace dynamod::lora {
namespace {

using PrefixCases = std::vector<std::pair<std::string, std::vector<std::string>>>;

TEST(SourcePrefix, CoversWhatIsAtOrBelowIt) {
  const PrefixCases cases = {
      {"s3://", {"s3://b/x", "s3://b/100%", "s3://b/a b"}},
      {"s3://b", {"s3://b/x"}},
      {"s3://b/team/",
       {"s3://b/team", "s3://b/team/x/", "s3://b/team//x", "s3://b/team?x=../y", "s3://b/team/v1.2",
        "s3://b/team/..x"}},
      {"file://", {"file:///etc"}},
      {"file:///", {"file:///etc"}},
      {"file:///mnt/a", {"file:///mnt/a", "file:////mnt//a/x", "file:///mnt/a/.cache/x"}},
      {"https://Models.Example:443/a",
       {"https://models.example/a/x", "https://MODELS.example:443/a",
        "https://u:p@models.example/a", "https://models.example/a?next=/../b",
        "https://models.example/a/group%2Fproject/x"}},
      {"https://models.example./a", {"https://models.example./a/x"}},
      {"http://[::1]:8000", {"http://[::1]:8000/a"}},
      {"hf://org", {"hf://org/m", "hf://org/m/dir@v1"}},
      {"hf://org/m", {"hf://org/m@refs/pr/1", "hf://org/m/dir@main"}},
      {"hf://org/m/dir", {"hf://org/m/dir@v1", "hf://org/m/dir/x"}},
      {"hf://org/m@v1", {"hf://org/m@v1", "hf://org/m/dir@v1"}},
      {"oci://R.example:5000/t",
       {"oci://r.example:5000/t:v1", "oci://r.example:5000/t@sha256:ab",
        "oci://r.example:5000/t/x:v1@sha256:ab"}},
      {"oci://r.example/t:v1", {"oci://r.example:443/t:v1"}},
      {"oci://r.example/t@sha256:ab", {"oci://r.example/t:v9@sha256:ab"}},
      {"gs://b/team", {"gs://b/team/x"}},
      {"az://account/container", {"az://account/container/x"}}};
  for (const auto& [prefix, uris] : cases) {
    EXPECT_TRUE(check_source_prefix(prefix)) << prefix;
    for (const auto& uri : uris) EXPECT_TRUE(is_under_prefix(uri, prefix)) << prefix << " " << uri;
  }
}

TEST(SourcePrefix, DoesNotCoverItsNeighbours) {
  const PrefixCases cases = {
      {"http://", {"https://h/a", "HTTP://h/a", "", "http"}},
      {"https://", {"http://h/a"}},
      {"s3://b", {"s3://b2/x", "s3://b.evil/x", "gs://b/x", "s3://b@evil/x", "s3:///b/x"}},
      {"s3://b/team", {"s3://b/team-2", "s3://b", "s3://b//team", "s3://b/Team", "s3://b/x?/team"}},
      {"file:///mnt/a",
       {"file:///mnt/a2", "file:///mnt/a?/../b", "file://mnt/a", "file:///mnt/a#"}},
      {"https://h.example/a",
       {"https://h.example.evil/a", "https://h.example./a", "https://h.example:8443/a",
        "https://h.example@evil/a", "https://h.example:443@evil/a", "https://evil\\@h.example/a",
        "https://evil#@h.example/a", "https://evil?@h.example/a", "https://evil/h.example/a",
        "https://h.example?/a", "https://h.example//a", "https://h.example/a%2Fx",
        "https://h.example/a;x", "https://h.example/a\\x", "https:///a"}},
      {"hf://org/m", {"hf://org/m2", "hf://org/x@m", "hf://org@x/m", "hf://org/m@../../x"}},
      {"hf://org/m/dir", {"hf://org/m@dir", "hf://org/m@main/dir", "hf://org/m/dir2"}},
      {"hf://org/m@v1", {"hf://org/m", "hf://org/m@v10", "hf://org/m@refs/pr/1"}},
      {"oci://r.example/t",
       {"oci://r.example/t2:v1", "oci://r.example:5000/t", "oci://r.example/t:v1/x",
        "oci://r.example@evil/t", "oci://r.example/x@t"}},
      {"oci://r.example/t:v1",
       {"oci://r.example/t", "oci://r.example/t:v1@sha256:ab", "oci://r.example/t/x:v1"}},
      {"az://account/c", {"az://account/c2/x", "az://other/c/x"}}};
  for (const auto& [prefix, uris] : cases) {
    EXPECT_TRUE(check_source_prefix(prefix)) << prefix;
    for (const auto& uri : uris) EXPECT_FALSE(is_under_prefix(uri, prefix)) << prefix << " " << uri;
  }
}

TEST(SourcePrefix, CoversNoSpellingOfADotSegment) {
  for (const std::string prefix : {"s3://b/a/", "hf://o/a/", "file:///a/", "http://h/a/",
                                   "https://h/a/", "oci://h/a/", "gs://b/a/", "az://b/a/"}) {
    for (const char* rest : {"../b",
                             "..",
                             "x/../../b",
                             "./b",
                             "%2e%2e/b",
                             ".%2E/b",
                             "..%2fb",
                             "x%2F..%2F..%2Fb",
                             "%252e%252e/b",
                             "%25252e.%252fb",
                             "%%32%65%%32%65/b",
                             "..\\b",
                             "x\\..\\..\\b",
                             "..%5cb",
                             "..;/b",
                             "..;x=1/b",
                             "..%3b/b",
                             "..%20/b",
                             "..%00/b",
                             ".\t./b",
                             "..#/b",
                             "..%3f/b",
                             "%c0%ae%c0%ae/b",
                             "%u002e%u002e/b",
                             "/../b"}) {
      EXPECT_FALSE(is_under_prefix(prefix + rest, prefix)) << prefix << rest;
    }
  }
}

TEST(SourcePrefix, IsRefusedWhenItCouldBeMisread) {
  const PrefixCases cases = {
      {"must start with", {"", "b/team", "ftp://h", "S3://b", "s3", "file://mnt", " s3://b"}},
      {"\"..\"", {"s3://b/../c", "file:///a/%2e"}},
      {"everything below", {"s3://b/*", "s3://b/{team}"}},
      {"user info", {"https://u:secret@h/a", "https://h/a?secret", "s3://b/a#x"}},
      {"valid host", {"https://*.example", "https://h:0/", "oci://h:x"}},
      {"empty segment", {"s3:///a", "https://h//a", "https:///"}},
      {"white space", {"s3://b/a "}},
      {"revision", {"hf://o/m@"}},
      {"512 bytes", {"s3://b/" + std::string(512, 'a')}}};
  for (const auto& [message, prefixes] : cases) {
    for (const auto& prefix : prefixes) {
      const auto checked = check_source_prefix(prefix);
      ASSERT_FALSE(checked) << prefix;
      EXPECT_THAT(checked.error().message, ::testing::HasSubstr(message)) << prefix;
      EXPECT_FALSE(checked.error().message.contains("secret"));
      EXPECT_FALSE(is_under_prefix(prefix, prefix));
    }
  }
}

// Where a server ends up that decodes `times` times, takes a backslash for a slash, drops
// parameters, and removes dot segments.
std::string as_a_server_reads(std::string path, int times) {
  for (int i = 0; i < times; ++i) path = percent_decode(path).value_or(path);
  std::ranges::replace(path, '\\', '/');
  for (auto mark = path.find(';'); mark != std::string::npos; mark = path.find(';')) {
    path.erase(mark, path.find('/', mark) - mark);
  }
  return std::filesystem::path(path).lexically_normal().string() + "/";
}

TEST(SourcePrefix, NoServerLeavesThePrefixOnACoveredPath) {
  const std::vector<std::string> pieces = {"/", "/",  ".",   ".",     "..",  "a",     "b",  "%2e",
                                           ";", "\\", "%2F", "%252e", "%5c", "%252f", "%3b"};
  Rng rng(26);
  int covered = 0;
  for (int i = 0; i < 4000; ++i) {
    std::string path = "/a";
    for (auto n = rng.between(1, 6); n > 0; --n) path += pieces[rng.between(0, pieces.size() - 1)];
    if (!is_under_prefix("https://h" + path, "https://h/a")) continue;
    ++covered;
    for (int times = 0; times < 3; ++times) {
      ASSERT_TRUE(as_a_server_reads(path, times).starts_with("/a/")) << path;
    }
  }
  EXPECT_GT(covered, 100);
}

TEST(SourcePrefix, NamesItsServer) {
  EXPECT_EQ(prefix_server("http://LocalHost:80/a"), "localhost");
  EXPECT_EQ(prefix_server("oci://[::1]:5000"), "[::1]:5000");
  EXPECT_EQ(prefix_server("s3://localhost"), "");
  EXPECT_EQ(prefix_server("https://"), "");
}

TEST(SourcePrefix, ARefusalShowsAFew) {
  EXPECT_EQ(allowed_prefixes_text({}), "allows nothing");
  const std::vector<std::string> many = {"a", "b", "c", "d", "e", "f", "g"};
  EXPECT_EQ(allowed_prefixes_text(many), "allows only a, b, c, d, e and 2 more");
}

}  // namespace
}  // namespace dynamod::lora
