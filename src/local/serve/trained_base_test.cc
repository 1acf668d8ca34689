// The base model of a command line that names only adapters.
#include "local/serve/trained_base.h"

#include <gmock/gmock.h>

#include "adapter/adapter_fixture.h"

namespace dynamod::serve {
namespace {

using ::testing::HasSubstr;

TEST(BaseArgument, NamesTheRepositoryOfTheOriginal) {
  for (const auto& [trained_on, wanted] : std::vector<std::pair<std::string, std::string>>{
           {"Qwen/Qwen3-0.6B", "Qwen/Qwen3-0.6B"},
           {"/h/hub/models--Qwen--Qwen3-0.6B/snapshots/abc/", "Qwen/Qwen3-0.6B"},
           {"unsloth/Qwen3-0.6B-bnb-4bit", "unsloth/Qwen3-0.6B"},
           {"unsloth/Qwen3-0.6B-unsloth-bnb-4bit", "unsloth/Qwen3-0.6B"},
           {"/h/hub/models--unsloth--Qwen3-0.6B-bnb-4bit/snapshots/abc", "unsloth/Qwen3-0.6B"},
           {"./unsloth/m-bnb-4bit", "./unsloth/m-bnb-4bit"},
           {"", ""}})
    EXPECT_EQ(base_argument(trained_on), wanted) << trained_on;
}

TEST(NamesAdapters, TellsAnAdaptersDirectoryFromABaseModels) {
  const std::string config = "adapter_config.json";
  for (const auto& [files, wanted] : std::vector<std::pair<std::vector<std::string>, bool>>{
           {{}, false},
           {{config, "adapter_model.safetensors"}, true},
           {{"checkpoint-1/" + config}, true},
           {{config, "config.json"}, true},
           {{config, "config.json", "model.safetensors"}, false},
           {{config, "config.json", "pytorch_model.bin"}, false},
           {{"config.json", "lora/" + config}, false}}) {
    const adapter::TemporaryFolder home;
    for (const std::string& file : files) adapter::write_text(home.path() + "/out/" + file, "{}");
    EXPECT_EQ(names_adapters(home.path() + "/out", ""), wanted) << ::testing::PrintToString(files);
  }
  EXPECT_FALSE(names_adapters("Qwen/Qwen3-0.6B", ""));
  EXPECT_FALSE(names_adapters("hf://Qwen/Qwen3-0.6B", ""));
  EXPECT_TRUE(names_adapters("support=hf://o/support", ""));
}

// Saves an adapter for each base model, as a0, a1 and so on.
Result<std::string> base_of_adapters(const std::vector<std::string>& bases) {
  const adapter::TemporaryFolder runs;
  for (std::size_t i = 0; i < bases.size(); ++i) {
    adapter::write_adapter(fmt::format("{}/a{}", runs.path(), i),
                           {.extra = fmt::format(R"(,"base_model_name_or_path":"{}")", bases[i])});
  }
  return trained_base(
      {parse_adapter_argument(runs.path(), ""), parse_adapter_argument("hf://o/remote", "")});
}

TEST(TrainedBase, IsTheOneModelThatTheConfigsName) {
  const adapter::TemporaryFolder local;
  for (const auto& [bases, wanted] : std::vector<std::pair<std::vector<std::string>, std::string>>{
           {{"Qwen/Qwen3-0.6B"}, "Qwen/Qwen3-0.6B"},
           {{"", "Qwen/Qwen3-0.6B"}, "Qwen/Qwen3-0.6B"},
           {{"Qwen/Qwen3-0.6B", "unsloth/Qwen3-0.6B-bnb-4bit"}, "Qwen/Qwen3-0.6B"},
           {{local.path()}, local.path()}}) {
    const Result<std::string> base = base_of_adapters(bases);
    EXPECT_EQ(base ? *base : base.error().message, wanted);
  }
}

TEST(TrainedBase, IsRefusedWithTheCauseAndTheFix) {
  for (const auto& [bases, cause] : std::vector<std::pair<std::vector<std::string>, std::string>>{
           {{}, "no adapter_config.json"},
           {{""}, "names a base model"},
           {{"Qwen/Qwen3-0.6B", "Qwen/Qwen3-8B"}, R"(a0 was trained on "Qwen/Qwen3-0.6B", and a1)"},
           {{"/absent/model"}, "which this machine lacks"},
           {{"./absent"}, "which this machine lacks"}}) {
    const Result<std::string> base = base_of_adapters(bases);
    ASSERT_FALSE(base) << cause;
    EXPECT_EQ(base.error().kind, Error::Kind::kInvalid);
    EXPECT_THAT(base.error().message, HasSubstr(cause));
    EXPECT_THAT(base.error().message, HasSubstr("dynamod serve ORG/MODEL ADAPTER"));
  }
}

}  // namespace
}  // namespace dynamod::serve
