#include "controllers/graph/generations/edit_review.h"

#include <gmock/gmock.h>

#include "base/document/yaml.h"
#include "controllers/graph/generations/graph_fixture.h"

namespace dynamod::controllers::graph {
namespace {

kinds::DynamoGraphDeployment graph_from(const TwoRoles& manifest) {
  std::vector<kube::Problem> problems;
  return kube::from_json<kinds::DynamoGraphDeployment>(decode_yaml(manifest.yaml()).value(),
                                                       problems);
}

std::string review_text(const TwoRoles& edited, const std::string& suffix) {
  auto stored = graph_from({.version = edited.version});
  stored.status.components["decode"].runtime_namespace = "default-g" + suffix;
  std::string text;
  for (const EditFinding& finding : review_edit(stored, graph_from(edited)))
    text += (finding.is_refusal ? "refused: " : "warned: ") + finding.message;
  return text;
}

TEST(ReviewEdit, SpeaksOnlyWhereRequestsCanSuffer) {
  const std::string minted = "-d0d01234";
  const std::string recreate = "nvidia.com/deployment-strategy: Recreate";

  const struct {
    TwoRoles edited;
    std::string suffix;
    std::string pattern;
  } cases[] = {
      {{.decode_flags = "--max-model-len 9"}, minted, ""},
      {{.decode_flags = "--max-model-len 9"}, "-b85a12d1", ""},
      {{.replicas = 5}, "", ""},
      {{.annotations = kNoGenerations}, minted, ""},
      {{.decode_flags = "--max-model-len 9"},
       "",
       "warned: its context length.*frontends.*worker-generations: \"false\".*"},
      {{.decode_flags = "--max-num-seqs 9"},
       "",
       "warned: old and new.*worker-generations: \"true\".*"},
      {{.version = "1.5.1", .decode_flags = "--max-model-len=9"},
       "",
       "warned: .*ignore the new.*before 1.6.*"},
      {{.version = "latest", .decode_flags = "--kv-cache-dtype fp8"},
       "",
       "warned: .*KV cache.*runtimeVersionOverride.*"},
      {{.annotations = kNoGenerations, .decode_flags = "--model c/d"},
       minted,
       "refused: its model.*"},
      {{.annotations = kNoGenerations, .decode_flags = "--model /mnt/b"},
       minted,
       "warned: its model.*"},
      {{.annotations = kNoGenerations,
        .decode_flags = "--model c/d",
        .decode_annotations = recreate},
       minted,
       "warned: all its pods stop.*"},
      {{.decode_flags = "--model c/d"}, minted, "refused: its model.*both roles.*"},
      {{.decode_flags = "--kv-cache-dtype fp8"}, minted, "warned: its KV.*both roles.*"},
      {{.decode_flags = "--x",
        .decode_annotations = R"(nvidia.com/deployment-rolling-update-max-surge: "0")"},
       minted,
       "warned: .*spare GPU.*"},
      {{.decode_flags = "--served-model-name n"}, minted, "warned: no decode worker.*"},
      {{.annotations = "dynamod.dev/weights: w"}, minted, ""},
      {{.decode_annotations = "dynamod.dev/weights: w"}, minted, "refused: .*both roles.*"},
  };

  for (const auto& one : cases)
    EXPECT_THAT(review_text(one.edited, one.suffix), ::testing::MatchesRegex(one.pattern))
        << one.edited.yaml();
}

TEST(ReviewNewGraph, WarnsOfRolesThatCannotBePaired) {
  EXPECT_TRUE(review_new_graph(graph_from({.decode_flags = "--max-model-len 9"})).empty());
  const auto findings = review_new_graph(graph_from({.decode_flags = "--kv-cache-dtype fp8"}));
  ASSERT_EQ(findings.size(), 1);
  EXPECT_THAT(findings[0].message, ::testing::StartsWith("its KV cache's type differs"));
  EXPECT_FALSE(findings[0].is_refusal);
}

}  // namespace
}  // namespace dynamod::controllers::graph
