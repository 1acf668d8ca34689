// Parsing, help and completion, on a small tree of commands.
#include "cli/framework/command_line.h"

#include <gmock/gmock.h>

#include "cli/framework/completion.h"
#include "cli/framework/flags.h"
#include "cli/framework/help.h"
#include "cli/framework/parse_fixture.h"

namespace dynamod::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using Words = std::vector<std::string>;

struct Options {
  std::uint16_t port = 80;
  int gpus = 0;
  bool is_on = false;
  std::uint64_t size_bytes = 0;
  Words accounts = {"default"};
  Words files;
  Words rest;
};

void add_test_flags(Command& command, Options& options) {
  add_flag(command, "port", options.port, "the port");
  add_flag(command, "gpus", options.gpus, "the GPUs").between(-1, 8);
  add_flag(command, "on", options.is_on, "a switch");
  add_size_flag(command, "size", options.size_bytes, "the size");
  add_flag(command, "account", options.accounts, "accounts").with_commas();
  add_option(command, "FILE", options.files, "files");
  add_option(command, "REST", options.rest, "the rest").repeats = Repeats::kAfterDashes;
}

Options parsed(const std::string& text, const Env& env = {}) {
  return parse_flags(add_test_flags, text, env).value();
}

TEST(Flags, OverrideTheirVariablesWhichOverrideDefaults) {
  const Env env({{"DYNAMOD_PORT", "81"}, {"DYNAMOD_GPUS", ""}, {"DYNAMOD_ACCOUNT", "a,b"}});
  EXPECT_EQ(parsed("").port, 80);
  EXPECT_EQ(parsed("", env).port, 81);
  EXPECT_EQ(parsed("--port 1 --port=82", env).port, 82);
  EXPECT_THAT(parsed("").accounts, ElementsAre("default"));
  EXPECT_THAT(parsed("", env).accounts, ElementsAre("a", "b"));
  EXPECT_THAT(parsed("--account c d --account e,f", env).accounts, ElementsAre("c", "d", "e", "f"));
  EXPECT_EQ(parsed("--gpus -1").gpus, -1);
}

TEST(Flags, ReadEachSpellingOfASwitch) {
  for (const char* on : {"true", "True", "1", "yes", "ON"})
    EXPECT_TRUE(parsed("", Env({{"DYNAMOD_ON", on}})).is_on) << on;
  for (const std::string off : {"false", "FALSE", "0", "no", "off"})
    EXPECT_FALSE(parsed("--on=" + off, Env({{"DYNAMOD_ON", "1"}})).is_on) << off;
}

TEST(Flags, ReadSizes) {
  for (const auto& [text, bytes] :
       std::vector<std::pair<std::string, std::uint64_t>>{{"7", 7},
                                                          {"7B", 7},
                                                          {"1.5GB", 1'500'000'000},
                                                          {"2k", 2'000},
                                                          {"64Mi", 64 << 20},
                                                          {"1kib", 1024}})
    EXPECT_EQ(parsed("--size " + text).size_bytes, bytes) << text;
}

TEST(Flags, PassOnTheWordsAfterTwoDashes) {
  const Options options = parsed("a --on b -- --port 1 -- --help");
  EXPECT_THAT(options.files, ElementsAre("a", "b"));
  EXPECT_THAT(options.rest, ElementsAre("--port", "1", "--", "--help"));
  EXPECT_EQ(options.port, 80);
}

TEST(Flags, NameWhatIsWrong) {
  for (const auto& [text, problem] : std::vector<std::pair<std::string, std::string>>{
           {"--port 65536", R"(--port: "65536" is not an integer from 0 to 65535)"},
           {"--port", "--port needs a value"},
           {"--on=perhaps", "--on: must be true or false"},
           {"--size 1XB", "is no size"},
           {"--size -1", "is no size"},
           {"--key=secret", R"(unknown flag "--key")"}}) {
    const auto options = parse_flags(add_test_flags, text);
    ASSERT_FALSE(options) << text;
    EXPECT_THAT(options.error().message, HasSubstr(problem));
    EXPECT_THAT(options.error().message, Not(HasSubstr("secret")));
  }
}

class CommandTree : public ::testing::Test {
 protected:
  std::string completions(const Words& words) {
    return completion_text(plan_completion(program, words), CompletionFormat::kWords);
  }

  const Command program{
      .name = "dynamod",
      .help = "A program.",
      .commands = {
          {.name = "up",
           .help = ".starts with a dot",
           .arguments = {{.name = "--engine", .help = "a \\ and a -", .choices = {"mock", "vllm"}},
                         {.name = "-f,--file", .help = "f", .fallback = "x", .variable = "FILE"},
                         {.name = "--detach", .help = "d", .type = ValueType::kSwitch}}},
          {.name = "status"},
          {.name = "secret", .is_hidden = true},
          {.name = "runtime",
           .commands = {{.name = "install",
                         .arguments = {{.name = "name", .choices = {"dynamo", "vllm"}}}}}}}};
};

TEST_F(CommandTree, SuggestsOnlyACloseVisibleCommand) {
  for (const auto& [word, meant] : std::vector<std::pair<std::string, std::string>>{
           {"stauts", "status"}, {"stat", "status"}, {"runtimes", "runtime"}, {"upp", "up"}})
    EXPECT_THAT(unknown_command_text(program, word), HasSubstr("mean \"" + meant + "\""));
  for (const char* word : {"secrte", "xy", "frobnicate", ""})
    EXPECT_THAT(unknown_command_text(program, word), Not(HasSubstr("mean")));
}

TEST_F(CommandTree, CompletesCommandsFlagsAndValues) {
  EXPECT_EQ(completions({}), "up\nstatus\nruntime\n");
  EXPECT_EQ(completions({"s"}), "status\n");
  EXPECT_EQ(completions({"help", "r"}), "runtime\n");
  EXPECT_EQ(completions({"up", "--detach", "--e"}), "--engine\n");
  EXPECT_EQ(completions({"up", "--engine", ""}), "mock\nvllm\n");
  EXPECT_EQ(completions({"up", "--engine", "="}), "mock\nvllm\n");
  EXPECT_EQ(completions({"up", "--engine", "=", "v"}), "vllm\n");
  EXPECT_EQ(completions({"runtime", "install", "d"}), "dynamo\n");
  EXPECT_EQ(completions({"up", "-f", ""}), "");
}

TEST_F(CommandTree, TheManualEscapesTextAndOmitsWhatIsHidden) {
  const std::string page = manual_page(program, "dynamod 1");
  EXPECT_THAT(page, HasSubstr("\n\\&.starts with a dot\n"));
  EXPECT_THAT(page, HasSubstr(".B \\&\\-\\-engine mock|vllm\n\\&a \\e and a \\-\n"));
  EXPECT_THAT(page, HasSubstr("dynamod runtime install"));
  EXPECT_THAT(page, HasSubstr("(default: x; $FILE)"));
  EXPECT_THAT(page, Not(HasSubstr("secret")));
}

TEST_F(CommandTree, HelpShowsValuesDefaultsAndVariablesInWords) {
  const std::string help = help_text({&program, &program.commands.front()});
  EXPECT_THAT(help, HasSubstr("\n  --engine mock|vllm\n      a \\ and a -\n"));
  EXPECT_THAT(help, HasSubstr("\n  -f,--file VALUE\n      f (default: x; $FILE)\n"));
  EXPECT_THAT(help, HasSubstr("\n  --detach\n"));
}

}  // namespace
}  // namespace dynamod::cli
