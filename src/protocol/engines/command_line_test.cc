// Command lines as people write them, and what the kubelet, a shell and the engine make of them.
#include "protocol/engines/command_line.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/yaml.h"

namespace dynamod::engines {
namespace {

constexpr std::string_view kTestEnv = R"yaml(env: [
    {name: EARLY, value: "$(RANK)"}, {name: RANK, value: "8"}, {name: RANK, value: "64"},
    {name: FLAG, value: "--max_lora_rank=$(RANK)"}, {name: FLAGS, value: "--x 1 --max-lora-rank 64"},
    {name: SECRET, valueFrom: {secretKeyRef: {name: s, key: k}}},
    {name: ALIAS, value: "$(SECRET)"}])yaml";

CommandLine line_of(std::string_view fields, EngineKind assumed = EngineKind::kVllm) {
  return read_command_line(decode_yaml(fmt::format("{{{}, {}}}", fields, kTestEnv))->as_object(),
                           assumed);
}

CommandLine shell_line(std::string_view script) {
  json::object container = decode_yaml(fmt::format("{{{}}}", kTestEnv))->as_object();
  container["command"] =
      json::array{"/bin/bash", "-euo", "pipefail", "-c", script, "sh", "--port=7"};
  return read_command_line(container, EngineKind::kVllm);
}

// The value; "-" if it is not given; else its variable or file in brackets, or "?".
std::string shown(const CommandLine& line, Option option) {
  const OptionValue* value = line.options.find(option);
  if (value == nullptr) return "-";
  const Word& word = value->word;
  if (!value->is_final) return "?";
  if (word.is_known) return word.text;
  const bool has_origin =
      word.comes_from(Origin::Kind::kVariable) || word.comes_from(Origin::Kind::kFile);
  return has_origin ? "<" + word.origin.name + ">" : "?";
}

struct OptionRow {
  const char* text;
  const char* value;
  Option option = Option::kMaxLoraRank;
};

TEST(ReadCommandLine, ReadsVllmsSpellings) {
  const OptionRow rows[] = {{"m", "-"},
                            {"m, --max_lora_rank, '64'", "64"},
                            {"m, --max-lora_rank=64", "64"},
                            {"m, --max-lora-r, '64'", "64"},
                            {"m, --max-lora-rank=8, --max_lora_ra, '64'", "64"},
                            {"m, --max-loras, '4'", "-"},
                            {"m, --, --max-lora-rank=64", "-"},
                            {"m, '--max-lora-rank 64'", "-"},
                            {"m, --hf-overrides.note, --max-lora-rank=64", "-"},
                            {"m, -cc.mode=3, --max-lora-rank=64", "64"},
                            {"m, --served-model-name=--max-lora-rank", "-"},
                            {"m, --enable-lora, --no_enable_lora", "false", Option::kEnableLora},
                            {"m, --no-enable-lora, --enable_lor", "true", Option::kEnableLora},
                            {"m, -dp, '2'", "2", Option::kDataParallelSize},
                            {"m, -dp=2, -dpl, '1'", "2", Option::kDataParallelSize},
                            {"m, --data-parallel-size-local, '2'", "-", Option::kDataParallelSize},
                            {"m, -asc, '4'", "4", Option::kApiServerCount},
                            {"m, --api_key, a_b, c", "a_b", Option::kApiKey},
                            {"m, --config-format, hf", "-", Option::kConfig},
                            {"/models/m, --port, '1'", "/models/m", Option::kModel},
                            {"--model=/models/m", "/models/m", Option::kModel}};
  for (const auto& [args, value, option] : rows)
    EXPECT_EQ(shown(line_of(fmt::format("args: [{}]", args)), option), value) << args;
}

