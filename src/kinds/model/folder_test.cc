#include "kinds/model/folder.h"

#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace dynamod::kinds {
namespace {

TEST(ParseFolder, TakesEachSourceThatHasDirectories) {
  for (const std::string text :
       {"acme/=s3://loras/acme/", "=gs://b", "a-=az://account/container", "a/=hf://org",
        "a/=hf://org/repo/loras@v1", "a/=https://host/loras", "org/base:=oci://registry/loras",
        "a/=file:///mnt/x=y"}) {
    EXPECT_EQ(parse_folder(text).value_or(Folder()).text(), text);
  }
  EXPECT_EQ(parse_folder("a/=/mnt/x/../loras/").value().uri, "file:///mnt/loras");
}

TEST(ParseFolder, RefusesWhatNamesNoDirectory) {
  for (const char* text :
       {"", "acme/", "s3://b/x", "s3://b/x=y", "a/=", "a/=loras", "a/=/", "a/=s3://", "a/=https://",
        "a/=ftp://host/x", "a/=s3://b/../x", "a/=https://host/x?key=1", "a/=https://u:p@host/x",
        "a/=oci://registry/x:v1", "acme=s3://b/x", "a/*=s3://b/x", "a b=s3://b/x"}) {
    EXPECT_FALSE(parse_folder(text)) << text;
  }
}

TEST(AdapterUri, AppendsTheRestOfTheName) {
  const struct {
    const char* folder;
    const char* name;
    const char* uri;
  } cases[] = {
      {"acme/=s3://b/acme/", "acme/support", "s3://b/acme/support"},
      {"acme/=s3://b/acme", "acme/team_1/v1.2-b", "s3://b/acme/team_1/v1.2-b"},
      {"=/mnt", "x", "file:///mnt/x"},
      {"a-=hf://org/repo@v1", "a-x", "hf://org/repo/x@v1"},
      {"a/=hf://org/", "a/repo", "hf://org/repo"},
  };

  for (const auto& one : cases)
    EXPECT_EQ(adapter_uri(parse_folder(one.folder).value(), one.name), one.uri);
}

TEST(AdapterUri, NeverLeavesTheFolder) {
  std::vector<std::string> rests = {
      "",    ".",    "..",   "../x",  "x/..",     "x/../../y",   "/x",
      "x/",  "x//y", ".x",   "x.",    "%2e%2e",   "%252e%252e",  "x%2fy",
      "x?y", "x#y",  "x@v2", "x:tag", "..\\x",    "x\\y",        "x y",
      "x\n", "x;y",  "*",    "x/*",   "\xc0\xae", "s3://other/x"};
  rests.emplace_back("x\0y", 3);
  rests.emplace_back(255, 'x');
  for (const char* text :
       {"a/=s3://b/p", "a/=/p", "a/=https://h/p", "a/=hf://o/r", "a/=oci://h/p"}) {
    const Folder folder = parse_folder(text).value();
    for (const std::string& rest : rests)
      EXPECT_EQ(adapter_uri(folder, "a/" + rest), std::nullopt) << text << " " << rest;
    EXPECT_EQ(adapter_uri(folder, "b/x"), std::nullopt);
  }
}

TEST(FindFolder, TheLongestPrefixWins) {
  const std::vector<Folder> folders{{"a/", "s3://1"}, {"a/b/", "s3://2"}, {"a", "s3://3"}};
  EXPECT_EQ(find_folder(folders, "a/b/c"), &folders[1]);
  EXPECT_EQ(find_folder(folders, "a/bc"), &folders.front());
  EXPECT_EQ(find_folder(folders, "b"), nullptr);
}

}  // namespace
}  // namespace dynamod::kinds
