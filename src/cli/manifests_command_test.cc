// Flags in, text out.
#include "cli/manifests_command.h"

#include <gmock/gmock.h>

#include "cli/framework/parse_fixture.h"

namespace dynamod::cli {

namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

ManifestOptions parse_manifests(const std::string& arguments) {
  return parse_flags(add_manifests_flags, arguments).value();
}

TEST(ManifestsCommand, TakesItsFlags) {
  const auto options =
      parse_manifests("--namespace ops --image x/y:1 --replicas 2 --namespaced --part cluster");
  EXPECT_EQ(options.ns, "ops");
  EXPECT_EQ(options.image, "x/y:1");
  EXPECT_EQ(options.replicas, 2);
  EXPECT_EQ(options.scope, InstallScope::kNamespace);
  EXPECT_EQ(options.part, InstallPart::kCluster);
}

TEST(ManifestsCommand, InstallsForTheClusterByDefault) {
  const auto options = parse_manifests("");
  EXPECT_EQ(options.ns, "dynamo-system");
  EXPECT_EQ(options.scope, InstallScope::kCluster);
  EXPECT_EQ(manifests_output(options), manifests_text(render_manifests(options)));
}

TEST(ManifestsCommand, RefusesWrongUsage) {
  for (const std::string arguments :
       {"--part half", "--replicas 0", "--replicas many", "--unknown",
        "--source-policy absent.yaml", "--source-policy CMakeLists.txt"})
    EXPECT_FALSE(parse_flags(add_manifests_flags, arguments)) << arguments;
}

TEST(ManifestsOutput, SaysWhosePartIsWhose) {
  const std::string text = manifests_output(parse_manifests("--namespaced --namespace ops"));
  EXPECT_THAT(
      text,
      StartsWith("# Part 1 of 2, for an administrator of the cluster (--part cluster)\n---\n"));
  EXPECT_THAT(text, HasSubstr("\n# Part 2 of 2, for the owner of namespace ops; "));
  EXPECT_THAT(manifests_output(parse_manifests("--namespaced --part namespace")),
              Not(HasSubstr("#")));
}

}  // namespace

}  // namespace dynamod::cli
