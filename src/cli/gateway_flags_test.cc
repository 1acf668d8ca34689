// Admission cannot include the gateway's command, so it has a list of its flags.
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/framework/command.h"
#include "cli/services/gateway_options.h"
#include "controllers/graph/gateway/gateway_args.h"

namespace dynamod::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;

std::vector<std::string> warnings_for_args(const std::string& text) {
  return unknown_flag_warnings(controllers::graph::parse_gateway_args(text).value());
}

TEST(GatewayFlagNames, AreThoseOfTheCommand) {
  Command command;
  GatewayFlags flags;
  add_gateway_flags(command, flags);
  std::vector<std::string> names;
  names.reserve(command.arguments.size());
  for (const Argument& argument : command.arguments) names.push_back(argument.key());
  const auto known = controllers::graph::gateway_flag_names();
  EXPECT_THAT(names, ::testing::UnorderedElementsAreArray(known.begin(), known.end()));
}

TEST(GatewayFlagNames, WarnOfOthersWithoutTheirValues) {
  EXPECT_THAT(warnings_for_args("--access-log --hold-limit 2m --cors-origin=*"), ElementsAre());
  EXPECT_THAT(warnings_for_args("--hold-limt=2m --access-log --telemetry-token=secret"),
              ElementsAre(R"(the gateway has no flag "--hold-limt", so its new pods will not )"
                          "start: did you mean --hold-limit?",
                          EndsWith(R"("--telemetry-token", so its new pods will not start: )"
                                   "`dynamod gateway --help` lists the flags")));
}

}  // namespace
}  // namespace dynamod::cli
