// file:// under an allow-list, with real symbolic links in a temporary directory.
#include "adapter/sources/confined_tree.h"

#include <filesystem>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/adapter_fixture.h"
#include "adapter/sources/file_source.h"
#include "testing/sim_loop.h"

namespace dynamod::adapter {
namespace {

class ConfinedFiles : public ::testing::Test {
 protected:
  ConfinedFiles() {
    write_adapter(at("ok/a"));
    write_adapter(at("ok-private/a"));
  }

  [[nodiscard]] std::string at(const std::string& path) const { return root_.path() + "/" + path; }

  void link(const std::string& path, const std::string& target) const {
    std::filesystem::create_directories(std::filesystem::path(at(path)).parent_path());
    std::filesystem::remove_all(at(path));
    std::filesystem::create_symlink(target, at(path));
  }

  [[nodiscard]] lora::SourceUri uri(const std::string& path) const {
    return *lora::parse_source_uri("file://" + at(path));
  }

  // "" if every file can be listed and read, else the error.
  std::string read(const std::string& path) {
    FileSource source(loop_, SourceGuard(agent_, terms_));
    const auto snapshot = loop_.await(source.look(uri(path)));
    if (!snapshot) return snapshot.error().message;
    for (const SourceFile& file : snapshot->files) {
      auto opened = loop_.await(source.open(uri(path), file, {0, file.size}));
      if (!opened) return opened.error().message;
      const auto bytes = loop_.await(http::read_all(std::move(opened->body), 1 << 20));
      EXPECT_EQ(bytes, read_small(at(path) + "/" + file.name, 1 << 20));
    }
    return "";
  }

  [[nodiscard]] std::string refusal() const {
    return SourceGuard({}, terms_).check("s3://b/x").error().message;
  }

  testing::SimLoop loop_;
  TemporaryFolder root_;
  SourceRestrictions agent_;
  lora::SourceTerms terms_{.allowed = {"file://" + at("ok")}};
};

TEST_F(ConfinedFiles, LinksWithinAndBetweenPrefixesAreFollowed) {
  write_adapter(at("shared/a"));
  terms_.allowed.push_back("file://" + at("shared/"));
  link("ok/relative", "./a/../a");
  link("ok/absolute", at("ok/a"));
  link("ok/shared", "../shared/a");
  for (const char* path : {"ok/a", "ok/a/", "ok/relative", "ok/absolute", "ok/shared"}) {
    EXPECT_EQ(read(path), "") << path;
  }
  EXPECT_THAT(read("ok/missing"), ::testing::HasSubstr("not found"));
}

TEST_F(ConfinedFiles, APrefixMayBeALink) {
  link("hop", "ok");
  link("mount", at("hop"));
  link("ok/absolute", at("mount/a"));
  terms_.allowed = {"file://" + at("mount")};
  EXPECT_EQ(read("mount/a"), "");
  EXPECT_EQ(read("mount/absolute"), "");
}

TEST_F(ConfinedFiles, ConfigMapVolumesAndHubSnapshotsWork) {
  write_adapter(at("ok/volume/..2026_01_02"));
  link("ok/volume/..data", "..2026_01_02");
  write_adapter(at("ok/models--o--m/blobs"));
  for (const std::string name : {"adapter_config.json", "adapter_model.safetensors"}) {
    link("ok/volume/" + name, "..data/" + name);
    link("ok/models--o--m/snapshots/c0/" + name, "../../blobs/" + name);
  }
  EXPECT_EQ(read("ok/models--o--m/snapshots/c0"), "");
  terms_.allowed = {"file://" + at("ok/volume")};
  EXPECT_EQ(read("ok/volume"), "");
}

TEST_F(ConfinedFiles, ALinkOutIsRefusedAlikeWhateverIsThere) {
  for (const std::string& target : std::vector<std::string>{
           "../ok-private/a", at("ok-private/a"), "../ok-private/missing", "../missing", "..", "/",
           "../ok-private/a/adapter_config.json", "../ok-private/../ok/a", "../missing/../ok/a"}) {
    link("ok/out", target);
    EXPECT_EQ(read("ok/out"), refusal()) << target;
  }
  link("ok/out", "../ok-private");
  EXPECT_EQ(read("ok/out/a"), refusal());
  EXPECT_EQ(read("ok/out/missing"), refusal());
  terms_.allowed.clear();
  EXPECT_EQ(read("ok/out/a"), "");
}

TEST_F(ConfinedFiles, EachFileIsChecked) {
  for (const char* target : {"../../ok-private/a/adapter_config.json", "../../ok-private/none"}) {
    link("ok/a/adapter_config.json", target);
    EXPECT_EQ(read("ok/a"), refusal()) << target;
  }
}

// The same inode as before, so only the guard can notice.
TEST_F(ConfinedFiles, ALinkThatAppearsAfterTheListingIsRefused) {
  FileSource source(loop_, SourceGuard(agent_, terms_));
  const auto snapshot = loop_.await(source.look(uri("ok/a")));
  ASSERT_TRUE(snapshot);
  std::filesystem::rename(at("ok/a"), at("moved"));
  link("ok/a", "../moved");
  const auto opened = loop_.await(source.open(uri("ok/a"), snapshot->files.front(), {0, 1}));
  ASSERT_FALSE(opened);
  EXPECT_EQ(source_reason(opened.error()), lora::EndpointReason::kSourceDenied);
}

TEST_F(ConfinedFiles, AnInnerPrefixIsNotFollowedButItsRootIs) {
  write_adapter(at("ok/sales/v1"));
  write_adapter(at("ok/sales/mixed"));
  write_adapter(at("ok/legal/v1"));
  link("mount", "ok");
  link("ok/sales/latest", "v1");
  link("ok/sales/around", "../sales/v1");
  link("ok/sales/absolute", at("mount/sales/v1"));
  link("ok/sales/borrowed", "../legal/v1");
  link("ok/sales/parent", "../legal");
  link("ok/sales/mixed/adapter_model.safetensors", "../../legal/v1/adapter_model.safetensors");
  link("ok/alias", "legal");
  for (const auto& [inner, path, is_read] : {std::tuple("sales", "sales/v1", true),
                                             {"sales", "sales/latest", true},
                                             {"sales", "sales/around", true},
                                             {"sales", "sales/absolute", true},
                                             {"sales/v1", "sales/v1", true},
                                             {"sales", "sales/borrowed", false},
                                             {"sales", "sales/parent/v1", false},
                                             {"sales", "sales/mixed", false},
                                             {"sales/latest", "sales/latest", false},
                                             {"alias", "alias/v1", false},
                                             {"alias/v1", "alias/v1", false}}) {
    terms_ = {.within = {"file://" + at("mount/./") + inner}};
    EXPECT_EQ(read(std::string("mount/") + path), is_read ? "" : refusal()) << inner << " " << path;
  }
  terms_ = {.within = {"file://" + at("mount/./new")}};
  EXPECT_THAT(read("mount/new/v1"), ::testing::HasSubstr("not found"));
}

TEST_F(ConfinedFiles, BothListsMustHold) {
  link("ok/out", "../ok-private/a");
  agent_.prefixes = terms_.allowed;
  terms_.allowed = {"file://"};
  EXPECT_EQ(read("ok/a"), "");
  EXPECT_THAT(read("ok/out"), ::testing::StartsWith("the agent's --allow-source allows only"));
}

TEST_F(ConfinedFiles, ALoopOfLinksEnds) {
  link("ok/loop", "loop");
  EXPECT_THAT(read("ok/loop"), ::testing::HasSubstr("symbolic links"));
}

}  // namespace
}  // namespace dynamod::adapter
