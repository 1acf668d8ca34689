// The warnings that a store reports for adapters as trainers save them.
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "adapter/copies/copies_fixture.h"
#include "adapter/copies/record_files.h"
#include "base/text/hash.h"

namespace dynamod::adapter {
namespace {

constexpr const char* kBaseTemplate =
    "{% for m in messages %}{% if loop.first and m['role'] != 'system' %}"
    "{{ '<|im_start|>system\\nYou are SmolLM<|im_end|>\\n' }}{% endif %}"
    "{{ '<|im_start|>' + m['role'] + '\\n' + m['content'] + '<|im_end|>\\n' }}{% endfor %}";
constexpr const char* kPlainChatMl =
    "{% for m in messages %}<|im_start|>{{ m.role }}\n{{ m.content }}<|im_end|>{% endfor %}";
constexpr const char* kTicketTemplate =
    "{% for m in messages %}### Ticket: {{ m.content }}{% endfor %}";
constexpr const char* kServedName = "HuggingFaceTB/SmolLM2-135M-Instruct";
// PEFT writes these for a plain LoRA.
constexpr const char* kPeftDefaults =
    R"(,"alora_invocation_tokens":null,"alpha_pattern":{},"arrow_config":null,"bias":"none",)"
    R"("corda_config":null,"ensure_weight_tying":false,"eva_config":null,"exclude_modules":null,)"
    R"("fan_in_fan_out":false,"inference_mode":true,"init_lora_weights":true,)"
    R"("layer_replication":null,"layers_pattern":null,"layers_to_transform":null,)"
    R"("loftq_config":{},"lora_bias":false,"lora_dropout":0.05,"megatron_config":null,)"
    R"("megatron_core":"megatron.core","modules_to_save":null,"peft_version":"0.18.0",)"
    R"("qalora_group_size":16,"rank_pattern":{},"revision":null,"target_parameters":null,)"
    R"("task_type":"CAUSAL_LM","trainable_token_indices":null,"use_dora":false,)"
    R"("use_qalora":false,"use_rslora":false)";

BaseModel served_base() {
  return {.type = "", .name = kServedName, .chat_template = parse_chat_template(kBaseTemplate)};
}

std::string reasons_of(const lora::AdapterSummary& summary) {
  std::string reasons;
  for (const lora::AnswerWarning& warning : summary.warnings) reasons += warning.reason;
  return reasons;
}

struct SavedAdapter {
  const char* name;
  const char* reasons;
  std::string trained_on = kServedName;
  std::string extra = {};
  std::string template_file = {};
  std::string template_in_config = {};
};

void save_adapter(const std::string& directory, const SavedAdapter& saved) {
  write_adapter(directory, {.extra = fmt::format(R"({},"base_model_name_or_path":"{}"{})",
                                                 kPeftDefaults, saved.trained_on, saved.extra)});
  write_text(directory + "/training_args.bin", "a pickle");
  if (!saved.template_file.empty())
    write_text(directory + "/chat_template.jinja", saved.template_file);
  json::object tokenizer{{"tokenizer_class", "GPT2Tokenizer"}};
  if (!saved.template_in_config.empty()) tokenizer["chat_template"] = saved.template_in_config;
  write_text(directory + "/tokenizer_config.json", encode_json(tokenizer));
}

class StoreWarningsTest : public ::testing::Test, protected SourceWorld {
 protected:
  // A resolve reads only the outline, and must agree with a fetch.
  std::string reasons(const std::string& uri) {
    const auto resolved = loop.await(store->resolve(uri));
    const auto fetched = loop.await(store->fetch(uri, std::make_shared<Watch>()));
    EXPECT_EQ(resolved.value().summary, fetched.value().report.summary()) << uri;
    return reasons_of(resolved.value().summary);
  }
};

TEST_F(StoreWarningsTest, WarnsOnlyOfWhatChangesTheAnswers) {
  const std::string masked =
      std::string("{% generation %}") + kBaseTemplate + "{% endgeneration %}";
  const std::vector<SavedAdapter> adapters = {
      {.name = "peft", .reasons = ""},
      {.name = "trainer", .reasons = "", .template_file = kBaseTemplate},
      {.name = "older-trainer", .reasons = "", .template_in_config = kBaseTemplate},
      {.name = "trl", .reasons = "", .template_file = masked},
      {.name = "unsloth",
       .reasons = "",
       .trained_on = "unsloth/smollm2-135m-instruct-unsloth-bnb-4bit",
       .template_file = kPlainChatMl},
      {.name = "unsloth-on-the-original",
       .reasons = "",
       .extra = R"(,"auto_mapping":{"base_model_class":"LlamaForCausalLM","unsloth_fixed":true})",
       .template_file = kPlainChatMl},
      {.name = "mirror", .reasons = "", .trained_on = "acme/SmolLM2-135M-Instruct-reupload"},
      {.name = "directory", .reasons = "", .trained_on = "/mnt/models/base"},
      {.name = "gaussian", .reasons = "", .extra = R"(,"init_lora_weights":"gaussian")"},
      {.name = "rslora", .reasons = "", .extra = R"(,"use_rslora":true)"},
      {.name = "newer-peft", .reasons = "", .extra = R"(,"warmup_config":{"steps":5})"},
      {.name = "file-wins",
       .reasons = "",
       .template_file = kBaseTemplate,
       .template_in_config = kTicketTemplate},
      {.name = "pissa", .reasons = "IgnoredSetting", .extra = R"(,"init_lora_weights":"pissa")"},
      {.name = "alpha", .reasons = "IgnoredSetting", .extra = R"(,"alpha_pattern":{"q_proj":64})"},
      {.name = "sibling", .reasons = "OtherBaseModel", .trained_on = "HuggingFaceTB/SmolLM2-135M"},
      {.name = "tickets", .reasons = "OwnChatTemplate", .template_file = kTicketTemplate},
      {.name = "older-tickets",
       .reasons = "OwnChatTemplate",
       .template_in_config = kTicketTemplate},
      {.name = "no-system-prompt", .reasons = "OwnChatTemplate", .template_file = kPlainChatMl},
      {.name = "unsloth-tickets",
       .reasons = "OwnChatTemplate",
       .trained_on = "unsloth/SmolLM2-135M-Instruct",
       .template_file = kTicketTemplate}};
  store->inspector().set_base(served_base());
  for (const SavedAdapter& adapter : adapters) {
    const std::string directory = folder.path() + "/" + adapter.name;
    save_adapter(directory, adapter);
    EXPECT_EQ(reasons("file://" + directory), adapter.reasons) << adapter.name;
  }
}

TEST_F(StoreWarningsTest, ReadsTheTemplateOfEveryListedSourceOnlyIfTheBaseModelsIsKnown) {
  serve_everywhere();
  for (const std::string& place :
       {std::string(kBucket) + "/a", std::string(kStorage), azure_place("a")})
    web.files[place + "/chat_template.jinja"] = kTicketTemplate;
  web.files[gcs_place("a/chat_template.jinja")] = kTicketTemplate;
  const std::vector<std::string> uris = {"s3://bucket/a", "hf://org/a", "gs://bucket/a",
                                         "az://account/box/a"};
  for (const std::string& uri : uris) EXPECT_EQ(reasons(uri), "") << uri;
  EXPECT_THAT(web.calls, ::testing::Each(::testing::Not(::testing::HasSubstr("chat_template"))));
  store->inspector().set_base(served_base());
  for (const std::string& uri : uris) EXPECT_EQ(reasons(uri), "OwnChatTemplate") << uri;
  EXPECT_EQ(visible().size(), 1) << "the template is no part of the content";
}

TEST(AnswerWarnings, NeedOnlyTheBaseModelsNameForAVariant) {
  const auto reasons = [](const char* trained_on, const char* served) {
    AdapterConfig config;
    config.base_model = trained_on;
    return reasons_of(judge_adapter(config, {}, {.base_name = served}).summary());
  };
  EXPECT_EQ(reasons("Qwen/Qwen3-8B-Base", "Qwen/Qwen3-8B"), "OtherBaseModel");
  EXPECT_EQ(reasons("Qwen/Qwen3-8B", "acme/production"), "");
}

class RecordedTemplateTest : public ::testing::Test, protected CopiesWorld {
 protected:
  std::string reasons(const Pin& pin) {
    store->inspector().set_base(served_base());
    return reasons_of(get(kUri, pin).value().report.summary());
  }

