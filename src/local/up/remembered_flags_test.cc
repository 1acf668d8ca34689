// Several starts on one data directory.
#include "local/up/remembered_flags.h"

#include <cstdlib>
#include <filesystem>

#include <gmock/gmock.h>

namespace dynamod::cli {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

class RememberedFlagsTest : public ::testing::Test {
 protected:
  RememberedFlagsTest() { EXPECT_NE(::mkdtemp(directory_.data()), nullptr); }

  ~RememberedFlagsTest() override { std::filesystem::remove_all(directory_); }

  // Returns the flags that this start took from earlier ones.
  std::string start(UpOptions& options) {
    const RememberedFlags flags =
        with_given_flags(read_remembered_flags(*files_, directory_).value(), options);
    EXPECT_TRUE(write_remembered_flags(*files_, directory_, flags));
    return use_remembered_flags(flags, options);
  }

  void start_with_all_flags() {
    UpOptions options;
    options.port = 7000;
    options.image_map = "/maps/images.yaml";
    options.gpus = 0;
    options.log_level = LogLevel::kDebug;
    options.given = {RememberedFlag::kPort, RememberedFlag::kImageMap, RememberedFlag::kGpus,
                     RememberedFlag::kLogLevel};
    EXPECT_EQ(start(options), "");
  }

  std::string directory_ = ::testing::TempDir() + "flags-XXXXXX";
  std::unique_ptr<Files> files_ = make_real_files();
};

TEST_F(RememberedFlagsTest, ADirectoryWithoutFlagsUsesTheDefaultsAndAnyFreePort) {
  UpOptions options;
  EXPECT_EQ(start(options), "");
  EXPECT_EQ(options.port, 6443);
  EXPECT_EQ(options.busy_port, BusyPort::kTakeAnother);
  EXPECT_EQ(options.gpus, -1);
}

TEST_F(RememberedFlagsTest, ASourcePolicyHoldsUntilItIsDropped) {
  UpOptions first;
  first.source_policy = "/etc/policy.yaml";
  first.given = {RememberedFlag::kSourcePolicy};
  EXPECT_EQ(start(first), "");
  UpOptions second;
  EXPECT_EQ(start(second), "--source-policy /etc/policy.yaml");
  EXPECT_EQ(second.source_policy, "/etc/policy.yaml");
  UpOptions third;
  third.given = {RememberedFlag::kSourcePolicy};
  EXPECT_EQ(start(third), "");
  EXPECT_EQ(third.source_policy, "");
}

TEST_F(RememberedFlagsTest, TheNextStartUsesThem) {
  start_with_all_flags();
  UpOptions options;
  EXPECT_EQ(start(options), "--port 7000 --image-map /maps/images.yaml --gpus 0 --log-level debug");
  EXPECT_EQ(options.port, 7000);
  EXPECT_EQ(options.busy_port, BusyPort::kFail);
  EXPECT_EQ(options.image_map, "/maps/images.yaml");
  EXPECT_EQ(options.gpus, 0);
  EXPECT_EQ(options.log_level, LogLevel::kDebug);
}

TEST_F(RememberedFlagsTest, AGivenFlagReplacesOrRemovesItsOwnValueOnly) {
  start_with_all_flags();
  UpOptions defaults_given;
  defaults_given.given = {RememberedFlag::kPort, RememberedFlag::kImageMap, RememberedFlag::kGpus};
  EXPECT_EQ(start(defaults_given), "--log-level debug");
  UpOptions none_given;
  EXPECT_EQ(start(none_given), "--port 6443 --log-level debug");
}

TEST_F(RememberedFlagsTest, AnImageMapIsKeptByItsAbsolutePathUnlessItIsAPipe) {
  UpOptions options;
  options.given = {RememberedFlag::kImageMap};
  options.image_map = "images.yaml";
  EXPECT_EQ(with_given_flags({}, options).image_map,
            (std::filesystem::current_path() / "images.yaml").string());
  options.image_map = "/dev/fd/63";
  EXPECT_EQ(start(options), "");
  EXPECT_EQ(options.image_map, "/dev/fd/63");
  EXPECT_EQ(read_remembered_flags(*files_, directory_), RememberedFlags());
}

TEST_F(RememberedFlagsTest, ReadsFormat1) {
  ASSERT_TRUE(files_->write(
      directory_ + "/flags.json",
      R"({"format":1,"lastPort":6444,"port":1,"imageMap":"/m","gpus":4,"logLevel":"error"})"));
  EXPECT_EQ(read_remembered_flags(*files_, directory_),
            (RememberedFlags{1, "/m", 4, LogLevel::kError, std::nullopt, 6444}));
}

TEST_F(RememberedFlagsTest, AnUnreadableFileNamesTheWayOut) {
  const std::pair<const char*, const char*> rows[] = {{R"({"format":2})", "a newer dynamod"},
                                                      {R"({"format":1,"port":70000})", "port"},
                                                      {R"({"format":1,"gpus":"x"})", "gpus"},
                                                      {"[]", "no format"},
                                                      {"", "JSON"}};
  for (const auto& [text, cause] : rows) {
    ASSERT_TRUE(files_->write(directory_ + "/flags.json", text));
    EXPECT_THAT(read_remembered_flags(*files_, directory_).error().message,
                AllOf(HasSubstr("flags.json"), HasSubstr(cause), HasSubstr("--forget-flags")));
  }
}

}  // namespace
}  // namespace dynamod::cli