TEST(ReadCommandLine, ReadsSglangsSpellings) {
  const OptionRow rows[] = {{"--max-lora-r=64", "64"},
                            {"--max_lora_rank=64", "-"},
                            {"--lora-target-modules, q_proj, v_proj, --max-lora-rank, '8'", "8"},
                            {"--lora-path, a=/a", "a=/a", Option::kLoraPaths},
                            {"--enable-lora-overlap-loading", "-", Option::kEnableLora},
                            {"--dp, '2'", "2", Option::kDataParallelSize},
                            {"--model, m", "m", Option::kModel},
                            {"--admin, k", "k", Option::kAdminKey}};
  for (const auto& [args, value, option] : rows) {
    const auto line =
        line_of(fmt::format("command: [python3, -m, sglang.launch_server], args: [{}]", args));
    EXPECT_EQ(shown(line, option), value) << args;
  }
}

TEST(ReadCommandLine, ExpandsVariablesAsTheKubeletDoes) {
  const OptionRow rows[] = {{"--max-lora-rank, $(RANK)", "64"},
                            {"$(FLAG)", "64"},
                            {"$(FLAGS)", "-"},
                            {"--max-lora-rank, $$(RANK)", "$(RANK)"},
                            {"--max-lora-rank, $$$(RANK)", "$64"},
                            {"--max-lora-rank, $RANK$(", "$RANK$("},
                            {"--max-lora-rank, $(EARLY)", "<EARLY>"},
                            {"--max-lora-rank, $(UNDEFINED)", "?"},
                            {"--max-lora-rank=$(SECRET)", "<SECRET>"},
                            {"--max-lora-rank, $(ALIAS)", "<SECRET>"},
                            {"--max-lora-rank, 1$(SECRET)", "?"},
                            {"--max-lora-rank=8, --seed, $(SECRET)", "8"},
                            {"--max-lora-rank=8, $(SECRET)", "?"},
                            {"--max-lora-rank=8, --enforce-eager, $(SECRET)", "?"},
                            {"--max-lora-rank=8, --$(SECRET)", "?"},
                            {"$(SECRET), --max-lora-rank=8", "8"}};
  for (const auto& [args, value, option] : rows)
    EXPECT_EQ(shown(line_of(fmt::format("args: [m, {}]", args)), option), value) << args;
  EXPECT_EQ(
      shown(line_of("envFrom: [{secretRef: {name: s}}], args: [--port, $(P)]"), Option::kPort),
      "<P>");
}

TEST(ReadCommandLine, ReadsAShellsText) {
  const OptionRow rows[] = {
      {"vllm serve m \\\n  --max_lora_rank '64'", "64"},
      {"pip install --max-lora-rank 1 && exec vllm serve m; echo --max-lora-rank 2", "-"},
      {"vllm serve m # --max-lora-rank 64", "-"},
      {"vllm serve m 2>&1 --max-lora-rank 64 >/log | tee --max-lora-rank 1", "64"},
      {"vllm serve m --max-lora-rank \"${RANK:-8}\"", "64"},
      {"vllm serve m --max-lora-rank '$(RANK)'", "64"},
      {"vllm serve m --max-lora-rank '$RANK'", "$RANK"},
      {"vllm serve m $FLAGS", "64"},
      {"RANK=32; vllm serve m --max-lora-rank=$RANK", "32"},
      {"if true; then RANK=32; fi; vllm serve m --max-lora-rank=$RANK", "?"},
      {"vllm serve m --max-lora-rank 8 $EXTRA", "?"},
      {"vllm serve m --max-lora-rank $((2 * 8))", "?"},
      {"cat <<E\nvllm serve x\nE\necho vllm serve y\nvllm serve m --max-lora-rank 8", "8"},
      {"vllm serve m \"$@\"", "7", Option::kPort},
      {"vllm serve m --api-key \"$SECRET\"", "<SECRET>", Option::kApiKey},
      {"export K=$(cat /keys/k)\nvllm serve m --api-key $K", "</keys/k>", Option::kApiKey},
      {"vllm serve m --api-key \"$(< /keys/k)\"", "</keys/k>", Option::kApiKey},
      {"vllm serve m --api-key `vault read k`", "?", Option::kApiKey}};
  for (const auto& [script, value, option] : rows) {
    EXPECT_EQ(shown(shell_line(script), option), value) << script;
    EXPECT_EQ(shell_line(script).form, CommandForm::kShell) << script;
  }
}

