// What a model without endpoints says about its namespace.
#include "controllers/model/state/served_models.h"

#include <gmock/gmock.h>

namespace dynamod::controllers::model {
namespace {

TEST(ExplainNoEndpoints, ListsNearMissesFirst) {
  const ServedModels served{.base_models = {"Acme/Other", "Qwen/Qwen3-0.6B", "Qwen/Qwen3-32B",
                                            "/models/qwen3_0.6b/", "Qwen/Qwen3-0.6B-FP8"}};
  EXPECT_EQ(explain_no_endpoints("qwen/qwen3-0.6b", served),
            R"(workers in this namespace serve "Qwen/Qwen3-0.6B", "/models/qwen3_0.6b/", )"
            R"("Qwen/Qwen3-0.6B-FP8", "Qwen/Qwen3-32B", "Acme/Other": )"
            "baseModelName must equal a worker's modelRef.name exactly");
}

TEST(ExplainNoEndpoints, IsBoundedAndEscaped) {
  ServedModels served{.base_models = {"z/llama-8b\n"}};
  for (int i = 0; i < 100; ++i) {
    served.base_models.insert(std::to_string(i) + std::string(1000, 'x'));
    served.without_ref.insert("worker-" + std::to_string(i));
  }
  const std::string text = explain_no_endpoints("lama-8b", served);
  EXPECT_THAT(text, ::testing::HasSubstr(R"(serve "z/llama-8b\n", )"));
  EXPECT_THAT(text, ::testing::HasSubstr(" and 96 more: "));
  EXPECT_THAT(text, ::testing::HasSubstr(" and 95 more: "));
  EXPECT_LT(text.size(), 1024U);
}

TEST(ExplainNoEndpoints, SaysWhatIsMissing) {
  EXPECT_EQ(explain_no_endpoints("m", {.without_ref = {"g-worker"}}),
            R"(modelRef is missing on "g-worker": set modelRef.name to the model served there)");
  EXPECT_THAT(explain_no_endpoints("m", {}),
              ::testing::StartsWith("no worker in this namespace has a modelRef"));
  EXPECT_THAT(explain_no_endpoints("m", {.base_models = {"m", "n"}}),
              ::testing::StartsWith("its workers have no pod with an address yet"));
}

}  // namespace
}  // namespace dynamod::controllers::model
