#include "ui/terminal_text.h"

#include <string>
#include <utility>

#include <gtest/gtest.h>

namespace dynamod::ui {
namespace {

TEST(WrappedLines, BreaksBetweenWordsAndKeepsTheIndentation) {
  const std::pair<const char*, const char*> cases[] = {
      {"one two three four five six seven\n\nshort\n",
       "one two three four five six\nseven\n\nshort\n"},
      {"  one two three four five six seven", "  one two three four five six\n  seven"},
      {"ééééé ééééé ééééé ééééé éééééé éé", "ééééé ééééé ééééé ééééé éééééé\néé"},
      {"see /a/path/that/is/longer/than/the/line now",
       "see\n/a/path/that/is/longer/than/the/line\nnow"},
      {"name   one two three four five six", "name   one two three four five\n       six"},
      {"now run this `dynamod logs -f engine`, or not",
       "now run this\n`dynamod logs -f engine`, or\nnot"},
      {"an odd ` backtick is only a character", "an odd ` backtick is only a\ncharacter"},
      {"To follow the logs: dynamod logs -f", "To follow the logs:\ndynamod logs -f"},
      {"dynamod: it says that kubectl was not found",
       "dynamod: it says that kubectl\nwas not found"}};
  for (const auto& [text, lines] : cases) EXPECT_EQ(wrapped_lines(text, 30), lines);
}

TEST(WrappedLines, LeavesCommandsAndWideTablesWhole) {
  for (const char* line :
       {"  dynamod ask support 'Who  wrote Hamlet?'",
        "  /opt/tools/dynamod ask support 'Who wrote Hamlet?'",
        "  '/my home/dynamod' ask support 'Who wrote Hamlet?'",
        "$ dynamod ask support 'Who wrote Hamlet?'", "export KUBECONFIG=/home/me/.local/kubeconfig",
        "  HF_TOKEN=secret dynamod serve Qwen/Qwen3-0.6B",
        "  --data-dir '/my home/.local/state/dynamod'",
        "    run: kubectl logs worker --all-containers --tail=50",
        "a-long-first-cell   second cell   third cell", "                                        ",
        ""})
    EXPECT_EQ(wrapped_lines(line, 30), line);
}

TEST(WrappedLines, ChangesNothingWithoutATerminal) {
  const std::string text = std::string(200, 'a') + " b";
  EXPECT_EQ(wrapped_lines(text, 0), text);
}

}  // namespace
}  // namespace dynamod::ui
