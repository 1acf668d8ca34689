// Suggestions, completion and the manual page, on a small command tree.
#include "cli/command_help.h"

#include <CLI/CLI.hpp>
#include <gmock/gmock.h>

namespace dynamod::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

class CommandHelp : public ::testing::Test {
 protected:
  CommandHelp() {
    use_plain_help(program);
    CLI::App* up = program.add_subcommand("up", ".starts with a dot");
    up->add_option("--engine", text, "a \\ and a -")->check(CLI::IsMember({"mock", "vllm"}));
    up->add_option("-f,--file", text)->default_str("x")->envname("FILE");
    up->add_flag("--detach");
    program.add_subcommand("status");
    program.add_subcommand("secret")->group("");
    program.add_subcommand("runtime")
        ->add_subcommand("install")
        ->add_option("name", text)
        ->check(CLI::IsMember({"dynamo", "vllm"}));
  }

  std::vector<std::string> completions(const std::vector<std::string>& words) {
    return complete(program, words);
  }

  std::string text;
  CLI::App program{"A program.", "dynamod"};
};

TEST_F(CommandHelp, SuggestsOnlyACloseVisibleCommand) {
  const std::pair<const char*, const char*> rows[] = {
      {"stauts", "status"}, {"stat", "status"}, {"runtimes", "runtime"}, {"upp", "up"},
      {"secrte", ""},       {"xy", ""},         {"frobnicate", ""},      {"", ""}};
  for (const auto& [word, meant] : rows) EXPECT_EQ(suggest_command(program, word), meant) << word;
}

TEST_F(CommandHelp, CompletesCommandsFlagsAndValues) {
  EXPECT_THAT(completions({}), ElementsAre("up", "status", "runtime"));
  EXPECT_THAT(completions({"s"}), ElementsAre("status"));
  EXPECT_THAT(completions({"help", "r"}), ElementsAre("runtime"));
  EXPECT_THAT(completions({"up", "--detach", "--e"}), ElementsAre("--engine"));
  EXPECT_THAT(completions({"up", "--engine", ""}), ElementsAre("mock", "vllm"));
  EXPECT_THAT(completions({"up", "--engine", "="}), ElementsAre("mock", "vllm"));
  EXPECT_THAT(completions({"up", "--engine", "=", "v"}), ElementsAre("vllm"));
  EXPECT_THAT(completions({"runtime", "install", "d"}), ElementsAre("dynamo"));
  EXPECT_THAT(completions({"up", "-f", ""}), IsEmpty());
}

TEST_F(CommandHelp, TheManualEscapesTextAndOmitsWhatIsHidden) {
  const std::string page = manual_page(program, "dynamod 1");
  EXPECT_THAT(page, HasSubstr("\n\\&.starts with a dot\n"));
  EXPECT_THAT(page, HasSubstr(".B \\&\\-\\-engine mock|vllm\n\\&a \\e and a \\-\n"));
  EXPECT_THAT(page, HasSubstr("dynamod runtime install"));
  EXPECT_THAT(page, HasSubstr("(default: x; $FILE)"));
  EXPECT_THAT(page, Not(HasSubstr("secret")));
}

TEST_F(CommandHelp, HelpShowsValuesDefaultsAndVariablesInWords) {
  const std::string help = program.get_subcommand("up")->help();
  EXPECT_THAT(help, HasSubstr("\n  --engine mock|vllm\n      a \\ and a -\n"));
  EXPECT_THAT(help, HasSubstr("\n  -f,--file VALUE\n"));
  EXPECT_THAT(help, HasSubstr("\n  --detach\n"));
  EXPECT_THAT(help, Not(HasSubstr("TEXT")));
}

}  // namespace
}  // namespace dynamod::cli
