// The values of -f, on a real directory.
#include "local/manifests/manifest_sources.h"

#include <cstdlib>
#include <filesystem>

#include <gmock/gmock.h>

#include "base/document/json_fields.h"

namespace dynamod::local {
namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;

class ManifestSources : public ::testing::Test {
 protected:
  ManifestSources() {
    EXPECT_NE(::mkdtemp(root_.data()), nullptr);
    std::filesystem::create_directories(root_ + "/sub/deep");
    for (const std::string path : {"b.yml", "a.yaml", "c,d.json", "E.YAML", "sub/deep/f.yaml"})
      EXPECT_TRUE(files_->write(root_ + "/" + path, manifest(std::filesystem::path(path).stem())));
  }

  ~ManifestSources() override { std::filesystem::remove_all(root_); }

  static std::string manifest(const std::string& name) {
    return "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: '" + name + "'}\n";
  }

  // The names of the objects, or the error.
  std::string read(const std::vector<std::string>& sources,
                   Subdirectories subdirectories = Subdirectories::kSkip) {
    const ManifestReaders readers{*files_, [] { return manifest("stdin"); },
                                  [](const std::string& url) -> Result<std::string> {
                                    if (url.contains("missing"))
                                      return fail(Error::Kind::kNotFound, "HTTP 404");
                                    return manifest(url);
                                  }};
    const auto manifests = read_manifests(readers, sources, subdirectories);
    if (!manifests) return manifests.error().message;
    warnings_ = manifests->warnings;
    std::string names;
    for (const Manifest& one : manifests->objects)
      names += std::string(text_at(one.object, "metadata.name")) + " ";
    return names;
  }

  std::string root_ = ::testing::TempDir() + "manifests-XXXXXX";
  std::unique_ptr<Files> files_ = make_real_files();
  std::vector<std::string> warnings_;
};

TEST_F(ManifestSources, ADirectoryIsReadInOrderAndNamesWhatItSkips) {
  EXPECT_EQ(read({root_}), "a b c,d ");
  EXPECT_THAT(warnings_,
              ElementsAre(HasSubstr("skipped E.YAML: only .yaml"),
                          EndsWith("skipped sub: subdirectories are read only with -R")));
}

TEST_F(ManifestSources, RecursionFollowsNoLinks) {
  std::filesystem::create_directory_symlink(root_, root_ + "/sub/loop");
  EXPECT_EQ(read({root_ + "/"}, Subdirectories::kRead), "a b c,d f ");
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("E.YAML"), HasSubstr("skipped sub/loop: links")));
}

TEST_F(ManifestSources, TakesFilesListsPatternsUrlsAndStandardInput) {
  EXPECT_EQ(read({root_ + "/E.YAML", root_ + "/c,d.json"}), "E c,d ");
  EXPECT_EQ(read({root_ + "/b.yml,-," + root_ + "/a.yaml"}), "b stdin a ");
  EXPECT_EQ(read({root_ + "/*.y*ml"}), "a b ");
  EXPECT_EQ(read({"https://h/a?x=1,2", "http://h/b,http://h/c"}),
            "https://h/a?x=1,2 http://h/b http://h/c ");
}

TEST_F(ManifestSources, ErrorsNameTheSourceWithoutSecrets) {
  EXPECT_EQ(read({root_ + "/*.txt"}), "-f " + root_ + "/*.txt: no such file or directory");
  EXPECT_EQ(read({""}), "-f: the file name is empty");
  EXPECT_THAT(read({root_ + "/sub"}), HasSubstr("file in it; skipped deep: subdirectories are"));
  EXPECT_EQ(read({"https://me:secret@h/missing@1?token=secret"}), "https://h/missing@1: HTTP 404");
  EXPECT_THAT(read({"s3://bucket/a.yaml"}), HasSubstr("only http:// and https://"));
}

}  // namespace
}  // namespace dynamod::local
