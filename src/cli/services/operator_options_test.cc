// Flags and their environment twins.
#include "cli/services/operator_options.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/framework/parse_fixture.h"

namespace dynamod::cli {
namespace {

using ::testing::HasSubstr;
using namespace std::chrono_literals;

Result<OperatorOptions> parse_operator(const std::string& arguments, const Env& env = {}) {
  return parse_flags(add_operator_flags, arguments, env);
}

TEST(ParseDuration, ReadsWhatPeopleWrite) {
  const std::pair<const char*, Duration> cases[] = {
      {"90s", 90s}, {"5m", 5min}, {"1h30m", 90min}, {"250ms", 250ms}, {"1.5s", 1500ms}};
  for (const auto& [text, duration] : cases) EXPECT_EQ(parse_duration(text), duration) << text;
}

TEST(ParseDuration, RefusesTheRestWithAnExample) {
  for (const char* text :
       {"", "5", "s", "-1s", "0s", "5x", "1e9h", "5 s", "nan", "99999999999999999999h"}) {
    const auto parsed = parse_duration(text);
    ASSERT_FALSE(parsed) << text;
    EXPECT_THAT(parsed.error().message, HasSubstr("write for example 90s")) << text;
  }
}

TEST(OperatorFlags, SetWhatTheySay) {
  const auto options =
      parse_operator("--namespace prod --leader-elect=false --load-timeout 2m --worker-port 9191 "
                     "--log-level debug")
          .value();
  EXPECT_EQ(options.name_space, "prod");
  EXPECT_EQ(options.leader_elect, LeaderElect::kNo);
  EXPECT_EQ(options.load_timeout, 2min);
  EXPECT_EQ(options.worker_port, 9191);
  EXPECT_EQ(options.log_level, LogLevel::kDebug);
}

TEST(OperatorFlags, ASwitchWithoutAValueIsOn) {
  EXPECT_EQ(parse_operator("--leader-elect")->leader_elect, LeaderElect::kYes);
  EXPECT_EQ(parse_operator("--leader-elect --namespace a")->leader_elect, LeaderElect::kYes);
  EXPECT_EQ(parse_operator("--leader-elect false")->leader_elect, LeaderElect::kNo);
}

TEST(OperatorFlags, HaveTwinsInTheEnvironment) {
  const auto options = parse_operator("", Env({{"DYNAMOD_LOAD_TIMEOUT", "7m"}})).value();
  EXPECT_EQ(options.load_timeout, 7min);
}

TEST(OperatorFlags, RefuseWhatMakesNoSense) {
  EXPECT_FALSE(parse_operator("--worker-port 0"));
  EXPECT_FALSE(parse_operator("--worker-port 65536"));
  EXPECT_FALSE(parse_operator("--leader-elect=perhaps"));
  EXPECT_FALSE(parse_operator("--load-timeout soon"));
  EXPECT_FALSE(parse_operator("--no-such-flag"));
}

}  // namespace
}  // namespace dynamod::cli
