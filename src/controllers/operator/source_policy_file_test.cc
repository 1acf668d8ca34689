// Loading and reloading the policy, in virtual time.
#include "controllers/operator/source_policy_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "kube/client/client_fakes.h"
#include "testing/sim_loop.h"

namespace dynamod::cli {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;

class SourcePolicyFileTest : public ::testing::Test {
 protected:
  ~SourcePolicyFileTest() override { loop_.await(file_.stop()); }

  void wait() { loop_.run_for(kSourcePolicyPeriod * 3); }

  bool allows(const char* uri) {
    return kinds::source_terms(file_.policy().get(), "a", {uri}).has_value();
  }

  double valid() { return metrics_.gauge("dynamod_source_policy_valid", "").value(); }

  testing::SimLoop loop_;
  std::vector<std::string> lines_;
  Log log_{loop_, LogLevel::kWarning, [this](std::string_view line) { lines_.emplace_back(line); }};
  Metrics metrics_;
  client::MapFiles files_;
  SourcePolicyFile file_{{{loop_.executor(), loop_, loop_.rng(), log_, metrics_}, files_}};
};

TEST_F(SourcePolicyFileTest, WithoutAFileRestrictsNothingAndWarns) {
  ASSERT_TRUE(file_.start(""));
  EXPECT_TRUE(allows("file:///etc"));
  EXPECT_THAT(lines_, Contains(HasSubstr("--source-policy")));
}

TEST_F(SourcePolicyFileTest, DoesNotStartWithAMissingOrInvalidFile) {
  EXPECT_FALSE(file_.start("/p"));
  files_.contents["/p"] = "alow: []";
  const Result<> started = file_.start("/p");
  ASSERT_FALSE(started);
  EXPECT_THAT(started.error().message, HasSubstr("--source-policy /p: \"alow\" is an unknown key"));
}

TEST_F(SourcePolicyFileTest, ReportsEachChangeOfTheRulesOnce) {
  files_.contents["/p"] = "allow: ['s3://one']";
  ASSERT_TRUE(file_.start("/p"));
  int changes = 0;
  file_.policy().on_change([&changes] { ++changes; });
  files_.contents["/p"] += "  # a comment";
  wait();
  EXPECT_EQ(changes, 0);
  files_.contents["/p"] = "allow: ['s3://two']";
  wait();
  EXPECT_EQ(changes, 1);
  EXPECT_FALSE(allows("s3://one/x"));
  EXPECT_TRUE(allows("s3://two/x"));
  EXPECT_THAT(lines_, ::testing::IsEmpty());
}

TEST_F(SourcePolicyFileTest, KeepsTheLastValidPolicy) {
  files_.contents["/p"] = "allow: ['s3://one']";
  ASSERT_TRUE(file_.start("/p"));
  files_.contents["/p"] = "";
  wait();
  files_.contents.clear();
  wait();
  EXPECT_TRUE(allows("s3://one/x"));
  EXPECT_FALSE(allows("s3://two/x"));
  EXPECT_EQ(valid(), 0);
  EXPECT_THAT(lines_, Contains(HasSubstr("the last valid one stays in force")).Times(2));
  files_.contents["/p"] = "allow: ['s3://one']";
  wait();
  EXPECT_EQ(valid(), 1);
}

}  // namespace
}  // namespace dynamod::cli
