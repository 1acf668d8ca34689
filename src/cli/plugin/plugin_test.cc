// Parsing and completion, on a small table of commands.
#include "cli/plugin/plugin.h"

#include <gmock/gmock.h>

#include "cli/framework/help.h"
#include "cli/framework/parse_fixture.h"
#include "cli/plugin/commands.h"
#include "cli/plugin/session_flags.h"

namespace dynamod::plugin {
namespace {

using cli::CommandLine;
using cli::Completion;
using Words = std::vector<std::string>;

Async<> do_nothing(Session& /*session*/, Arguments /*arguments*/) {
  co_return Result<>();
}

class PluginCommandLine : public ::testing::Test {
 protected:
  CommandLine parse(Words words) {
    CommandLine line = parse_command_line(program, std::move(words), env);
    const SessionCommand& command = line.path.size() == 2 ? commands.front() : commands.back();
    if (line.problem.empty()) line.problem = shared_flags_problem(command, line.arguments);
    return line;
  }

  std::string complete(Words words) {
    Completion completion = plan_completion(program, std::move(words));
    for (auto& candidate : completion.candidates) candidate.description.clear();
    return completion_text(completion, cli::CompletionFormat::kKubectl);
  }

  Completes source(Words words) { return plan_completion(program, std::move(words)).source; }

