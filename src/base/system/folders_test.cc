// Folders on a real disk.
#include "base/system/folders.h"

namespace dynamod::base {
namespace {

using ::testing::ElementsAre;

class FoldersTest : public ::testing::Test {
 protected:
  FoldersTest() {
    std::string name = ::testing::TempDir() + "folders-XXXXXX";
    root_ = ::mkdtemp(name.data());
  }

  ~FoldersTest() override { EXPECT_TRUE(folders_->remove(root_)); }

  void write(const std::string& name, std::string_view text) {
    ASSERT_TRUE(folders_->fill(root_ + "/" + name, text));
  }

  std::string root_;
  std::unique_ptr<Folders> folders_ = make_real_folders();
};

TEST_F(FoldersTest, MakesAndListsAndRemoves) {
  ASSERT_TRUE(folders_->make(root_ + "/a/b"));
  ASSERT_TRUE(folders_->make(root_ + "/a/b"));
  write("a/2", "x");
  write("a/1", "yy");
  EXPECT_THAT(folders_->list(root_ + "/a").value(), ElementsAre("1", "2", "b"));
  EXPECT_EQ(folders_->size_bytes(root_), 3u);
  ASSERT_TRUE(folders_->remove(root_ + "/a"));
  ASSERT_TRUE(folders_->remove(root_ + "/a"));
  EXPECT_FALSE(folders_->status(root_ + "/a"));
  EXPECT_EQ(folders_->list(root_ + "/a").error().kind, Error::Kind::kNotFound);
}

TEST_F(FoldersTest, RemovesLinksAndNotWhatTheyLeadTo) {
  write("kept", "x");
  ASSERT_TRUE(folders_->make(root_ + "/folder"));
  ASSERT_TRUE(folders_->link(root_ + "/nowhere", root_ + "/folder/link"));
  ASSERT_TRUE(folders_->link(root_ + "/kept", root_ + "/folder/link"));
  EXPECT_EQ(folders_->status(root_ + "/folder/link")->size_bytes, 1u);
  ASSERT_TRUE(folders_->remove(root_ + "/folder"));
  EXPECT_TRUE(folders_->status(root_ + "/kept"));
}

TEST_F(FoldersTest, ReadsAPiece) {
  write("file", "0123456789");
  EXPECT_EQ(folders_->read_at(root_ + "/file", 3, 4), "3456");
  EXPECT_EQ(folders_->read_at(root_ + "/file", 10, 4), "");
  EXPECT_FALSE(folders_->read_at(root_ + "/none", 0, 4));
}

}  // namespace
}  // namespace dynamod::base
