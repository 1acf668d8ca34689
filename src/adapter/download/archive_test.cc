// What is taken out of an archive, and how much of it is read at most.
#include "adapter/download/archive.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/adapter_fixture.h"

namespace dynamod::adapter {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class UnpackAdapterTest : public ::testing::Test {
 protected:
  Result<std::vector<FileDigest>> unpack(const std::string& entries, std::uint64_t bytes_max) {
    write_text(folder.path() + "/a.tar", entries + std::string(1024, '\0'));
    return unpack_archives({{folder.path() + "/a.tar", bytes_max}}, Layering::kSideBySide,
                           folder.path());
  }

  TemporaryFolder folder;
};

TEST_F(UnpackAdapterTest, TakesAnAdaptersFilesAlone) {
  const auto files = unpack(tar_entry("a/notes.txt", "x") + tar_entry("a/vocab.json", "{}"), 100);
  ASSERT_TRUE(files) << files.error().message;
  EXPECT_EQ(files->size(), 1U);
  EXPECT_EQ(*read_small(folder.path() + "/vocab.json", 10), "{}");
  EXPECT_THAT(*list_folder(folder.path()), ElementsAre("a.tar", "vocab.json"));
}

TEST_F(UnpackAdapterTest, NamesPickleWhereItIsAllThereIs) {
  const std::string pickle = tar_entry("adapter_model.bin", "x");
  EXPECT_THAT(unpack(pickle, 100).error().message, HasSubstr("safe_serialization=True"));
  EXPECT_TRUE(unpack(pickle + tar_entry("adapter_model.safetensors", "x"), 100));
}

TEST_F(UnpackAdapterTest, TellsAnErrorOfTheDiskFromDamage) {
  const auto lost = unpack_archives({{folder.path() + "/a.tar", 100}}, Layering::kSideBySide, folder.path());
  EXPECT_EQ(lost.error().cause, Error::Cause::kDiskFailed);
  const auto cut = unpack(tar_entry("vocab.json", std::string(9000, 'x')).substr(0, 600), 20'000);
  EXPECT_EQ(cut.error().kind, Error::Kind::kInvalid);
  EXPECT_EQ(cut.error().cause, Error::Cause::kUnknown);
}

TEST_F(UnpackAdapterTest, WritesNoOversizeConfig) {
  const auto files = unpack(tar_entry("adapter_config.json", std::string(5 << 20, ' ')), 9 << 20);
  ASSERT_FALSE(files);
  EXPECT_THAT(files.error().message, HasSubstr("more than the limit of 4 MiB"));
  EXPECT_THAT(*list_folder(folder.path()), ElementsAre("a.tar"));
}

// libarchive would run lrzip for it.
TEST_F(UnpackAdapterTest, RunsNoProgram) {
  const auto files = unpack(std::string("LRZI\0\6", 6), 100);
  ASSERT_FALSE(files);
  EXPECT_THAT(files.error().message, HasSubstr("Unrecognized archive format"));
}

// A small archive may unpack to more than a disk holds, and all of it takes time.
TEST_F(UnpackAdapterTest, CountsWhatItPassesOver) {
  const std::string entries = tar_entry("optimizer.pt", std::string(600, '\0')) +
                              tar_entry("vocab.json", std::string(400, ' '));
  EXPECT_TRUE(unpack(entries, 1000));
  const auto files = unpack(entries, 999);
  ASSERT_FALSE(files);
  EXPECT_EQ(files.error().kind, Error::Kind::kInvalid);
  EXPECT_THAT(files.error().message, HasSubstr("more than 999 bytes: pack the adapter alone"));
}

}  // namespace
}  // namespace dynamod::adapter
