// Where each source finds model.sig, and that it costs nothing unless it is required.
#include "adapter/signature/fetch_signature.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/download/archive.h"
#include "adapter/signature/signature_fixture.h"
#include "adapter/sources/sources_fixture.h"

namespace dynamod::adapter {
namespace {

class FetchSignatureTest : public ::testing::Test, protected SourceWorld {
 protected:
  FetchSignatureTest() { serve_everywhere(); }

  void publish_signature(const std::string& bytes) {
    for (const std::string& place :
         {std::string("w.test/a"), std::string(kBucket) + "/a", std::string(kStorage)}) {
      web.files[place + "/model.sig"] = bytes;
    }
    write_text(folder.path() + "/a/model.sig", bytes);
  }

  Snapshot look(const std::string& uri) {
    return loop.await(by_uri.at(uri)->look(lora::parse_source_uri(uri).value())).value();
  }

  Result<SignatureFile> signature_at(const std::string& uri, Snapshot snapshot) {
    const RemoteFile remote{
        *by_uri.at(uri), loop, loop.rng(), lora::parse_source_uri(uri).value(), {}, nullptr};
    return loop.await(fetch_signature(remote, std::move(snapshot)));
  }

  std::map<std::string, std::shared_ptr<Source>> by_uri = {
      {"https://w.test/a", std::make_shared<HttpSource>(web)},
      {"s3://bucket/a", std::make_shared<S3Source>(web, loop, identity, options.part_bytes)},
      {"hf://org/a", std::make_shared<HfSource>(
                         web, [this] { return hub; }, std::make_shared<FileSource>(reader))},
      {"file://" + folder.path() + "/a", std::make_shared<FileSource>(reader)}};
};

TEST_F(FetchSignatureTest, ReadsTheCurrentOneFromEverySource) {
  for (const auto& [uri, source] : by_uri) {
    EXPECT_EQ(signature_at(uri, look(uri)), SignatureFile()) << uri;
  }
  for (const char* bytes : {"first", "the second"}) {
    publish_signature(bytes);
    for (const auto& [uri, source] : by_uri) {
      EXPECT_EQ(signature_at(uri, look(uri)), signature_of(bytes)) << uri;
    }
  }
}

TEST_F(FetchSignatureTest, ASignatureChangesNeitherFilesNorRequests) {
  const auto observe = [this] {
    web.calls.clear();
    std::vector<std::vector<SourceFile>> listed;
    for (const auto& [uri, source] : by_uri) listed.push_back(look(uri).files);
    return std::pair(listed, web.calls);
  };
  const auto before = observe();
  publish_signature("signature");
  EXPECT_EQ(observe(), before);
  EXPECT_THAT(web.calls, ::testing::Each(::testing::Not(::testing::HasSubstr("model.sig"))));
}

TEST_F(FetchSignatureTest, DoesNotDownloadAnOversizeOne) {
  publish_signature(std::string(kSignatureBytesMax + 1, ' '));
  for (const auto& [uri, source] : by_uri) {
    EXPECT_EQ(signature_at(uri, look(uri)), SignatureFile{kSignatureBytesMax + 1}) << uri;
  }
}

TEST_F(FetchSignatureTest, RetriesAndDoesNotTakeAFailureForAMissingSignature) {
  publish_signature("signature");
  const Snapshot snapshot = look("https://w.test/a");
  web.look_faults.push_back({.kind = WebFault::Kind::kStatus, .status = 503, .times = 3});
  EXPECT_EQ(signature_at("https://w.test/a", snapshot), signature_of("signature"));
  web.look_faults.push_back({.kind = WebFault::Kind::kStatus, .status = 503, .times = 4});
  EXPECT_EQ(signature_at("https://w.test/a", snapshot).error().kind, Error::Kind::kUnavailable);
}

TEST_F(FetchSignatureTest, FindsItInADirectoryOfAMirrorWithoutSizes) {
  const std::string uri = "hf://org/a/run";
  by_uri[uri] = by_uri.at("hf://org/a");
  const std::string directory = fmt::format("hub.test/org/a/resolve/{}/run", kCommit);
  serve(directory);
  web.files[directory + "/model.sig"] = "signature";
  web.custom = [](const std::string& place, const http::Request&) -> std::optional<http::Response> {
    if (!place.contains("/api/")) return std::nullopt;
    return http::json_response(
        200, fmt::format(R"({{"sha":"{}","siblings":[{{"rfilename":"run/adapter_config.json"}},
            {{"rfilename":"run/adapter_model.safetensors"}},{{"rfilename":"run/model.sig"}},
            {{"rfilename":"model.sig","size":3}}]}})",
                         kCommit));
  };
  EXPECT_EQ(signature_at(uri, look(uri)), signature_of("signature"));
}

TEST_F(FetchSignatureTest, FindsItInTheLocalHubCache) {
  const std::string repository = hub.cache + "/models--org--a";
  write_text(repository + "/refs/main", kCommit);
  write_adapter(repository + "/snapshots/" + kCommit);
  write_text(repository + "/snapshots/" + kCommit + "/model.sig", "signature");
  hub.reach = HubAccess::Reach::kOffline;
  EXPECT_EQ(signature_at("hf://org/a", look("hf://org/a")), signature_of("signature"));
}

TEST(ArchiveSignature, IsTheOneBesideTheConfig) {
  const std::string config = tar_entry("out/adapter_config.json", "{}");
  const std::string right = tar_entry("./out/model.sig", "right");
  const std::string others =
      tar_entry("model.sig", "above") + tar_entry("out/checkpoint-1/model.sig", "below");
  const std::string large = tar_entry("out/model.sig", std::string(kSignatureBytesMax + 1, ' '));
  const std::vector<std::pair<std::string, SignatureFile>> cases = {
      {right + others + config, signature_of("right")},
      {config + others + right, signature_of("right")},
      {tar_entry("out/model.sig", "replaced") + config + right, signature_of("right")},
      {config + others, {}},
      {large + config, {.size_bytes = kSignatureBytesMax + 1}}};
  for (const auto& [entries, expected] : cases) {
    const TemporaryFolder folder;
    write_text(folder.path() + "/a.tar", entries + std::string(1024, '\0'));
    SignatureFile signature;
    const auto files = unpack_archives({{folder.path() + "/a.tar", 9 << 20}}, Layering::kSideBySide,
                                       folder.path(), &signature);
    EXPECT_EQ(files.value().size(), 1U);
    EXPECT_EQ(signature, expected);
    EXPECT_THAT(*list_folder(folder.path()),
                ::testing::ElementsAre("a.tar", "adapter_config.json"));
  }
}

}  // namespace
}  // namespace dynamod::adapter
