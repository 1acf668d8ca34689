// What is counted for a tenant, and how many tenants are.
#include "gateway/tenants/accounts.h"

#include <gmock/gmock.h>

namespace dynamod::gateway {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

TEST(Accounts, CountARefusalAsLimitedAndNotAsAnError) {
  Accounts accounts;
  const TenantLimits limits{.parallel_requests = 1};
  TenantRequest first(accounts.of_tenant("a"), limits, {});
  TenantRequest second(accounts.of_tenant("a"), limits, {});
  EXPECT_TRUE(second.refusal());
  second.finish({.has_failed = true}, {});
  EXPECT_THAT(accounts.metrics_text(), HasSubstr("tenant_in_flight{tenant=\"a\"} 1\n"));
  first.finish({.usage = {9, 4, 2, true}, .first_byte = std::chrono::milliseconds(500)}, {});
  for (const char* line :
       {R"(requests_total{tenant="a"} 2)", R"(errors_total{tenant="a"} 0)",
        R"(limited_total{tenant="a"} 1)", R"(estimated_total{tenant="a"} 1)",
        R"({kind="input",tenant="a"} 9)", R"({kind="cached",tenant="a"} 4)",
        R"({kind="output",tenant="a"} 2)", R"(first_byte_seconds_sum{tenant="a"} 0.5)"}) {
    EXPECT_THAT(accounts.metrics_text(), HasSubstr(std::string(line) + "\n"));
  }
}

TEST(Accounts, ModelsBeyondTheLimitShareOneUntilOthersHaveBeenIdle) {
  Accounts accounts;
  const AccountPtr held = accounts.of_model("held \"");
  for (std::size_t count = 1; count < Accounts::kModelsMax; ++count)
    (void)accounts.of_model(std::to_string(count));
  EXPECT_EQ(accounts.of_model("late"), accounts.of_model("later"));
  accounts.age({});
  accounts.age(SteadyTime() + Accounts::kIdleLimit);
  EXPECT_NE(accounts.of_model("late"), accounts.of_model("later"));
  EXPECT_THAT(accounts.metrics_text(), HasSubstr(R"({tenant="held \""} 0)"));
  EXPECT_THAT(accounts.metrics_text(), Not(HasSubstr(R"(tenant="1")")));
}

}  // namespace
}  // namespace dynamod::gateway