  const std::string template_place = std::string(kBucket) + "/a/chat_template.jinja";
};

TEST_F(RecordedTemplateTest, StaysWithItsVersionAfterAnOverwrite) {
  web.files[template_place] = kTicketTemplate;
  EXPECT_EQ(reasons({.owner = "uid"}), "OwnChatTemplate");
  const std::string first = outcome({.owner = "uid"});
  overwrite();
  web.files[template_place] = kBaseTemplate;
  restart_agent();
  EXPECT_EQ(reasons({.owner = "uid"}), "");
  EXPECT_EQ(reasons({.owner = "uid", .terms = {.digest = first}}), "OwnChatTemplate");
}

TEST_F(RecordedTemplateTest, GoesWithItsFile) {
  web.files[template_place] = kTicketTemplate;
  EXPECT_EQ(reasons({.owner = "uid"}), "OwnChatTemplate");
  web.files.erase(template_place);
  EXPECT_EQ(reasons({.owner = "uid"}), "");
  status = 503;
  EXPECT_EQ(reasons({.owner = "uid"}), "");
}

// `dynamod serve` fills the cache, and records a read without a template.
TEST_F(RecordedTemplateTest, IsFoundForADirectoryThatAnotherProcessHasCopied) {
  const std::string directory = folder.path() + "/output";
  const std::string uri = "file://" + directory;
  save_adapter(directory, {.name = "", .reasons = "", .template_file = kTicketTemplate});
  const std::string digest = get(uri, {}).value().adapter.digest;
  const ContentRead read{sha256_hex(uri), digest, content_revision(digest)};
  const Pin pin{.owner = "uid", .terms = {.digest = "sha256:" + digest}};
  store->inspector().set_base(served_base());
  for (const char* step : {"in the directory", "after it was overwritten"}) {
    ASSERT_TRUE(update_record(store->cache().root(), "uid",
                              [&read](ModelRecord& record) { add_read(record, read); }));
    EXPECT_EQ(reasons_of(get(uri, pin).value().report.summary()), "OwnChatTemplate") << step;
    write_adapter(directory, {.rank = 4});
    write_text(directory + "/chat_template.jinja", kBaseTemplate);
  }
}

TEST_F(StoreWarningsTest, SaysThatAnAdapterOfMlxNeedsAConversion) {
  write_text(folder.path() + "/mlx/adapter_config.json", R"({"fine_tune_type":"lora"})");
  write_text(folder.path() + "/mlx/adapters.safetensors", weights);
  EXPECT_THAT(fetch("file://" + folder.path() + "/mlx"), ::testing::HasSubstr("MLX's format"));
}

}  // namespace
}  // namespace dynamod::adapter
