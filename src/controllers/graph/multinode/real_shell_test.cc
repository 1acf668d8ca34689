// Runs edited commands in real sh and bash, with stand-ins that print their arguments.
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>

#include "controllers/graph/multinode/group_fixture.h"
#include "protocol/engines/command_edit.h"

namespace dynamod::controllers::graph {
namespace {

using ::testing::HasSubstr;

std::string with_replaced(std::string text, std::string_view from, std::string_view to) {
  for (std::size_t at = 0; (at = text.find(from, at)) != std::string::npos; at += to.size())
    text.replace(at, from.size(), to);
  return text;
}

class RealShell : public ::testing::TestWithParam<std::string> {
 protected:
  void SetUp() override {
    ASSERT_NE(mkdtemp(directory_.data()), nullptr);
    for (const char* name : {"vllm", "python3", "ray"}) {
      const std::string path = directory_ + "/" + name;
      std::ofstream(path) << R"(#!/bin/sh
[ "$1" != -c ] || exit 0
[ $$ != "$FIRST_PID" ] || printf 'first: ' >&3
printf '%s|' $MARK "${0##*/}" "$@" >&3
echo >&3
)";
      std::filesystem::permissions(path, std::filesystem::perms::owner_all);
    }
  }

  void TearDown() override { std::filesystem::remove_all(directory_); }

  // The output of the container, with the kubelet's expansion for the follower of rank 3.
  [[nodiscard]] std::string run(const json::object& container) const {
    std::string line = fmt::format(
        "cd '{0}' && exec 3>&1 2>&1 </dev/null env -i PATH='{0}':/usr/bin:/bin FIRST_PID=$$ "
        "LWS_WORKER_INDEX=3 MODEL=m HIDDEN='--max-loras 2'",
        directory_);
    for (const char* list : {"command", "args"}) {
      for (std::string word : texts_in(container, list)) {
        word = with_replaced(word, "$(LWS_WORKER_INDEX)", "3");
        word = with_replaced(word, "$(LWS_LEADER_ADDRESS)", "leader");
        line += " '" + with_replaced(with_replaced(word, "$$", "$"), "'", R"('\'')") + "'";
      }
    }
    std::string output;
    // NOLINTNEXTLINE(bugprone-command-processor): the shell is what is being tested.
    FILE* pipe = popen(line.c_str(), "r");
    if (pipe == nullptr) return "cannot start a shell";
    for (int c = fgetc(pipe); c != EOF; c = fgetc(pipe)) output += static_cast<char>(c);
    EXPECT_EQ(pclose(pipe), 0) << line << "\n" << output;
    return output;
  }

  [[nodiscard]] static json::object in_shell(const std::string& text) {
    return {{"command", json::array{GetParam(), "-c"}},
            {"args", json::array{text, "sh", "--seed", "a b"}}};
  }

  static bool add_slots(json::object& container) {
    return engines::insert_flags(container,
                                 engines::read_command_line(container, engines::EngineKind::kVllm),
                                 std::vector<std::string>{"--max-loras", "8"});
  }

  // The engine gets the flags after `previous`, and nothing else changes.
  void expect_inserted(const std::string& text, const std::string& previous = "|m|") const {
    json::object container = in_shell(text);
    const std::string before = run(container);
    ASSERT_THAT(before, HasSubstr(previous)) << text;
    ASSERT_TRUE(add_slots(container)) << text;
    EXPECT_EQ(run(container), with_replaced(before, previous, previous + "--max-loras|8|")) << text;
  }

  // As arguments, and in a shell's text. Each has exported MARK.
  [[nodiscard]] static std::vector<GroupTemplates> both_forms(const std::string& flags) {
    const std::string direct = "command: [env, MARK=set, python3, -u, -m, dynamo.vllm, " +
                               with_replaced(flags, " ", ", ") + R"(, "it's $x"])";
    const std::string text =
        "export MARK=set\nexec python3 -u -m dynamo.vllm \\\n  " + flags + R"( "it's \$x" # end)";
    const std::string shell =
        fmt::format("command: [{}, -c], args: [{}]", GetParam(), encode_json(json::value(text)));
    return {GroupWorker{direct, 4}.templates().value(), GroupWorker{shell, 4}.templates().value()};
  }

