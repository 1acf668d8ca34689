// The files in which a chat template may be.
#include "adapter/chat_template.h"

#include <gtest/gtest.h>

#include "adapter/adapter_fixture.h"

namespace dynamod::adapter {
namespace {

TEST(ChatTemplate, IsNotedOnlyIfBothHaveOneAndTheyDiffer) {
  struct Row {
    const char* file;
    const char* text;
    bool differs;
  };

  const Row rows[] = {
      {"chat_template.jinja", "a\r\nb\n", false},
      {"chat_template.jinja", "other", true},
      {"tokenizer_config.json", R"({"chat_template":"other"})", true},
      {"tokenizer_config.json", R"({"chat_template":[{"name":"default","template":"x"}]})", true},
      {"tokenizer_config.json", R"({"chat_template":null})", false},
      {"tokenizer_config.json", "{", false}};
  const TemporaryFolder base;
  const TemporaryFolder empty;
  write_text(base.path() + "/tokenizer_config.json", R"({"chat_template":"a\nb"})");
  for (const Row& row : rows) {
    const TemporaryFolder adapter;
    write_text(adapter.path() + "/" + row.file, row.text);
    for (const std::string& path : {base.path(), base.path() + "/config.json"})
      EXPECT_EQ(chat_template_note(adapter.path(), path).has_value(), row.differs) << row.text;
    EXPECT_FALSE(chat_template_note(adapter.path(), empty.path()));
  }
}

}  // namespace
}  // namespace dynamod::adapter