  const Env env{};
  const std::vector<SessionCommand> commands{
      {.name = "list",
       .help = "lists",
       .outputs = {"json", "wide"},
       .scope = Scope::kAnyNamespaces,
       .run = do_nothing},
      {.name = "canary", .help = "a group"},
      {.name = "canary set",
       .help = "sets",
       .arguments =
           {model_argument(),
            {.name = "--weight", .help = "w", .type = ValueType::kInteger, .maximum = 100},
            {.name = "--wait", .help = "w", .type = ValueType::kSwitch, .fallback = "true"},
            {.name = "--timeout", .type = ValueType::kDuration, .fallback = "1m"},
            {.name = "--dry-run",
             .help = "d",
             .choices = {"client", "server"},
             .implied = "client"}},
       .examples = {"canary set x"},
       .run = do_nothing}};
  const cli::Command program = plugin_program("kd", commands, env);
};

TEST_F(PluginCommandLine, TakesKubectlsFlagsAnywhereAndInEachSpelling) {
  for (const Words& words : std::vector<Words>{{"-n", "a", "-o", "json", "-A", "list"},
                                               {"list", "-na", "-ojson", "--all-namespaces"},
                                               {"-n", "b", "list", "-n=a", "-o=json", "-A"},
                                               {"--namespace=a", "list", "--output=json", "-A"}}) {
    const CommandLine line = parse(words);
    EXPECT_EQ(line.problem, "");
    const SessionOptions options = session_options(line.arguments, "kd");
    EXPECT_EQ(options.ns, "a");
    EXPECT_EQ(options.format, ui::OutputFormat::kJson);
    EXPECT_TRUE(options.all_namespaces);
  }
}

TEST_F(PluginCommandLine, ReadsValuesAndDefaults) {
  const CommandLine line = parse({"canary", "set", "--dry-run", "list", "--weight", "10"});
  ASSERT_EQ(line.problem, "");
  EXPECT_EQ(path_text(line.path), "kd canary set");
  EXPECT_EQ(line.arguments.text("NAME"), "list");
  EXPECT_EQ(line.arguments.text("--dry-run"), "client");
  EXPECT_EQ(line.arguments.integer("--weight"), 10);
  EXPECT_TRUE(line.arguments.is_on("--wait"));
  EXPECT_EQ(line.arguments.duration("--timeout"), std::chrono::minutes(1));

  const CommandLine other = parse({"canary", "set", "x", "--wait=false", "--dry-run=server"});
  EXPECT_FALSE(other.arguments.is_on("--wait"));
  EXPECT_FALSE(other.arguments.has("--weight"));
  EXPECT_EQ(other.arguments.text("--dry-run"), "server");
}

TEST_F(PluginCommandLine, NamesWhatIsWrong) {
  for (const auto& [words, problem] : std::vector<std::pair<Words, std::string>>{
           {{"lst"}, R"(unknown command "lst". Did you mean "list"?)"},
           {{"canary", "sett", "x"}, R"(Did you mean "set"?)"},
           {{"list", "--password=secret"}, R"(unknown flag "--password")"},
           {{"list", "--as", "a\r\nb"}, "--as has a control character"},
           {{"list", "--as-group", "g"}, "--as-group requires --as"},
           {{"list", "x"}, "too many arguments"},
           {{"list", "-o", "yaml"}, "yaml"},
           {{"-o", "yaml", "list"}, R"("yaml" is not one of json, wide)"},
           {{"-o", "yaml", "canary", "set", "x"}, R"(canary set has no output format "yaml")"},
           {{"list", "-n", "a/b"}, "not the name of a namespace"},
           {{"canary", "set"}, "NAME is required"},
           {{"canary", "set", ""}, "must not be empty"},
           {{"canary", "set", "x", "-A"}, "use -n, not -A"},
           {{"canary", "set", "x", "--weight=101"}, "not an integer from 0 to 100"},
           {{"canary", "set", "x", "--weight=1x"}, "not an integer"},
           {{"canary", "set", "x", "--wait=maybe"}, "must be true or false"},
           {{"canary", "set", "x", "--timeout=5"}, "--timeout"}})
    EXPECT_THAT(parse(words).problem, ::testing::HasSubstr(problem));
}

TEST_F(PluginCommandLine, HelpHasFlagsAndExamples) {
  for (const Words& words :
       std::vector<Words>{{"--help", "canary", "set"}, {"canary", "set", "-h"}}) {
    const CommandLine line = parse(words);
    EXPECT_TRUE(line.arguments.is_on("--help"));
    EXPECT_THAT(cli::help_text(line.path), ::testing::HasSubstr("--dry-run[=client|server]"));
    EXPECT_THAT(cli::help_text(line.path), ::testing::HasSubstr("  kd canary set x\n"));
  }
}

TEST_F(PluginCommandLine, CompletesCommandsFlagsAndChoices) {
  EXPECT_EQ(complete({}), "list\ncanary\n:4\n");
  EXPECT_EQ(complete({"-n", "a", "c"}), "canary\n:4\n");
  EXPECT_EQ(complete({"canary", ""}), "set\n:4\n");
  EXPECT_EQ(complete({"canary", "set", "--w"}), "--weight\n--wait\n:4\n");
  EXPECT_EQ(complete({"canary", "set", "--dry-run=s"}), "server\n:4\n");
  EXPECT_EQ(complete({"list", "-o", ""}), "json\nwide\n:4\n");
  EXPECT_EQ(complete({"list", "--kubeconfig", ""}), ":0\n");
}

TEST_F(PluginCommandLine, CompletesNamesFromTheSelectedNamespace) {
  EXPECT_EQ(source({"canary", "set", "--wait", ""}), Completes::kModels);
  EXPECT_EQ(source({"canary", "set", "x", ""}), Completes::kNothing);
  EXPECT_EQ(source({"canary", "set", "--weight", ""}), Completes::kNothing);
  EXPECT_EQ(source({"list", "-n", ""}), Completes::kNamespaces);
  EXPECT_EQ(source({"--context", ""}), Completes::kContexts);
  EXPECT_EQ(
      plan_completion(program, {"canary", "-n", "a", "set", ""}).arguments.text("--namespace"),
      "a");
}

TEST(PluginCompletion, OffersNothingThatAShellWouldExpand) {
  EXPECT_EQ(cli::completion_text({.candidates = {{"$(id)"}, {"a b"}, {"org/base", "a text"}}},
                                 cli::CompletionFormat::kKubectl),
            "org/base\ta text\n:4\n");
}

TEST_F(PluginCommandLine, TakesKubectlsFlagsForTheServerAndTheUser) {
  const CommandLine line = parse({"--as", "ann", "--as-group", "a", "list", "--as-group=b",
                                  "--token", "t", "-s", "https://api"});
  ASSERT_EQ(line.problem, "");
  const SessionOptions options = session_options(line.arguments, "kd");
  EXPECT_EQ(options.impersonation.user, "ann");
  EXPECT_EQ(options.impersonation.groups, (Words{"a", "b"}));
  EXPECT_EQ(options.cluster.token, "t");
  EXPECT_EQ(options.cluster.server, "https://api");
}

TEST(PluginCommands, AreDeclaredWithoutAConflict) {
  const Env env;
  const cli::Command program = plugin_program("kd", all_commands(), env);
  for (const SessionCommand& command : all_commands()) {
    const CommandLine line = parse_command_line(program, cli::words_in(command.name), env);
    EXPECT_EQ(path_text(line.path), "kd " + command.name);
  }
}

}  // namespace
}  // namespace dynamod::plugin