TEST(ReadCommandLine, FindsTheEngineBehindWrappers) {
  struct Row {
    const char* fields;
    Launcher launcher;
    CommandForm form;
  };

  const Row rows[] = {
      {"args: [m]", Launcher::kUnnamed, CommandForm::kDirect},
      {"command: [tini, --, /opt/bin/vllm, serve]", Launcher::kServe, CommandForm::kDirect},
      {"command: [python3, -m, vllm.entrypoints.cli.main, serve]", Launcher::kServe,
       CommandForm::kDirect},
      {"command: [python3, -u], args: [-m, dynamo.sglang]", Launcher::kDynamo,
       CommandForm::kDirect},
      {"command: [sh, -c, 'ulimit -n 9; exec \"$@\"', sh, python3, -m, sglang.launch_server]",
       Launcher::kModule, CommandForm::kDirect},
      {"args: [bash, -lc, vllm serve m]", Launcher::kServe, CommandForm::kShell},
      {"command: [env, A=1, sh, -c, vllm serve m]", Launcher::kServe, CommandForm::kShell},
      {"args: [python3 -m dynamo.vllm]", Launcher::kDynamo, CommandForm::kShell},
      {"command: [sh, -c, vllm serve a || vllm serve b]", Launcher::kServe, CommandForm::kScript},
      {"command: [sh, -c, ./start]", Launcher::kUnnamed, CommandForm::kScript},
      {"command: [bash, start]", Launcher::kUnnamed, CommandForm::kScript},
      {"command: [/start.sh]", Launcher::kUnnamed, CommandForm::kScript}};
  for (const auto& [fields, launcher, form] : rows) {
    EXPECT_EQ(line_of(fields).launcher, launcher) << fields;
    EXPECT_EQ(line_of(fields).form, form) << fields;
  }
}

TEST(ReadCommandLine, KnowsOfOneBatchSlotOnlyWhenItIsCertain) {
  EXPECT_TRUE(line_of("args: [m, --enable-lora]").has_one_batch_slot());
  EXPECT_TRUE(line_of("args: [--enable-lora, --max-device-loras=1]", EngineKind::kSglang)
                  .has_one_batch_slot());
  EXPECT_FALSE(line_of("args: [--enable-lora]", EngineKind::kSglang).has_one_batch_slot());
  for (const char* more : {"--no-enable-lora", "--max_loras=2", "--max-loras=$(SECRET)",
                           "--config, c.yaml", "$(SECRET)"}) {
    EXPECT_FALSE(line_of(fmt::format("args: [m, --enable-lora, {}]", more)).has_one_batch_slot())
        << more;
  }
}

TEST(Word, IsANumberAsForPython) {
  for (const char* text : {"64", " 64 ", "+64", "064", "6_4"})
    EXPECT_EQ(Word{.text = text}.number(), 64) << text;
  for (const char* text : {"", "-1", "6__4", "_64", "6 4", "0x40", "99999999999999999999"})
    EXPECT_EQ(Word{.text = text}.number(), std::nullopt) << text;
}

TEST(Variables, StopGrowingAtTheirLimit) {
  json::array env{json::object{{"name", "A"}, {"value", "x"}}};
  for (int i = 0; i < 100; ++i) env.push_back(json::object{{"name", "A"}, {"value", "$(A)$(A)"}});
  const Variables variables(json::object{{"env", env}});
  EXPECT_FALSE(variables.find("A")->is_known);
  EXPECT_LE(variables.find("A")->text.size(), kSubstitutedBytesMax);
}

}  // namespace
}  // namespace dynamod::engines
