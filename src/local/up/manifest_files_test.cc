// Files of a folder as a user leaves them there.
#include "local/up/manifest_files.h"

#include <filesystem>

#include <unistd.h>

#include "base/document/json_fields.h"

namespace dynamod::cli {
namespace {

class ManifestFiles : public ::testing::Test {
 protected:
  ManifestFiles()
      : folder_(std::filesystem::temp_directory_path() /
                ("dynamod-manifests-" + std::to_string(::getpid()))) {
    std::filesystem::create_directories(folder_);
  }

  ~ManifestFiles() override { std::filesystem::remove_all(folder_); }

  void write(const std::string& name, std::string_view text) {
    ASSERT_TRUE(files_->write(folder_ / name, text));
  }

  std::string error() {
    const auto read = read_manifests(*files_, folder_);
    return read ? "" : read.error().message;
  }

  std::filesystem::path folder_;
  std::unique_ptr<Files> files_ = make_real_files();
};

TEST_F(ManifestFiles, WhatOthersNeedComesFirst) {
  write("1.yaml",
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n---\n"
        "apiVersion: v1\nkind: Namespace\nmetadata: {name: m}\n");
  write("2.json", R"({"apiVersion":"v1","kind":"List","items":[
      {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"b"}},
      {"apiVersion":"apiextensions.k8s.io/v1","kind":"CustomResourceDefinition","metadata":{"name":"d"}}]})");
  write("README.md", "not a manifest");
  const auto read = read_manifests(*files_, folder_);
  ASSERT_TRUE(read) << read.error().message;
  std::string names;
  for (const Manifest& manifest : *read) names += text_at(manifest.object, "metadata.name");
  EXPECT_EQ(names, "dmab");
}

TEST_F(ManifestFiles, ErrorsNameTheFileAndWhatIsMissing) {
  write("a.yaml", "kind: ConfigMap\n");
  EXPECT_NE(error().find("a.yaml: an object has no apiVersion"), std::string::npos) << error();
  write("a.yaml", "apiVersion: v1\nkind: ConfigMap\n");
  EXPECT_NE(error().find("a.yaml: a ConfigMap has no metadata.name"), std::string::npos) << error();
  write("a.yaml", "a: [\n");
  EXPECT_NE(error().find("a.yaml"), std::string::npos) << error();
  std::filesystem::remove(folder_ / "a.yaml");
  EXPECT_NE(error().find("no .yaml, .yml or .json file in it"), std::string::npos) << error();
}

}  // namespace
}  // namespace dynamod::cli
