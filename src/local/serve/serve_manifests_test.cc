// Flags and adapters in, objects out.
#include "local/serve/serve_manifests.h"

#include <gmock/gmock.h>

#include "base/document/json_fields.h"

namespace dynamod::serve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;

json::object engine_of(const ServePlan& plan) {
  const json::value graph = graph_manifest(plan);
  return graph.at_pointer("/spec/components/0/podTemplate/spec/containers/0").as_object();
}

TEST(RankLimit, IsOneThatVllmAccepts) {
  for (const auto& [rank, limit] : std::vector<std::pair<unsigned, unsigned>>{
           {0, 16}, {16, 16}, {17, 32}, {96, 128}, {300, 320}, {512, 512}, {9000, 512}})
    EXPECT_EQ(rank_limit_for(rank), limit) << rank;
}

TEST(EngineFlags, ThatServeSetsItselfAreRefusedWithoutTheirValues) {
  for (const std::string flag : {"--port", "--host", "--api-key", "--api_key", "--lora-modules"}) {
    const auto flags = read_engine_flags({flag, "secret"});
    ASSERT_FALSE(flags) << flag;
    EXPECT_THAT(flags.error().message, HasSubstr("before the --"));
    EXPECT_FALSE(flags.error().message.contains("secret"));
  }
}

TEST(EngineFlags, ThatStopVllmWithLoraAreRefused) {
  EXPECT_THAT(read_engine_flags({"-pcp", "2"}).error().message, HasSubstr("does not start"));
}

TEST(ServeGraph, QuietsPollsOnlyOnThisMachineAndIfTheUserHasNotChosen) {
  const auto is_quiet = [](std::vector<std::string> words, bool is_local) {
    ServePlan plan{.base_name = "base", .engine_flags = *read_engine_flags(std::move(words))};
    if (is_local) plan.machine.emplace();
    return encode_json(engine_of(plan)).contains("endpoints=/health,");
  };
  EXPECT_TRUE(is_quiet({"--served-model-name", "my-access-log"}, true));
  EXPECT_FALSE(is_quiet({}, false));
  for (const char* flag : {"--disable-access-log-for-endpoints=/x", "--disable_uvicorn_access_log",
                           "--config=own.yaml"})
    EXPECT_FALSE(is_quiet({flag}, true)) << flag;
}

TEST(ServeGraph, PassesTheUsersFlagsLiterallyAndRequestsTheirGpus) {
  const ServePlan plan{
      .base_name = "o/m",
      .engine_flags = read_engine_flags({"-tp", "2", "--pipeline_parallel_size=2", "$(X)"}).value(),
      .rank_limit = 32};
  const json::object engine = engine_of(plan);
  EXPECT_THAT(texts_in(engine, "args"), ElementsAre("o/m", "--max-lora-rank=32", "-tp", "2",
                                                    "--pipeline_parallel_size=2", "$$(X)"));
  EXPECT_EQ(text_in(object_at(engine, "resources.limits"), "nvidia.com/gpu"), "4");
}

TEST(ServeGraph, KeepsTheUsersRankLimitAndNamesADirectory) {
  const ServePlan plan{.base_name = "m",
                       .base_path = "/x/m",
                       .engine_flags = read_engine_flags({"--max-lora-rank", "8"}).value(),
                       .rank_limit = 8};
  EXPECT_THAT(texts_in(engine_of(plan), "args"),
              ElementsAre("/x/m", "--served-model-name=m", "--max-lora-rank", "8"));
}

TEST(ServeGraph, HasItsFoldersAndIdleTimeOnThisMachineAndOnACluster) {
  for (const bool is_local : {false, true}) {
    ServePlan plan{.base_name = "base", .folders = {"a/=s3://b/", "=/x"}, .idle_after = "15m"};
    if (is_local) plan.machine.emplace();
    const json::object annotations = object_at(graph_manifest(plan), "metadata.annotations");
    EXPECT_EQ(text_in(annotations, "dynamod.dev/idle-after"), "15m");
    EXPECT_THAT(std::string(text_in(annotations, "dynamod.dev/gateway-args")),
                HasSubstr(R"("--adapters-from=a/=s3://b/","--adapters-from==/x"])"));
    // Only trainers need vLLM's development mode.
    EXPECT_FALSE(engine_of(plan).contains("env"));
  }
}

TEST(ServeGraph, HasAValidNameForAnyModel) {
  EXPECT_EQ(graph_name("Qwen/Qwen3-0.6B"), "qwen3-0-6b");
  EXPECT_EQ(graph_name("o/7B"), "model-7b");
  EXPECT_EQ(graph_name("模型"), "model");
  EXPECT_EQ(graph_name(std::string(29, 'a') + "-b"), std::string(29, 'a'));
}

TEST(ServeModels, KeepTheirObjectAndPlacement) {
  ModelManifests models({.base_name = "base", .engine_flags = {.host_slots = 2}});
  const auto of = [&models](const std::string& name) {
    return models.manifest({.name = name, .uri = "s3://b/x"}).value();
  };
  EXPECT_EQ(text_at(of("a_b"), "metadata.name"), "a-b");
  const json::object second = of("a-b");
  EXPECT_NE(text_at(second, "metadata.name"), "a-b");
  EXPECT_EQ(text_at(second, "spec.placement.policy"), "OnDemand");
  EXPECT_EQ(text_at(of("a_b"), "spec.placement.policy"), "");
  EXPECT_EQ(models.release("a_b"), "a-b");
  EXPECT_EQ(of("a-b"), second);
  EXPECT_EQ(text_at(of("模型-"), "spec.placement.policy"), "");
  EXPECT_FALSE(models.manifest({.name = "模型", .uri = "s3://b/x"}));
  EXPECT_FALSE(models.manifest({.name = "base", .uri = "s3://b/x"}));
}

TEST(InheritedVariables, HaveCredentialsButNoFlagsOfOurs) {
  const Env env({{"HF_TOKEN", "t"},
                 {"DYNAMOD_PORT", "1"},
                 {"PATH", "/p"},
                 {"DYNAMOD_CACHE_SIZE", "1G"},
                 {"KUBERNETES_SERVICE_HOST", "h"}});
  EXPECT_THAT(inherited_variables(env),
              ElementsAre(Pair("DYNAMOD_CACHE_SIZE", "1G"), Pair("HF_TOKEN", "t")));
}

}  // namespace
}  // namespace dynamod::serve
