// Arguments and directories in, names out.
#include "local/serve/adapter_search.h"

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>

#include "adapter/adapter_fixture.h"
#include "adapter/cache/disk.h"
#include "adapter/local_files.h"

namespace dynamod::serve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

TEST(AdapterArgument, HasANameOnlyBeforeThePathOrScheme) {
  for (const auto& [text, wanted] : std::vector<std::pair<std::string, AdapterArgument>>{
           {"a=hf://o/m", {"a", "hf://o/m"}},
           {"o/a=/x/", {"o/a", "file:///x", "/x"}},
           {"a=~/x", {"a", "file:///h/x", "/h/x"}},
           {"/x/lr=0.1", {"", "file:///x/lr=0.1", "/x/lr=0.1"}},
           {"file:///x/./y", {"", "file:///x/y", "/x/y"}},
           {"https://h/a.zip?sig=1", {"", "https://h/a.zip?sig=1"}}})
    EXPECT_EQ(parse_adapter_argument(text, "/h"), wanted) << text;
}

TEST(AdapterName, IsTheLastPartWithoutVersionsAndSecrets) {
  for (const char* uri :
       {"hf://o/support", "hf://o/support@refs/pr/1", "s3://b/support/",
        "oci://h:5000/o/support:v1", "oci://h/support@sha256:00",
        "https://h/support.tar.gz?sig=a/b", "https://user:key@support", "file:///x/support"})
    EXPECT_EQ(default_adapter_name(uri), "support") << uri;
}

class AdapterDirectories : public ::testing::Test {
 protected:
  AdapterDirectories() { EXPECT_NE(::mkdtemp(root_.data()), nullptr); }

  ~AdapterDirectories() override { std::filesystem::remove_all(root_); }

  void save(const std::string& relative) {
    std::filesystem::create_directories(root_ + "/" + relative);
    std::ofstream(root_ + "/" + relative + "/adapter_config.json") << "{}";
  }

  std::vector<std::string> names(const std::vector<std::pair<std::string, std::string>>& given,
                                 SearchMode mode = SearchMode::kOnce) {
    std::vector<AdapterArgument> arguments;
    for (const auto& [name, path] : given)
      arguments.push_back(parse_adapter_argument(name + root_ + "/" + path, ""));
    found_ = find_adapters(arguments, mode);
    std::vector<std::string> all;
    for (const FoundAdapter& adapter : found_.adapters) all.push_back(adapter.name);
    return all;
  }

  std::string root_ = ::testing::TempDir() + "adapters-XXXXXX";
  AdapterSearch found_;
};

TEST_F(AdapterDirectories, AreNamedByTheirRelativePaths) {
  for (const char* path : {"all/b", "all/a", "all/a/checkpoint-1", "all/run/checkpoint-2",
                           "all/.hidden", "all/run/tmp-checkpoint-3", "all/1/2/3/too-deep"})
    save(path);
  EXPECT_THAT(names({{"", "all"}}), ElementsAre("a", "b", "run/checkpoint-2"));
  EXPECT_THAT(names({{"x=", "all/run"}, {"y=", "all/b"}}), ElementsAre("x/checkpoint-2", "y"));
  EXPECT_THAT(names({{"", "all/a"}}), ElementsAre("a"));
  EXPECT_THAT(names({{"", "all/a"}}, SearchMode::kWatch), ElementsAre("a", "checkpoint-1"));
}

TEST_F(AdapterDirectories, AreSampledFromTheTopAndUpToACount) {
  for (const char* path : {"all/a", "all/a/checkpoint-1", "all/team/b", "all/.hidden"}) save(path);
  const std::string all = "file://" + root_ + "/all";
  EXPECT_THAT(sample_adapters(root_ + "/all", 9), ElementsAre(all + "/a", all + "/team/b"));
  EXPECT_THAT(sample_adapters(root_ + "/all", 1), ElementsAre(all + "/a"));
  EXPECT_THAT(sample_adapters(root_ + "/all/a", 9), ElementsAre(all + "/a"));
  EXPECT_THAT(sample_adapters(root_ + "/none", 9), IsEmpty());
}

TEST_F(AdapterDirectories, WithOneNameKeepTheFirst) {
  save("a/final");
  save("b/final");
  EXPECT_THAT(names({{"", "a"}, {"", "b"}, {"", "a"}}), ElementsAre("final"));
  EXPECT_THAT(found_.problems, ElementsAre(HasSubstr("b/final has the same name as")));
}

TEST_F(AdapterDirectories, ThatAreMissingAreAProblemUnlessTheyAreWatched) {
  EXPECT_THAT(names({{"", "later"}}), IsEmpty());
  EXPECT_THAT(found_.problems, ElementsAre(HasSubstr("later does not exist")));
  EXPECT_THAT(names({{"", "later"}}, SearchMode::kWatch), IsEmpty());
  EXPECT_THAT(found_.problems, IsEmpty());
}

TEST_F(AdapterDirectories, AreBeingWrittenWhileAWriterHasAFileOpen) {
  save("a");
  const std::string before = adapter::local_stamp(root_ + "/a");
  std::ofstream weights(root_ + "/a/adapter_model.safetensors");
  EXPECT_TRUE(is_being_written(root_ + "/a"));
  weights.close();
  EXPECT_FALSE(is_being_written(root_ + "/a"));
  EXPECT_NE(adapter::local_stamp(root_ + "/a"), before);
}

TEST(AdapterFiles, AreThoseOfTheDigestAndOfEveryArchive) {
  const adapter::TemporaryFolder folder;
  const std::string before = adapter::local_stamp(folder.path());
  ASSERT_TRUE(adapter::write_whole(folder.path() + "/tokenizer.json", "{}"));
  EXPECT_NE(adapter::local_stamp(folder.path()), before);
  EXPECT_EQ(default_adapter_name("file:///a/support.tar.xz"), "support");
}

}  // namespace
}  // namespace dynamod::serve
