// Which files are chosen, which names are possible, and what an index may say.
#include "adapter/weights/file_choice.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>

#include "adapter/weights/shard_index.h"
#include "protocol/weights/orders.h"

namespace dynamod::adapter {
namespace {

using ::testing::HasSubstr;

// The chosen names, or the error.
std::string chosen_from(const std::vector<std::string>& names,
                        const std::set<std::string>& shards = {},
                        const std::vector<std::string>& include = {}) {
  std::vector<SourceFile> listed;
  for (const std::string& name : names) listed.push_back({.name = name, .size = 1});
  const auto chosen = choose_files(std::move(listed), shards, include);
  if (!chosen) return chosen.error().message;
  std::vector<std::string> taken;
  for (const SourceFile& file : *chosen) taken.push_back(file.name);
  return fmt::format("{}", fmt::join(taken, " "));
}

TEST(ChooseFiles, TakesConfigsTokenizersTemplatesCodeAndOneSetOfWeights) {
  EXPECT_EQ(
      chosen_from({"README.md", ".gitattributes", "config.json", "tokenizer.model", "merges.txt",
                   "chat_template.jinja", "modeling_x.py", "model.safetensors",
                   "model.fp16.safetensors", "pytorch_model.bin", "model.gguf",
                   "pytorch_model.bin.index.json", "onnx/config.json", "original/model.safetensors",
                   "1_Pooling/config.json", "trainer_state.json", "model.sig", "config.json"}),
      "1_Pooling/config.json chat_template.jinja config.json merges.txt model.safetensors "
      "modeling_x.py tokenizer.model");
}

TEST(ChooseFiles, PrefersTheIndexThenMistralsLayout) {
  EXPECT_EQ(chosen_from({"config.json", "params.json", "consolidated.safetensors",
                         "model.safetensors.index.json", "llm/a.safetensors", "stale.safetensors"},
                        {"llm/a.safetensors"}),
            "config.json llm/a.safetensors model.safetensors.index.json params.json");
  EXPECT_EQ(
      chosen_from({"params.json", "tekken.json", "consolidated.safetensors", "other.safetensors"}),
      "consolidated.safetensors params.json tekken.json");
  EXPECT_EQ(chosen_from({"config.json", "a.safetensors", "b.safetensors"}),
            "a.safetensors b.safetensors config.json");
}

TEST(ChooseFiles, AddsWhatPatternsMatchButNoPickle) {
  const std::vector<std::string> names = {"config.json", "model.safetensors", "docs/a.md",
                                          "extra.pt"};
  EXPECT_EQ(chosen_from(names, {}, {"*"}), "config.json docs/a.md model.safetensors");
  EXPECT_THAT(chosen_from(names, {}, {"*.pt"}), HasSubstr("no file that matches \"*.pt\""));
}

TEST(ChooseFiles, NamesTheRemedy) {
  EXPECT_THAT(chosen_from({"config.json", "pytorch_model.bin"}),
              HasSubstr("safe_serialization=True"));
  EXPECT_THAT(chosen_from({"config.json", "model.gguf"}), HasSubstr("no .safetensors file"));
  EXPECT_THAT(chosen_from({"model.safetensors"}), HasSubstr("no config.json"));
  EXPECT_THAT(chosen_from({"adapter_config.json", "adapter_model.safetensors"}),
              HasSubstr("modelType lora"));
  EXPECT_THAT(chosen_from({"config.json", "model-00001-of-00002.safetensors"}),
              HasSubstr("has shards and no"));
  EXPECT_THAT(chosen_from({"config.json", "model.safetensors.index.json", "a.safetensors"},
                          {"a.safetensors", "b.safetensors"}),
              HasSubstr("lacks b.safetensors"));
  EXPECT_THAT(chosen_from({"config.json", "model.safetensors", "config.json/x"}, {}, {"*"}),
              HasSubstr("as a file and as a directory"));
}

TEST(ModelFiles, HaveLimits) {
  const auto files = [](std::size_t count, std::uint64_t size) {
    std::vector<SourceFile> made;
    for (std::size_t i = 0; i < count; ++i)
      made.push_back({.name = fmt::format("{:05}", i), .size = size});
    return made;
  };
  EXPECT_TRUE(check_model_files(files(2000, 1'000'000'000)));
  EXPECT_TRUE(check_model_files(files(10, weights::kFileBytesMax)));
  EXPECT_THAT(check_model_files(files(2001, 1)).error().message, HasSubstr("the limit is 2000"));
  EXPECT_THAT(check_model_files(files(1, UINT64_MAX)).error().message, HasSubstr("200.0 GB"));
  EXPECT_THAT(check_model_files(files(11, weights::kFileBytesMax)).error().message,
              HasSubstr("2.0 TB"));
}

TEST(ModelFiles, CannotLeaveTheirDirectoryOrHideAsTheCachesOwn) {
  for (const char* name : {"", "/a", "a/", "a//b", "../a", "a/../b", "./a", ".verified", "a.parts",
                           "a.py%", "a\\b", "a b", "a\n", "a?b", "a/b/c/d/e", "a.BIN", "model.sig"})
    EXPECT_FALSE(is_model_file_name(name)) << name;
  EXPECT_FALSE(is_model_file_name(std::string(241, 'a')));
  EXPECT_TRUE(is_model_file_name("a/b/c/model-00001-of-00002.safetensors"));
}

Result<std::set<std::string>> parse_index(std::string_view text) {
  IndexReader reader;
  for (const char& byte : text) CHECK_OK(reader.add({&byte, 1}));
  TRY(const ShardIndex index, reader.finish());
  std::set<std::string> shards;
  for (const auto& [shard, modules] : index) shards.insert(shard);
  return shards;
}

TEST(ShardIndex, AQuantizedWeightStandsInForTheListedOneAndABiasDoesNot) {
  EXPECT_EQ(module_key("q_proj.weight"), module_key("q_proj.qweight"));
  EXPECT_NE(module_key("q_proj.weight"), module_key("q_proj.bias"));
}

TEST(ShardIndex, NamesEachShardOnce) {
  EXPECT_THAT(
      *parse_index(
          R"({"metadata":{"total_size":1,"weight_map":[1]},"weight_map":{"a":"x.safetensors",)"
          R"("b":"d\/y.safetensors","c":"x.safetensors"},"z":["q"]})"),
      ::testing::ElementsAre("d/y.safetensors", "x.safetensors"));
}

TEST(ShardIndex, IsRefusedUnlessItMapsToSafetensorsInsideTheDirectory) {
  for (const char* text :
       {"", "[]", "{}", R"({"weight_map":{}})", R"({"weight_map":"a.safetensors"})",
        R"({"weight_map":{"a":1}})", R"({"weight_map":{"a":{"b":"c.safetensors"}}})",
        R"({"weight_map":{"a":"../b.safetensors"}})", R"({"weight_map":{"a":"/b.safetensors"}})",
        R"({"weight_map":{"a":"b.bin"}})", R"({"weight_map":{"a":"b.safetensors"}} x)"})
    EXPECT_FALSE(parse_index(text)) << text;
}

}  // namespace
}  // namespace dynamod::adapter
