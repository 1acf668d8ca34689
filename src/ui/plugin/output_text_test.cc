// Tables, documents and commands as they are printed.
#include "ui/plugin/output_text.h"

#include <gmock/gmock.h>

#include "ui/shell_command.h"

namespace dynamod::ui {
namespace {

TEST(AlignedTable, CountsCharactersAndKeepsEachRowOnOneLine) {
  EXPECT_EQ(aligned_table({{"NAME", "N", "X"}, {"größe", "1", "a\nb"}, {"\x1b[2J"}}),
            "NAME      N     X\ngröße     1     a\\x0ab\n\\x1b[2J\n");
}

TEST(FittedTable, LeavesOutOptionalColumnsUntilItFits) {
  const std::vector<TableRow> rows = {{"NAME", "A", "B", "C"}, {"name", "1", "2", "3"}};
  EXPECT_EQ(fitted_table(rows, 0, {"A"}), aligned_table(rows));
  EXPECT_EQ(fitted_table(rows, 21, {"A"}), aligned_table(rows));
  EXPECT_EQ(fitted_table(rows, 20, {"absent", "B", "A"}), "NAME   A     C\nname   1     3\n");
  EXPECT_EQ(fitted_table(rows, 1, {"B", "A"}), "NAME   C\nname   3\n");
}

TEST(DocumentText, IndentsJsonAsKubectlDoes) {
  const json::value document = *decode_json(R"({"a":[1,{"b":"\n"}],"c":{},"d":[]})");
  EXPECT_EQ(document_text(document, OutputFormat::kJson), R"({
    "a": [
        1,
        {
            "b": "\n"
        }
    ],
    "c": {},
    "d": []
}
)");
}

TEST(DocumentText, EscapesWhatATerminalWouldObey) {
  const json::value name = "\x1b\x7f\u009bö";
  const std::string text = document_text(name, OutputFormat::kJson);
  EXPECT_EQ(text, "\"\\u001b\\u007f\\u009bö\"\n");
  EXPECT_EQ(decode_json(text).value(), name);
  EXPECT_EQ(document_text("\x9b", OutputFormat::kJson), "\"\ufffd\"\n");
}

TEST(ShellQuote, LeavesNothingForTheShellOrTheTerminalToInterpret) {
  for (const auto& [word, quoted] : {std::pair{"org/a-b_c.d:1", "org/a-b_c.d:1"},
                                     {"", "''"},
                                     {"a b", "'a b'"},
                                     {"$(id);`id`", "'$(id);`id`'"},
                                     {"it's", R"('it'\''s')"},
                                     {"~", "'~'"},
                                     {"=ls", "'=ls'"},
                                     {"a\n'\x1b", R"($'a\x0a\x27\x1b')"}})
    EXPECT_EQ(shell_quote(word), quoted);
}

TEST(ShellCommands, RepeatTheFlagsThatSelectTheCluster) {
  const ShellCommands commands{.ns = "team", .context = "my cluster"};
  EXPECT_EQ(commands.plugin({"why", "x"}), "kubectl dynamo why x -n team --context 'my cluster'");
  EXPECT_EQ(ShellCommands().in("b").kubectl({"exec", "p", "--", "ls"}),
            "kubectl exec p -n b -- ls");
}

}  // namespace
}  // namespace dynamod::ui
