// The syntax of AWS's shared files.
#include "adapter/sources/aws/config_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dynamod::adapter {
namespace {

TEST(ParseConfigFile, ReadsWhatConfigparserReads) {
  const std::pair<const char*, const char*> rows[] = {
      {"[a]\nregion=x", "x"},
      {"[a]\r\nregion = x \r\n", "x"},
      {"[a]\rregion = x\r", "x"},
      {"[a]\nRegion: x", "x"},
      {"[a] # comment\n  output = json\n  region = x", "x"},
      {"[a]\n; region = y\n\n# region = z\nregion = http://h:1/?a=b", "http://h:1/?a=b"},
      {"[a]\nregion = x # not a comment", "x # not a comment"},
      {"[a]\ns3 =\n  region = nested\nregion = x", "x"},
      {"[a]\noutput = json\n  region = continuation", ""},
      {"[DEFAULT]\nregion = x\n[a]", "x"},
      {"[a]\nregion = x\n[DEFAULT]\nregion = y", "x"},
  };
  for (const auto& [text, region] : rows) {
    const ConfigFile file = parse_config_file(text);
    EXPECT_EQ(file.first_bad_line, 0U) << text;
    EXPECT_EQ(value_of(file.find("a").value(), "region"), region) << text;
  }
}

TEST(ParseConfigFile, ReadsNestedKeysAcrossCommentsAndEmptyLines) {
  const ConfigFile file = parse_config_file("[a]\ns3 =\n  x = 1\n\n# c\n\ty = u=v\nz = 3\n");
  const ConfigSection section = file.find("a").value();
  EXPECT_EQ(value_of(section, "s3", "x"), "1");
  EXPECT_EQ(value_of(section, "s3", "y"), "u=v");
  EXPECT_EQ(value_of(section, "s3", "z"), "");
  EXPECT_EQ(value_of(section, "z"), "3");
}

TEST(ParseConfigFile, ReportsTheFirstBadLineAndReadsOn) {
  const std::pair<const char*, std::size_t> rows[] = {
      {"k = 0\n[a]\nk = 1", 1}, {"[a]\nk = 0\nK = 1", 3},     {"[a]\n[b]\n[a]\nk = 1", 3},
      {"[a]\nword\nk = 1", 2},  {"[a]\ns3 =\n  x\nk = 1", 3}, {"[a\nk = 1", 1},
  };
  for (const auto& [text, line] : rows) {
    const ConfigFile file = parse_config_file(text);
    EXPECT_EQ(file.first_bad_line, line) << text;
    EXPECT_EQ(value_of(file.find("a").value(), "k"), "1") << text;
  }
}

TEST(ConfigFile, FindsSectionsWithQuotedNames) {
  const ConfigFile file = parse_config_file("[profile  \"a b\"]\n[profile c d]\n[services c]\n");
  EXPECT_TRUE(file.find("profile", "a b"));
  EXPECT_FALSE(file.find("profile", "c d"));
  EXPECT_FALSE(file.find("profile", "c"));
  EXPECT_TRUE(file.find("services", "c"));
}

TEST(SplitShellWords, HonoursQuotesAndExpandsNothing) {
  EXPECT_THAT(split_shell_words(R"(/bin/a  "b c"d 'e\' f\ g "h\"\i" "" $X;)").value(),
              ::testing::ElementsAre("/bin/a", "b cd", "e\\", "f g", "h\"\\i", "", "$X;"));
  EXPECT_FALSE(split_shell_words("a 'b"));
  EXPECT_FALSE(split_shell_words("a \\"));
}

}  // namespace
}  // namespace dynamod::adapter
