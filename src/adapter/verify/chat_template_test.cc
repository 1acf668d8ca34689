// Which differences between chat templates count, and the files in which a template may be.
#include "adapter/verify/chat_template.h"

#include <string>

#include <gtest/gtest.h>

#include "adapter/adapter_fixture.h"
#include "adapter/verify/template_files.h"

namespace dynamod::adapter {
namespace {

constexpr const char* kChatMl =
    "{% for message in messages %}\n{{ '<|im_start|>' + message['role'] + '\\n' + "
    "message['content'] + '<|im_end|>\\n' }}{% endfor %}"
    "{% if add_generation_prompt %}{{ '<|im_start|>assistant\\n' }}{% endif %}";

TEST(ChatTemplate, DiffersOnlyByWhatItPrints) {
  using enum TemplateDifference;
  const std::string base = kChatMl;

  const struct {
    const char* name;
    std::string text;
    TemplateDifference difference;
  } rows[] = {
      {"line ends", "\r\n" + base + "\r\n", kNone},
      {"a comment", "{# Fixed by {{ us }} #}" + base, kCode},
      {"a check",
       "{% if messages[0].role == 'ipython' %}{{ raise_exception('No!') }}{% endif %}" + base,
       kCode},
      {"a loss mask, in another style",
       "{%- for m in messages -%}{%- if m.get(\"role\") != \"assistant\" -%}<|im_start|>user\n"
       "{{- m.content }}<|im_end|>{% else %}<|im_start|>assistant\n{% generation %}"
       "{{ m.content }}<|im_end|>{% endgeneration %}{% endif %}{% endfor %}",
       kCode},
      {"a system prompt", "<|im_start|>system\nTalk like a pirate<|im_end|>" + base, kWording},
      {"an assigned prompt", "{% set s = 'Sei höflich' %}{{ s }}" + base, kWording},
      {"tools", base + "{% if tools %}<tool_call>{% endif %}", kWording},
      {"other markers", "{% for m in messages %}[INST] {{ m.content }} [/INST]{% endfor %}",
       kFormat},
      {"no markers", "{% for m in messages %}### Ticket: {{ m.content }}{% endfor %}", kFormat},
      {"only the roles", "{% for m in messages %}{{ m.role }}: {{ m.content }}{% endfor %}",
       kFormat},
      {"an open literal", "{{ 'never closed", kFormat},
      {"an open comment", "{#", kFormat}};

  const auto served = parse_chat_template(base);
  for (const auto& row : rows) {
    const auto own = parse_chat_template(row.text);
    ASSERT_TRUE(own && served);
    EXPECT_EQ(compare_templates(*own, *served), row.difference) << row.name;
    EXPECT_EQ(compare_templates(*served, *own), row.difference) << row.name;
    EXPECT_EQ(decode_template(encode_template(own)), own) << row.name;
  }
}

// Caches keep this text, and agents of other releases read it.
TEST(ChatTemplate, HasAStableStoredForm) {
  EXPECT_EQ(encode_template(parse_chat_template("<s>")),
            "9779976fab274c339779976fab274c33"
            "0008000000000000000000000000000000000000000000000000000000000000");
  EXPECT_FALSE(decode_template(""));
  EXPECT_FALSE(decode_template(std::string(96, 'x')));
}

TEST(ChatTemplate, IsFoundWhereTransformersLooks) {
  const struct {
    const char* file;
    const char* text;
    const char* found;
  } rows[] = {
      {"chat_template.jinja", "a\r\nb\n", "a\nb"},
      {"chat_template.jinja", " \n", ""},
      {"chat_template.json", R"({"chat_template":"x"})", "x"},
      {"tokenizer_config.json", R"({"chat_template":"x","model_max_length":1e30})", "x"},
      {"tokenizer_config.json", R"({"chat_template":[{"name":"default","template":"x"}]})", "x"},
      {"tokenizer_config.json", R"({"chat_template":null})", ""},
      {"tokenizer_config.json", R"({"chat_template":)", ""}};

  for (const auto& row : rows) {
    const TemporaryFolder folder;
    write_text(folder.path() + "/" + row.file, row.text);
    EXPECT_EQ(read_chat_template(*make_real_files(), folder.path()), parse_chat_template(row.found))
        << row.text;
  }
}

}  // namespace
}  // namespace dynamod::adapter
