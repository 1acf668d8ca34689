// Which changes to a directory change its adapter's stamp and digest.
#include "adapter/local_files.h"

#include <tuple>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/adapter_fixture.h"
#include "base/text/hash.h"

namespace dynamod::adapter {
namespace {

using DirectoryChange = void (*)(const std::string&);

TEST(LocalFiles, AreThoseOfAnAdapterOrTheArchive) {
  const TemporaryFolder out;
  EXPECT_THAT(local_files(out.path()),
              ::testing::IsSupersetOf({out.path() + "/adapter_config.json",
                                       out.path() + "/adapter_model.safetensors"}));
  const std::string archive = out.path() + "/a.tar";
  write_text(archive, "one");
  EXPECT_THAT(local_files(archive), ::testing::ElementsAre(archive));
  EXPECT_FALSE(read_local_content(archive));
  const std::string stamp = local_stamp(archive);
  write_text(archive, "longer");
  EXPECT_NE(local_stamp(archive), stamp);
}

TEST(LocalContent, HasTheDigestThatSha256sumPrints) {
  const TemporaryFolder out;
  write_text(out.path() + "/adapter_config.json", "config");
  write_text(out.path() + "/adapter_model.safetensors", "weights");
  const LocalContent content = read_local_content(out.path()).value();
  EXPECT_EQ(content.stamp, local_stamp(out.path()));
  EXPECT_EQ(content.digest,
            "sha256:" + sha256_hex(sha256_hex("config") + "  adapter_config.json\n" +
                                   sha256_hex("weights") + "  adapter_model.safetensors\n"));
}

// Each change alters a size or an inode, because two writes can fall into one tick of the clock.
TEST(LocalContent, ChangesOnlyWithTheAdaptersFiles) {
  for (const auto& [name, change, keeps_stamp, keeps_digest] :
       std::vector<std::tuple<const char*, DirectoryChange, bool, bool>>{
           {"another file", [](auto& out) { write_text(out + "/optimizer.pt", "x"); }, true, true},
           {"a checkpoint", [](auto& out) { write_adapter(out + "/checkpoint-1"); }, true, true},
           {"retrained", [](auto& out) { write_adapter(out, {.rank = 4}); }, false, false},
           {"replaced by a copy",
            [](auto& out) {
              write_adapter(out + "/new");
              std::filesystem::rename(out + "/new/adapter_config.json",
                                      out + "/adapter_config.json");
            },
            false, true}}) {
    const TemporaryFolder out;
    write_adapter(out.path());
    const LocalContent before = read_local_content(out.path()).value();
    change(out.path());
    const LocalContent after = read_local_content(out.path()).value();
    EXPECT_EQ(after.stamp == before.stamp, keeps_stamp) << name;
    EXPECT_EQ(after.digest == before.digest, keeps_digest) << name;
  }
}

TEST(LocalContent, NeedsAConfigAndWeightsThatAreFiles) {
  for (const char* name : {"/adapter_config.json", "/adapter_model.safetensors"}) {
    const TemporaryFolder out;
    write_adapter(out.path());
    const std::string stamp = local_stamp(out.path());
    std::filesystem::remove(out.path() + name);
    EXPECT_NE(local_stamp(out.path()), stamp) << name;
    EXPECT_FALSE(read_local_content(out.path())) << name;
    std::filesystem::create_directory(out.path() + name);
    EXPECT_FALSE(read_local_content(out.path())) << name;
  }
}

}  // namespace
}  // namespace dynamod::adapter
