// Which environment stands for which image, and what is wrong with a map.
#include "local/node/image_map.h"

namespace dynamod::node {
namespace {

using ::testing::HasSubstr;

constexpr std::string_view kMap = R"(
images:
- pattern: "nvcr.io/*/vllm-runtime:*"
  virtualenv: /opt/dynamo
  path: [/opt/cuda/bin]
  env: {HF_HOME: /data/hf}
- pattern: "*"
  entrypoint: [python3]
)";

TEST(ImageMap, TheFirstPatternThatFitsCounts) {
  const auto map = read_image_map(kMap);
  ASSERT_TRUE(map) << map.error().message;
  EXPECT_EQ(find_mapping(*map, "nvcr.io/nvidia/vllm-runtime:1.6.1"), &map->front());
  EXPECT_EQ(find_mapping(*map, "busybox"), &map->back());
  EXPECT_EQ(find_mapping({map->front()}, "nvcr.io/vllm-runtime:1"), nullptr);
}

TEST(ImageMap, GivesWhatTheImageWould) {
  const auto map = read_image_map(kMap);
  ASSERT_TRUE(map);
  const auto variables =
      image_variables(&map->front(), {{"PATH", "/bin"}, {"HOME", "/home/me"}, {"SECRET", "x"}});
  const std::map<std::string, std::string> expected{{"PATH", "/opt/dynamo/bin:/opt/cuda/bin:/bin"},
                                                    {"HOME", "/home/me"},
                                                    {"VIRTUAL_ENV", "/opt/dynamo"},
                                                    {"HF_HOME", "/data/hf"}};
  EXPECT_EQ(variables, expected);
}

TEST(ImageMap, ErrorsNameTheField) {
  const struct {
    std::string_view text;
    std::string_view problem;
  } cases[] = {
      {"a: b", "a document with a list `images`"},
      {"images: [x]", "images[0]: must be an object"},
      {"images: [{virtualenv: /x}]", "images[0].pattern: required"},
      {"images: [{pattern: a, venv: /x}]", "images[0].venv: unknown"},
      {"images: [{pattern: a, env: {A: 1}}]", "images[0].env.A: must be a string"},
      {"images: [{pattern: a, folders: {src: /x}}]", "images[0].folders.src: must be a path"},
  };

  for (const auto& one : cases)
    EXPECT_THAT(read_image_map(one.text).error().message, HasSubstr(one.problem));
}

}  // namespace
}  // namespace dynamod::node