 private:
  std::string directory_ = ::testing::TempDir() + "shell-XXXXXX";
};

TEST_P(RealShell, OnlyTheEngineGetsTheFlagsAndBeforeTheUsers) {
  const std::vector<std::string> before = {"",
                                           "set -eu\n",
                                           "# it's vllm serve x\n",
                                           "echo vllm serve x; ",
                                           "true && ",
                                           "false || ",
                                           "echo '$$$$' \"é\"\n",
                                           "cat <<'END'\nvllm serve x'\nEND\n",
                                           "A=$(echo a | cat); ",
                                           "python3 -m vllm.collect_env\n",
                                           "f() { :; }; "};
  const std::vector<std::string> calls = {"vllm serve m",
                                          "exec vllm serve \"$MODEL\"",
                                          "MARK='a b' ./vllm 'serve' \\\n  ${MODEL}",
                                          "env MARK=1 vllm\tserve $$MODEL",
                                          "vllm serve $(echo m)",
                                          "vllm 2>&1 serve `echo m`",
                                          "python3 -m vllm.entrypoints.cli.main serve m",
                                          "true; C='vllm serve m'; $C"};
  const std::vector<std::string> after = {
      "",
      "\n",
      " \\\n",
      ";echo done",
      ">log",
      " 2>&1 | cat",
      "&wait",
      " # --port 1",
      " $HIDDEN",
      " \"$@\"",
      " \\\n --json '{\"a\": \"b;c|d&\"}' \\\n --path /etc/vllm/x",
      "&&echo done"};
  std::size_t turn = 0;
  for (const std::string& end : after) {
    for (const std::string& call : calls) {
      const std::string& start = before[turn++ % before.size()];
      // After a branch or a function, the reader trusts no assignment.
      const bool hides_call = call.ends_with("$C") && start.starts_with('f');
      expect_inserted(fmt::format("{}{}{}", hides_call ? "" : start, call, end));
    }
  }
  expect_inserted("if true; then vllm serve m; fi");
  expect_inserted("case a in a) (vllm serve m);; esac");
  expect_inserted("run() { vllm serve m \"$@\"; }; run --max-loras 2");
  expect_inserted("A='m --port'; vllm serve $A 1 --seed 2", "|1|");
  expect_inserted("python3 -m dynamo.sglang --config /etc/sglang/a.yaml", "|dynamo.sglang|");
  if (GetParam() != "bash") return;
  expect_inserted("A=(--port 1\n--seed 2); vllm serve m \"${A[@]}\" &>log");
  expect_inserted("A=; A+=' --max-loras 2'; vllm serve m $A > >(cat)");
}

TEST_P(RealShell, LeavesATextWithoutOneCertainCall) {
  for (const char* text :
       {"vllm serve a & vllm serve b", "./start.sh", "sh -c 'vllm serve m'", "vllm serve m 'open",
        "vllm serve m \\", "C=(vllm serve\nm); \"${C[@]}\"",
        "python3 -m vllm.collect_env; ./run"}) {
    json::object container = in_shell(text);
    EXPECT_FALSE(add_slots(container)) << text;
    EXPECT_EQ(container, in_shell(text));
  }
}

TEST_P(RealShell, ReplacesAValueOnlyIfItStandsAlone) {
  const std::pair<const char*, const char*> rows[] = {
      {"vllm serve m --host \"0.0.0.0\">log", "|m|--host|::|\n"},
      {"H=a; vllm serve m --host=$H --port 1", "|m|--host=::|--port|1|\n"},
      {"A='--host a --port 1'; vllm serve m $A", "|m|--host|a|--port|1|\n"}};
  for (const auto& [text, arguments] : rows) {
    json::object container = in_shell(text);
    engines::set_flag(container, engines::read_command_line(container, engines::EngineKind::kVllm),
                      {"--host", "::"});
    EXPECT_THAT(run(container), HasSubstr(arguments));
  }
}

TEST_P(RealShell, FollowersGetTheirRanks) {
  for (const auto& [flags, rank] :
       {std::pair("-tp=8", "|--master-addr|leader|--master-port|29500|--node-rank|3|--headless|"),
        std::pair("-tp=2 -dp=4", "|--data-parallel-start-rank|6|")}) {
    for (const GroupTemplates& group : both_forms(flags)) {
      EXPECT_THAT(run(first_container(group.follower)),
                  ::testing::AllOf(::testing::StartsWith("first: set|python3|-u|-m|dynamo.vllm|"),
                                   HasSubstr(rank), HasSubstr("|it's $x|")));
    }
  }
}

TEST_P(RealShell, RayHasTheUsersVariablesAndSignalsReachTheEngine) {
  for (const GroupTemplates& group : both_forms("-tp=8 --distributed-executor-backend=ray")) {
    EXPECT_EQ(run(first_container(group.leader)),
              "set|ray|start|--head|--port=6379|\nfirst: "
              "set|python3|-u|-m|dynamo.vllm|-tp=8|--distributed-executor-backend=ray|it's $x|\n");
    EXPECT_EQ(
        run(first_container(group.follower)),
        "waiting for Ray on the leader\nfirst: set|ray|start|--address=leader:6379|--block|\n");
  }
}

INSTANTIATE_TEST_SUITE_P(Shells, RealShell, ::testing::Values("sh", "bash"));

}  // namespace
}  // namespace dynamod::controllers::graph
