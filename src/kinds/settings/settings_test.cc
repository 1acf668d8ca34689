#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>

#include "kinds/conversion/conversion.h"
#include "kinds/settings/ignored_settings.h"
#include "kinds/settings/keys.h"
#include "testing/golden.h"

namespace dynamod::kinds {
namespace {

std::string key_rows(SettingKey::Place place) {
  const bool is_state = place == SettingKey::Place::kState;
  std::string text = is_state ? "| key | content |\n|---|---|\n"
                              : "| key | value | default | meaning |\n|---|---|---|---|\n";
  for (const SettingKey& key : all_setting_keys()) {
    if (key.place != place) continue;
    const std::string value =
        fmt::format("{} | {} | ", key.type_text(), key.fallback.empty() ? "none" : key.fallback);
    text += fmt::format("| `{}{}` | {}{} |\n", kKeyPrefix, key.name, is_state ? "" : value,
                        key.meaning);
  }
  return text;
}

TEST(SettingKeys, TheReferenceHasATableForEachPlace) {
  const std::string path = "../../docs/reference/annotations.md";
  std::string page = make_real_files()->read(path).value();
  std::size_t at = 0;
  for (int place = 0; place <= std::to_underlying(SettingKey::Place::kState); ++place) {
    at = page.find("| key |", at + 1);
    page.replace(at, page.find("\n\n", at) + 1 - at,
                 key_rows(static_cast<SettingKey::Place>(place)));
  }
  EXPECT_EQ(testing::differs_from_committed(path, page), "");
}

TEST(SettingKeys, AnInvalidValueLeavesTheDefault) {
  EXPECT_TRUE(is_setting_on({{"dynamod.dev/lora", "no"}}, "dynamod.dev/lora"));
  EXPECT_FALSE(is_setting_on({{"dynamod.dev/lora", "false"}}, "dynamod.dev/lora"));
  EXPECT_FALSE(is_setting_on({{"dynamod.dev/probe", "True"}}, "dynamod.dev/probe"));
  EXPECT_EQ(setting_count({{"dynamod.dev/drain-seconds", "3601"}}, "dynamod.dev/drain-seconds"),
            std::nullopt);
}

TEST(IgnoredSettings, AreNamedWithTheirFix) {
  const std::pair<kube::Labels, std::string> rows[] = {
      {{{"dynamod.dev/gateway-api-key-secret", "k"}},
       "did you mean dynamod.dev/gateway-api-keys-secret?"},
      {{{"dynamod.dev/api-keys", "k"}}, "did you mean dynamod.dev/gateway-api-keys-secret?"},
      {{{"dynamo.dev/gateway", "true"}}, "did you mean dynamod.dev/gateway?"},
      {{{"dynamod.dev/gateway-replicas", "2"}}, "beside dynamod.dev/gateway"},
      {{{"dynamod.dev/adapter-gate", "true"}}, "belongs on a worker's pod template"},
      {{{"dynamod.dev/agent", "true"}}, R"(must be "inject" or "false")"},
      {{{std::string(kGraphSpecAnnotation),
         R"({"services":{"W":{"annotations":{"dynamod.dev/probe":"true"}}}})"}},
       "of component W has no effect"},
      {{{"dynamod.dev/gateway", "true"}, {"dynamod.dev/gateway-replicas", "2"}}, ""},
      {{{"dynamod.dev/scaled-replicas", "{}"},
        {"istio.io/gateway", "x"},
        {"dynamo.dev/team", "x"},
        {"gateway", "x"}},
       ""}};
  for (const auto& [annotations, expected] : rows) {
    DynamoGraphDeployment graph;
    graph.metadata.annotations = annotations;
    graph.spec.components.emplace_back().name = "W";
    const std::string text = fmt::format("{}", fmt::join(ignored_settings(graph), "\n"));
    EXPECT_TRUE(expected.empty() ? text.empty() : text.contains(expected))
        << expected << ": " << text;
  }
  EXPECT_THAT(ignored_model_settings({.labels = {{"dynamod.dev/probe", "true"}}}),
              ::testing::ElementsAre(::testing::EndsWith("as an annotation")));
}

}  // namespace
}  // namespace dynamod::kinds
